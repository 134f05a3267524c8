import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { it } from "node:test";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { cleanRun } from "../../../lib/host/processes/runs.ts";
import { markedProcesses } from "../../support/chain-fixture.ts";
import { LOGOS_NODE } from "../../support/logos-node.ts";
import { latestRun, nomosRun, readEvents, readReport } from "../../support/program.ts";
import { undisturbed } from "../../support/undisturbed.ts";

/** A single node makes no forks, so its blocks may come quickly and soon be final. */
const env = { CONSENSUS_SECURITY_PARAM: "2", CONSENSUS_ACTIVE_SLOT_COEFF: "0.9" };

it("a run can attach to real nodes that were left running, and down removes them afterwards", (t) =>
  undisturbed(t, async (cwd) => {
    const scenario = (name: string, load: string) =>
      writeFileSync(
        join(cwd, `${name}.scenario.ts`),
        `import { scenario } from "nomos-run";
export default scenario("${name}").topologyWith((t) => t.networkFull().validators(1)).wallets(12)${load}.withRunDuration("5s").build();
`,
      );
    scenario(
      "watch",
      `.withWorkload({ name: "sly", async start(ctx) {
      const { wallet, ledger, transport } = ctx.cluster.running()[0]!.client;
      const post = () => transport.request({ server: "api", method: "POST", path: "/mempool/add/tx", timeoutMs: 5_000 });
      const writes = [wallet!.pay, wallet!.inscribe, ledger!.sign, ledger!.submit, post] as ((what: never) => Promise<unknown>)[];
      const tried = await Promise.allSettled(writes.map((write) => write({} as never)));
      const codes = tried.map((each) => each.status === "rejected" && each.reason.code);
      ctx.events.emit("observation", { by: "sly", data: { codes } });
    } })`,
    );
    scenario("load", ".transactionsWith((txs) => txs.rate(1)).inscriptionsWith((messages) => messages.rate(1))");
    const run = (...args: string[]) => nomosRun(t, args, { cwd, env });

    const up = await run("up", "load.scenario.ts", "--node-bin", LOGOS_NODE, "--json");
    assert.equal(up.code, 0, up.stderr);
    const network = JSON.parse(up.stdout) as { run: string; nodes: { name: string; api: string; testing: null }[] };
    assert.equal(network.nodes[0]?.testing, null);
    t.after(() => cleanRun({ runId: network.run, clock: systemClock, graceMs: 0 }));

    // The second run finds the channels and wallets as the first left them. Neither run needs the node program.
    for (const round of [1, 2]) {
      const load = await run("attach", "load.scenario.ts", "--run", network.run, "--allow-writes");
      assert.equal(load.code, 0, `round ${round}: ${load.stdout}${load.stderr}`);
      const metrics = readReport(latestRun(cwd)).expectations.find(
        ({ expectation }) => expectation === "transaction-inclusion",
      )?.figures;
      assert.ok(Number(metrics?.["included"]) > 5, load.stdout);
    }

    const nodes = network.nodes.flatMap(({ name, api }) => ["--node", `${name}=${api}`]);
    const otherKind = await run("attach", "watch.scenario.ts", ...nodes);
    assert.equal(otherKind.code, 3);
    assert.match(otherKind.stdout, /NR-ATTACH-NODE.*validator-0 is a logos node \(Add --node-kind logos\.\)/);
    const foreign = await run("attach", "watch.scenario.ts", ...nodes, "--node-kind", "logos");
    assert.equal(foreign.code, 0, foreign.stdout + foreign.stderr);
    const sly = readEvents(latestRun(cwd)).find((event) => event.type === "observation");
    assert.deepEqual(sly?.data, { codes: Array.from({ length: 5 }, () => "NR-ATTACH-READ-ONLY") });
    writeFileSync(
      join(cwd, "keys.json"),
      JSON.stringify([{ secret: "ab".repeat(32), note: "cd".repeat(32), value: "7" }]),
    );
    const keys = await run("attach", "watch.scenario.ts", ...nodes, "--node-kind", "logos", "--keys", "keys.json");
    assert.match(keys.stderr, /NR-CLI-OPTION: logos nodes can't use the wallets of --keys/);
    const writing = await run("attach", "load.scenario.ts", ...nodes, "--node-kind", "logos", "--allow-writes");
    assert.equal(writing.code, 64);
    assert.match(
      writing.stderr,
      /NR-ATTACH-WALLETS\s+the workload transactions needs wallets that are known only to the run that started/,
    );

    const down = await run("down", network.run);
    assert.equal(down.code, 0, down.stderr);
    assert.deepEqual(markedProcesses(network.run), []);
  }));

it("a run can attach read-only to nodes of December 2025 without needing their binaries", (t) =>
  undisturbed(t, async (cwd) => {
    const path = join(cwd, "december.scenario.ts");
    const december = (load: string) => `import { scenario } from "nomos-run";
export default scenario("december").topologyWith((t) => t.networkFull().validators(1))${load}.withRunDuration("8s").build();
`;
    writeFileSync(path, december(".inscriptionsWith((messages) => messages.rate(0.5))"));
    const folder = resolve(import.meta.dirname, "../../stand-in/nomos");
    const shared = {
      CONSENSUS_SLOT_TIME: "1",
      CONSENSUS_SECURITY_PARAM: "2",
      CONSENSUS_ACTIVE_SLOT_COEFF: "0.6",
    };
    const up = await nomosRun(t, ["up", "december.scenario.ts", "--node-kind", "nomos", "--json"], {
      cwd,
      env: { ...shared, NOMOS_NODE_BIN: join(folder, "nomos-node"), NOMOS_CIRCUITS: join(folder, "circuits") },
    });
    assert.equal(up.code, 0, up.stderr);
    const { run } = JSON.parse(up.stdout) as { run: string };
    t.after(() => cleanRun({ runId: run, clock: systemClock, graceMs: 0 }));
    const attach = (...flags: string[]) =>
      nomosRun(t, ["attach", "december.scenario.ts", "--run", run, ...flags], { cwd, env: shared });
    const writing = await attach("--allow-writes");
    assert.equal(writing.code, 64);
    assert.match(
      writing.stderr,
      /NR-ATTACH-WALLETS\s+the workload inscriptions needs wallets that are known only to the run/,
    );
    writeFileSync(path, december(""));
    const reading = await attach();
    assert.equal(reading.code, 0, reading.stdout + reading.stderr);
  }));
