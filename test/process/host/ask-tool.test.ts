import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { createReadStream, existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { askTool } from "../../../lib/host/programs/ask-tool.ts";
import { kindOfFile } from "../../../lib/host/programs/kind-of-file.ts";
import { eventually } from "../../support/eventually.ts";
import { SLOW } from "../../support/marks.ts";
import { scratch } from "../../support/program.ts";

const OPTIONS = { env: {}, clock: systemClock, timeoutMs: 30_000 };

function wrapper(t: TestContext, script: string): string {
  const path = join(scratch(t), "wrapper");
  writeFileSync(path, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  return path;
}

describe("querying an external program", () => {
  it(
    "a query of a program ends when the program exits, and kills a child that keeps the output open",
    SLOW,
    async (t) => {
      const pipe = join(scratch(t), "pipe");
      execFileSync("mkfifo", [pipe]);
      const childEnded = once(createReadStream(pipe).resume(), "end");
      const answer = await askTool(wrapper(t, `exec 3>"${pipe}"; sleep 600 & echo node 1.0.0`), [], OPTIONS);
      assert.deepEqual([answer?.code, answer?.stdout], [0, "node 1.0.0\n"]);
      await childEnded;
    },
  );

  it("a queried program is killed and its folder removed when the calling process dies", async (t) => {
    const pipe = join(scratch(t), "pipe");
    execFileSync("mkfifo", [pipe]);
    const output = createReadStream(pipe, "utf8");
    const module = new URL("../../../lib/nodes/real/ask-program.ts", import.meta.url);
    const path = wrapper(t, `exec >"${pipe}"; sleep 1; pwd; sleep 20`);
    const code = `await (await import("${module}")).askProgram("${path}", undefined, {})([])`;
    const asking = spawn(process.execPath, ["--input-type=module", "-e", code], { stdio: "ignore" });
    const [folder] = await once(output, "data");
    asking.kill("SIGKILL");
    await Promise.all([
      once(output, "end"),
      eventually("the folder to go", () => assert.ok(!existsSync(folder.trim())), 15_000),
    ]);
  });

  it("a queried program can't fill the memory with its output", async (t) => {
    const answer = await askTool(wrapper(t, "echo first; head -c 8000000 /dev/zero"), [], OPTIONS);
    assert.ok(answer?.stdout.startsWith("first\n"));
    assert.ok((answer?.stdout.length ?? 0) < 2_000_000);
  });

  it("the node kind is detected from any line of a program's version output", (t) => {
    assert.equal(kindOfFile(wrapper(t, "echo warning: no cache; echo nomos-node 0.1.0")), "nomos");
    assert.equal(kindOfFile(wrapper(t, "echo nomos-node 0.1.0 >&2")), "nomos");
    assert.equal(
      kindOfFile(wrapper(t, "echo /opt/nomos-node/env is missing; echo logos-blockchain-node 0.3.6")),
      "logos",
    );
  });

  it("a node program is asked for its kind only once, until its file changes", (t) => {
    const path = wrapper(t, 'printf x >> "$0.asked"; echo nomos-node 0.1.0');
    assert.deepEqual([kindOfFile(path), kindOfFile(path)], ["nomos", "nomos"]);
    assert.equal(readFileSync(`${path}.asked`, "utf8"), "x");
    writeFileSync(path, "#!/bin/sh\necho logos-blockchain-node 0.3.6\n");
    assert.equal(kindOfFile(path), "logos");
  });
});
