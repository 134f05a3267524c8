import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { FLAW_KINDS, FLAWS, type Flaw } from "../../../lib/workloads/traffic/operations/flaws.ts";
import { WITH_RACES } from "../../support/logos-node.ts";
import { writeStandIn } from "../../support/planted-builds.ts";
import { latestRun, nomosRun, readEvents, readReport, scratch } from "../../support/program.ts";
import { variants } from "../../support/repeats.ts";
import { STEADY_CLOCK } from "./steady-clock.ts";

/** One node makes all blocks, so that no result depends on a fork. */
const scenarioWith = (parts: string, nodes = "validators(1)") => `import { scenario } from "nomos-run";
export default scenario("forms")
  .topologyWith((t) => t.${nodes}.activeSlotCoeff(0.9).securityParam(6))
  .chainWith({ epoch: { stakeStabilization: 99, nonceBuffer: 99, nonceStabilization: 99 } })
  ${parts}
  .build();
`;
const ADVANCE = ".steps(({ nodes, expect }) => expect(nodes).toAdvance(6))";
const OF_DECLARATIONS = ["declarations", "unique-providers", "withdrawal-notes"];
/** Only builds with fork digests get these flaws. */
const STRICT_FLAWS: readonly Flaw[] = ["weak-author", "weak-key", "needless-signature", "weak-provider", "zero-port"];
const TWO = "validators(2).stake(0, 1_000_000)";

async function run(
  t: TestContext,
  env: Readonly<Record<string, string>>,
  source: string,
  flags: readonly string[] = [],
) {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "forms.scenario.ts"), source);
  const args = ["forms.scenario.ts", "--node-bin", writeStandIn(join(cwd, "node"), env), ...WITH_RACES, ...flags];
  const { code, stdout, stderr } = await nomosRun(t, args, { cwd });
  const folder = latestRun(cwd);
  const report = readReport(folder);
  const operations = report.expectations.find(({ kind }) => kind === "operations");
  return { code, output: stdout + stderr, folder, report, operations, events: readEvents(folder) };
}

