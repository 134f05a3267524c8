import assert from "node:assert/strict";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { pathToFileURL } from "node:url";
import { eventually } from "../../support/eventually.ts";
import { scratch, start } from "../../support/program.ts";

/** The test debugs the sources. The npm package runs the same code, but isn't always built. */
const CLI = join(import.meta.dirname, "../../../cli.ts");
const TYPED = `import { scenario } from "nomos-run";
export default scenario("typed").topologyWith((t) => t.validators(1))
  .steps(async ({ nodes: [a], expect }) => {
    const height: number = 2;
    await expect(a).toReachHeight(height);
  })
  .build();
`;

test("a debugger stops at a breakpoint in a scenario step, and shows the step's variables", async (t) => {
  const cwd = scratch(t);
  const file = join(cwd, "a.scenario.ts");
  writeFileSync(file, TYPED);
  const program = [process.execPath, "--inspect-wait=127.0.0.1:0", CLI] as const;
  const env = { NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE ?? "" };
  const { child, finished } = start(t, [file, "--backend", "sim", "--no-report"], { cwd, program, env });
  let said = "";
  child.stderr?.on("data", (text: string) => {
    said += text;
  });
  await eventually("the debugger's address", () => assert.match(said, /ws:\S+\n/));

  // Editors speak this protocol.
  const socket = new WebSocket(/ws:\S+/.exec(said)?.[0] ?? "");
  t.after(() => socket.close());
  const heard: string[] = [];
  socket.addEventListener("message", ({ data }) => heard.push(data));
  const send = (id: number, method: string, params = {}) => socket.send(JSON.stringify({ id, method, params }));
  const answer = async (start: string) => {
    await eventually(start, () => assert.ok(heard.some((text) => text.startsWith(start))));
    return JSON.parse(heard.find((text) => text.startsWith(start)) ?? "");
  };
  await once(socket, "open");
  send(1, "Debugger.enable");
  send(2, "Debugger.setBreakpointByUrl", { url: pathToFileURL(file).href, lineNumber: 4 });
  send(3, "Runtime.runIfWaitingForDebugger");
  const [{ callFrameId, location }] = (await answer('{"method":"Debugger.paused"')).params.callFrames;
  assert.equal(location.lineNumber, 4);
  send(4, "Debugger.evaluateOnCallFrame", { callFrameId, expression: "a.name + ' ' + height" });
  assert.equal((await answer('{"id":4,')).result.result.value, "validator-0 2");
  socket.close();
  assert.equal((await finished).code, 0);
});
