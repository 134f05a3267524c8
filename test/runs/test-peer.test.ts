import assert from "node:assert/strict";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import test, { type TestContext } from "node:test";
import { PEER } from "../../lib/nodes/peer/calls.ts";
import { nothingLeft } from "../paced/kill-series.ts";
import { markedProcesses } from "../support/chain-fixture.ts";
import { UNDER_DENO } from "../support/deno.ts";
import { MAIN_PATH } from "../support/marks.ts";
import { awaitEvent, EXECUTABLE, latestRun, nomosRun, readReport, scratch, start } from "../support/program.ts";
import { listeningPeer, startPeerProcess } from "../support/quic-peer.ts";

function withTable(t: TestContext): string {
  const cwd = scratch(t);
  writeFileSync(
    join(cwd, "table.scenario.ts"),
    `import { scenario } from "nomos-run";
     export default scenario("table")
       .topologyWith((t) => t.validators(2).stake(1, 19_000).slotDuration("1s"))
       .testPeerWith((peer) => peer)
       .withRunDuration("70s")
       .build();`,
  );
  return cwd;
}

test(
  "embedded node processes reject every kind of invalid block from the test peer, on the fast clock",
  MAIN_PATH,
  async (t) => {
    const cwd = withTable(t);
    const { code, stdout } = await nomosRun(t, ["run", "table.scenario.ts", "--clock", "fast", "--seed", "1"], { cwd });
    assert.equal(code, 0, stdout);
    const { expectations } = readReport(latestRun(cwd));
    assert.equal(expectations.find(({ kind }) => kind === "test-peer")?.summary, "36 of 36 offers tested");
    assert.deepEqual(markedProcesses(basename(latestRun(cwd))), []);
  },
);

test("SIGKILL of the runner leaves no test peer, and a run of embedded nodes loads no QUIC add-on", async (t) => {
  const cwd = withTable(t);
  const run = start(t, ["run", "table.scenario.ts"], { cwd });
  await awaitEvent(cwd, "the test peer", (event) => event.type === "peer.joined");
  const id = basename(latestRun(cwd));
  const processes = markedProcesses(id);
  assert.equal(processes.filter((line) => line.includes(" test-peer")).length, 1, processes.join("\n"));
  for (const pid of [run.pid, ...processes.map((line) => Number.parseInt(line, 10))]) {
    assert.doesNotMatch(readFileSync(`/proc/${pid}/maps`, "utf8"), /quic/);
  }
  run.child.kill("SIGKILL");
  await run.finished;
  await nothingLeft(id, () => markedProcesses(id));
});

for (const [name, program] of [
  ["the executable", [EXECUTABLE]],
  ["Deno", UNDER_DENO],
] as const) {
  test(`the test peer process of ${name} speaks QUIC, and accepts only loopback addresses`, async (t) => {
    const cwd = scratch(t);
    const { contact } = listeningPeer(t);
    const call = await startPeerProcess(t, cwd, program);
    assert.equal(await call("join", { link: 0, contact }, "other"), "the token is wrong");
    assert.match(await call("join", { link: 0, contact: { ...contact, host: "localhost" } }), /is no loopback address/);
    assert.equal(await call("join", { link: 0, contact }), "{}");
    assert.equal(await call("use", { link: 0, method: "flush", args: [] }), "{}");
    assert.deepEqual(readdirSync(cwd), [PEER.portFile], "the unpacked add-on is gone");
  });
}
