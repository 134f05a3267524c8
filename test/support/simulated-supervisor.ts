import { execFileSync } from "node:child_process";
import type { Writable } from "node:stream";
import { HEARTBEAT_MS, type Update } from "../../lib/deployers/kubernetes/supervisor/protocol.ts";
import { EXECUTABLE } from "./program.ts";

/** The executable's version and build. A runner refuses supervisors of another build. */
const build = /\d\S* \(.*?\)/.exec(execFileSync(EXECUTABLE, ["--version"], { encoding: "utf8" }))?.[0] ?? "";

const IDLE: Update = {
  base64: "",
  place: { id: "simulated", offset: 0 },
  state: { start: 1, exit: null },
  answers: [],
  machine: { steppedMs: 0, waitedPercent: 1 },
  build,
};

/** Sends the heartbeats of a supervisor whose node runs. Returns a function that sends another update. */
export function followIdle(response: Writable): (news: Partial<Update>) => void {
  const send = (news: Partial<Update> = {}) => {
    response.write(`${JSON.stringify({ ...IDLE, ...news })}\n`);
    heartbeat.refresh();
  };
  const heartbeat = setInterval(send, HEARTBEAT_MS);
  response.once("close", () => clearInterval(heartbeat));
  send();
  return send;
}