describe("a node build that reads its configuration files differently", { concurrency: 3 }, () => {
  const blend = scenarioWith(`.chainWith({ blend: {} })${ADVANCE}`, TWO);
  for (const [change, source, message] of variants<[string, string, RegExp]>({
    usual: [
      ["note-id", scenarioWith(ADVANCE), /reports the id of a note of the stake of validator-0 as /],
      [
        "no-genesis-providers",
        blend,
        /the declarations of the genesis as 0 providers, but the run expects 2 providers/,
      ],
    ],
    // Only thorough runs try this build here, because the next two tests use it too.
    thorough: [["genesis-time", scenarioWith(ADVANCE), /reports the chain's start time as \S+, but the run expects /]],
  })) {
    it(`a build that misreads its files ends the run with an error before the workloads start: ${change}`, async (t) => {
      const { code, output, report, events } = await run(t, { STAND_IN_CHANGE: change }, source);
      assert.deepEqual([code, report.errors[0]?.code], [3, "NR-RUN-READ-BACK"], output);
      assert.match(report.errors[0]?.message ?? "", message);
      assert.ok(!events.some(({ type }) => type === "window.opened"));
    });
  }

  it("a build that misreads its files is detected if steps start the node", async (t) => {
    const steps = ".steps(async ({ nodes: [a], expect }) => { await a.start(); await expect(a).toAdvance(20); })";
    const { report, output } = await run(
      t,
      { STAND_IN_CHANGE: "genesis-time" },
      scenarioWith(steps, "validators(1).startedBySteps()"),
    );
    assert.deepEqual([report.verdict, report.errors[0]?.code], ["error", "NR-RUN-READ-BACK"], output);
  });

  it("a build that misreads its files is detected if a node switches to it during the run", async (t) => {
    const other = writeStandIn(join(scratch(t), "other"), { STAND_IN_CHANGE: "genesis-time" });
    // The other build starts slowly, so that the first requests find no server.
    writeFileSync(
      other,
      readFileSync(other, "utf8").replace(
        "exec ",
        'case "$*" in *--version* | *--check-config*) ;; *) sleep 2 ;; esac\nexec ',
      ),
    );
    const steps = `.program("usual").program("other", { file: ${JSON.stringify(other)} }).steps(async ({ nodes: [a, b], expect }) => {
      await b.restart({ program: "other" });
      await expect(a).toAdvance(20);
    })`;
    const { report, output } = await run(t, {}, scenarioWith(steps, TWO));
    assert.deepEqual([report.verdict, report.errors[0]?.code], ["error", "NR-RUN-READ-BACK"], output);
    assert.match(report.errors[0]?.message ?? "", /^validator-1 reports the chain's start time/);
  });

  for (const [change, wallets, isRefused] of variants<[string, string, boolean]>({
    usual: [
      ["cheaper-inscription", ".wallets(1)", true],
      ["dearer-transfer", '.wallet("alice", { notes: [5] })', true],
    ],
    thorough: [["cheaper-inscription", '.wallets(1).without("ledger")', false]],
  })) {
    it(`a build with other gas costs ${isRefused ? "ends" : "doesn't end"} a run with ${wallets}: ${change}`, async (t) => {
      const source = scenarioWith(`${wallets}.steps(async () => {})`);
      const { report, output } = await run(t, { STAND_IN_CHANGE: change }, source);
      const error = /reports the fee of a transfer with an inscription as \d+, but the run expects \d+/;
      assert.deepEqual(
        report.errors.map(({ code, message }) => [code, error.test(message)]),
        isRefused ? [["NR-RUN-READ-BACK", true]] : [],
        output,
      );
    });
  }

  it("a restarted Blend provider is configured with the id that its own build derives for its service declaration", async (t) => {
    const steps = `.chainWith({ blend: {} }).expect("ledger").steps(async ({ nodes: [, b] }) => {
      console.log("listed", Object.keys(await b.get("/mantle/sdp/declarations")).join(" "));
      await b.restart();
    })`;
    const { output, folder, report } = await run(t, { STAND_IN_CHANGE: "declaration-id" }, scenarioWith(steps, TWO));
    const file = readFileSync(join(folder, "nodes/validator-1/user.yaml"), "utf8");
    assert.match(output, new RegExp(`listed .*${/declaration_id"?: *"(\w{64})/.exec(file)?.[1]}`));
    assert.equal(report.expectations.find(({ kind }) => kind === "ledger")?.outcome, "passed", output);
  });
});

describe("operations on other builds", { concurrency: 3 }, () => {
  const sending = (kinds: string) => scenarioWith(`.operationsWith((o) => o.${kinds})${ADVANCE}`);

  for (const [version, acts] of [
    ["0.2.0", "configure declare deposit message retire transfer withdraw"],
    ["0.4.4", "configure declare deposit fund message move retire transfer withdraw"],
  ] as const) {
    it(`each type of operation is encoded in the format of ${version}`, async (t) => {
      const kinds = 'kinds(["configuration", "withdrawal", "declaration", "funded", "sequencers"])';
      const { operations, events, output, report } = await run(
        t,
        { STAND_IN_VERSION: version },
        sending(kinds),
        STEADY_CLOCK,
      );
      const probes = events.filter((event) => event.type === "operation.probed");
      assert.deepEqual(
        probes.filter(({ outcome }) => outcome !== "taken"),
        [],
      );
      assert.equal([...new Set(probes.map(({ act }) => act))].sort().join(" "), acts);
      const ledger = report.expectations.find(({ kind }) => kind === "ledger");
      assert.deepEqual(
        [operations?.outcome, ledger?.outcome, ledger?.warnings],
        ["passed", "passed", undefined],
        output,
      );
    });
  }

  for (const [change, said] of [
    ["refuses-opcode 16", /refused the plainest one with 422: /],
    ["drops-opcode 16", /accepted the plainest one, but 16 blocks left it out/],
  ] as const) {
    it(`if a build doesn't accept a type of operation, that type and its invalid variants are reported as untested: ${change}`, async (t) => {
      // Only one operation in five is a payment, so the run must be long enough for more than five operations.
      const kinds = 'kinds(["payment", "wrong"]).flaws(["zero-threshold"]).rate(3)';
      const { operations, output, report } = await run(t, { STAND_IN_CHANGE: change }, sending(kinds), STEADY_CLOCK);
      assert.deepEqual([report.verdict, operations?.figures["wrong"]], ["inconclusive", 0], output);
      assert.ok(Number(operations?.figures["included"]) > 0, output);
      const text = operations?.warnings?.[0]?.text ?? "";
      assert.match(text, /^a configuration of a channel is untested: .* another form .*, or the build has a fault$/);
      assert.match(text, said);
    });
  }

  it("the chain rejects each invalid transaction and includes its valid counterpart, and a reward claim may come too early", async (t) => {
    // A wallet can declare a service only once. Wallet 7 does so before the workloads start, and another wallet does so
    // for the last invalid transaction.
    const declares = (flaw: Flaw) => OF_DECLARATIONS.includes(FLAW_KINDS[flaw].needs ?? "");
    const walletOf = (flaw: Flaw, i: number) => (declares(flaw) ? 1 + (i % 6) : i % 8);
    const flaws = FLAWS.filter((flaw) => !STRICT_FLAWS.includes(flaw));
    const calls = flaws.map((flaw, i) => `send("wrong", { flaw: "${flaw}", wallet: ${walletOf(flaw, i)}, at: "1s" })`);
    // The last service declaration is sent after all invalid transactions, so its appearance shows that the list is
    // done.
    const done = `.steps(async ({ nodes: [node], expect }) => {
      const declared = async () => Object.keys(await node.get("/mantle/sdp/declarations")).length;
      await expect(declared).toBeGreaterThan((await declared()) + 1, { within: "4m" });
    })`;
    const list = `send("claim", { at: "1s" }).${calls.join(".")}.send("declaration")`;
    const source = scenarioWith(`.operationsWith((o) => o.${list})${done}`);
    const { operations, events, output } = await run(t, {}, source, STEADY_CLOCK);
    const wrong = events.filter((event) => event.type === "operation.made").filter(({ role }) => role === "wrong");
    assert.deepEqual([operations?.outcome, operations?.figures["wrong"]], ["passed", wrong.length], output);
    assert.equal(new Set(wrong.map(({ flaw }) => flaw)).size, flaws.length);
    assert.ok(events.some((event) => event.type === "operation.claimed" && event.answer === "early"));
  });

  /**
   * Sends one invalid transaction per flaw, each from its own wallet. Returns the flaws that blocks included, and those
   * that weren't sent.
   */
  async function fateOf(t: TestContext, flaws: readonly Flaw[], env: Readonly<Record<string, string>>) {
    // Send the transactions one after another, because some flaws use the key of the first wallet that hasn't declared
    // a service.
    const calls = flaws.map((flaw, i) => `send("wrong", { flaw: "${flaw}", wallet: ${6 - i}, at: "${1 + 4 * i}s" })`);
    const source = scenarioWith(`.operationsWith((o) => o.${calls.join(".")}).withRunDuration("30s").seed("1")`);
    const { operations, events, output } = await run(t, env, source, STEADY_CLOCK);
    const sent = events.flatMap((event) => (event.type === "operation.made" && event.flaw) || []);
    const included = operations?.violations?.filter(({ kind }) => kind === "wrong-included") ?? [];
    return {
      output,
      included: flaws.filter((flaw) => included.some(({ fields }) => fields["flaw"] === flaw)),
      unsent: flaws.filter((flaw) => !sent.includes(flaw)),
    };
  }

  // Check that each transaction has only its intended flaw: a second flaw would keep it out of the chain even when the
  // node skips the rule.
  for (const rules of [
    {
      "zk-id-twice": "DuplicateZkId",
      "declared-foreign-note": "InvalidZkSignature",
      "foreign-withdrawal": "InvalidZkSignature",
      "withdrawn-twice": "DeclarationWithdrawn",
      "locked-deposit": "LockedNote",
      "out-of-turn": "UnauthorizedSigner",
    },
    {
      "provider-twice": "DuplicateProviderId",
      "locked-twice": "NoteAlreadyUsedForService",
      "stale-nonce": "InvalidNonce",
      "withdrawn-other-note": "InvalidLockedNote",
    },
    {
      "input-in-two-transfers": "SpentInTransaction",
      "missing-proof": "InvalidProof",
      "wrong-proof-type": "InvalidProof",
    },
  ] satisfies Partial<Record<Flaw, string>>[]) {
    const flaws = Object.keys(rules) as Flaw[];
    it(`a node that lacks the rule for one of these flaws is caught: ${flaws.join(", ")}`, async (t) => {
      const STAND_IN_CHANGE = `skips-rules ${Object.values(rules).join(" ")}`;
      const { included, output } = await fateOf(t, flaws, { STAND_IN_CHANGE });
      assert.deepEqual(included, flaws, output);
    });
  }

  it("release 0.4.4 must refuse weak keys, port 0 and needless signatures, and older builds get no such flaw", async (t) => {
    const today = { STAND_IN_VERSION: "0.4.4" };
    const [sound, lax, old] = await Promise.all([
      fateOf(t, STRICT_FLAWS, today),
      fateOf(t, STRICT_FLAWS, { ...today, STAND_IN_CHANGE: "skips-rules SmallOrder ThresholdUnmet ZeroPort" }),
      fateOf(t, STRICT_FLAWS, {}),
    ]);
    assert.deepEqual([sound.included, sound.unsent], [[], []], sound.output);
    assert.deepEqual(lax.included, STRICT_FLAWS, lax.output);
    assert.deepEqual(old.unsent, STRICT_FLAWS, old.output);
  });

  for (const [STAND_IN_VERSION, allowed] of [
    ["0.2.0", ["zk-id-twice", "provider-twice", "wrong-proof-type"]],
    ["0.4.4", ["withdrawn-other-note"]],
  ] as const) {
    it(`release ${STAND_IN_VERSION} gets only the flaws that it must refuse`, async (t) => {
      const flaws = [
        "zk-id-twice",
        "provider-twice",
        "withdrawn-other-note",
        "missing-proof",
        "wrong-proof-type",
      ] as const;
      const { included, unsent, output } = await fateOf(t, flaws, { STAND_IN_VERSION });
      assert.deepEqual([included, unsent], [[], allowed], output);
    });
  }

  it("a node isn't blamed for keeping an invalid transaction that only the leader has dropped", async (t) => {
    const list = 'send("wrong", { flaw: "unknown-input", node: "validator-1" })';
    const source = scenarioWith(`.operationsWith((o) => o.${list}).withRunDuration("15s").seed("1")`, TWO);
    const { report, output } = await run(t, {}, source, STEADY_CLOCK);
    const ledger = report.expectations.find(({ kind }) => kind === "ledger");
    assert.deepEqual([ledger?.outcome, ledger?.warnings], ["passed", undefined], output);
  });

  it("by default a service declaration locks the wallet's largest note, so the ledger check catches a node that spends locked notes", async (t) => {
    const list =
      'send("declaration", { wallet: 0, at: "1s" }).send("funded", { wallet: 0, at: "8s", age: "included" })';
    const source = scenarioWith(`.operationsWith((o) => o.${list}).withRunDuration("20s").seed("1")`);
    const { report, output } = await run(t, { STAND_IN_CHANGE: "ignores-locks" }, source, STEADY_CLOCK);
    assert.match(report.expectations.find(({ kind }) => kind === "ledger")?.summary ?? "", /funded .* locked/, output);
  });

  it("reward claims are reported as untested if the answer has an unknown format", async (t) => {
    const source = sending('kinds(["payment", "claim"]).rate(2)');
    const changed = await run(t, { STAND_IN_CHANGE: "claim-form" }, source, STEADY_CLOCK);
    assert.equal(changed.report.verdict, "inconclusive", changed.output);
    assert.match(changed.operations?.warnings?.[0]?.text ?? "", /^a claim of a reward is untested: .* invalid answer/);
  });

  it("a build that hashes transactions differently gives an error, instead of a failure for lost inscriptions", async (t) => {
    const source = scenarioWith(`.inscriptionsWith((texts) => texts.rate(1))${ADVANCE}`);
    const { report, output } = await run(t, { STAND_IN_CHANGE: "transaction-id" }, source);
    assert.deepEqual([report.verdict, report.errors[0]?.code], ["error", "NR-NODE-FORM"], output);
  });

  it("a release 0.2 without the route for blocks ends the run with an error", async (t) => {
    const env = { STAND_IN_VERSION: "0.2.2", STAND_IN_CHANGE: "route /cryptarchia/blocks/:id" };
    const { report, output } = await run(t, env, scenarioWith(ADVANCE));
    assert.deepEqual([report.verdict, report.errors[0]?.code], ["error", "NR-NODE-FORM"], output);
  });

  it("the fast profile lengthens slots if proofs are slow, and higher gas costs don't end a run with .wallets(1)", async (t) => {
    const source = scenarioWith(".wallets(1).steps(async () => {})");
    const env = { STAND_IN_PROOF_MS: "250", STAND_IN_CHANGE: "dearer-transfer" };
    const { events, output, report } = await run(t, env, source, ["--profile", "fast"]);
    assert.deepEqual(report.errors, [], output);
    assert.match(output, /a proof takes \S+ here, so the profile "fast" has slots of/);
    assert.ok(Number(events.find((event) => event.type === "chain.scheduled")?.slotMs) >= 2_000);
    assert.equal(report.fitted?.find(({ path }) => path === "consensus.slotMs")?.from, 1_000);
  });

  it("a search refuses a build that is incompatible with every run, and writes no finding", async (t) => {
    const cwd = scratch(t);
    const node = writeStandIn(join(cwd, "node"), { STAND_IN_CHANGE: "field /cryptarchia/info height" });
    const { code, stdout, stderr } = await nomosRun(t, ["explore", "--node-bin", node, "--trials", "1"], { cwd });
    assert.deepEqual([code, stdout], [3, ""], stderr);
    assert.match(stderr, /breaks\s+the\s+assumption\s+"GET\s+\/cryptarchia\/info",\s+which\s+every\s+run\s+needs/);
  });
});
