import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { nomosRun, readEvents, readReport, scratch } from "../../support/program.ts";

/** The flags and variables with which the command line uses a backend. */
export interface CommandLine {
  readonly flags: readonly string[];
  readonly env?: Record<string, string>;
}

const NETWORK = `import { scenario } from "nomos-run";
export default scenario("controlled").topologyWith((t) => t.validators(2).slotDuration("1s")).build();
`;

/**
 * Stops and starts a node of a running network through the control API, and queries the node to confirm each change.
 */
export async function takesCalls(t: TestContext, { flags, env = {} }: CommandLine): Promise<void> {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "net.scenario.ts"), NETWORK);
  const succeed = async (...words: string[]) => {
    const { code, stdout, stderr } = await nomosRun(t, words, { cwd, env });
    assert.equal(code, 0, stderr);
    return stdout;
  };
  const { run, folder, nodes } = JSON.parse(await succeed("up", "net.scenario.ts", "--json", ...flags));
  const answers = () =>
    fetch(`${nodes[1].api}/cryptarchia/info`, { signal: AbortSignal.timeout(30_000) }).then(
      ({ ok }) => ok,
      () => false,
    );
  try {
    await succeed("ctl", "stop", "validator-1", "--run", run);
    assert.equal(await answers(), false);
    assert.match(await succeed("ctl", "status", "--run", run), /^validator-0 +running.*\nvalidator-1 +stopped/m);
    await succeed("ctl", "start", "validator-1", "--run", run);
    assert.equal(await answers(), true);
  } finally {
    await succeed("down", run);
  }
  const ends = readEvents(folder).filter((event) => event.type === "node.ended");
  assert.deepEqual(
    ends.map(({ node, expected }) => [node, expected]),
    [["validator-1", true]],
  );
  const { created, removed } = readReport(folder).inventory;
  assert.equal(removed, created);
}
