import assert from "node:assert/strict";
import test from "node:test";
import { finalPanics, plainLine } from "../../../lib/model/logs/log-text.ts";

const field = (name: string, value: string) => `\u001b[3m${name}\u001b[0m\u001b[2m=\u001b[0m${JSON.stringify(value)}`;
const LOGGED = `\u001b[31mERROR\u001b[0m A panic occurred ${field("panic_payload", 'no key: "a"')} ${field("panic_location", "src/lib.rs:9:14")}\r`;

test("nomos-run finds a panic that a node logged with colours", () => {
  assert.deepEqual(finalPanics(["INFO ready", LOGGED]), {
    lines: 2,
    panics: [{ location: "src/lib.rs:9:14", message: 'no key: "a"' }],
  });
});

test("the log parser finds the first of Rust's own reports of a panic", () => {
  const log = ["thread 'main' (92) panicked at src/a.rs:1:2:", "overflow", "thread 'b' panicked at b.rs:3:4:", "gone"];
  assert.deepEqual(finalPanics(log).panics[0], { location: "src/a.rs:1:2", message: "overflow" });
});

test("the log parser ignores a panic that the node survived for long, or that ended an earlier start", () => {
  assert.equal(finalPanics([LOGGED, ...new Array<string>(200).fill("INFO on")]).panics[0], undefined);
  assert.equal(finalPanics([LOGGED, "INFO starting"], 1).panics[0], undefined);
});

for (const [kind, line] of Object.entries({
  "colours with 24 bits": "\u001b[38:2::255:0:0mERROR\u001b[m store\u001b[K",
  "the reset of tput": "\u001b[1mERROR\u001b(B\u001b[m\u000f store",
  "a link": "ERROR \u001b]8;;file:///a.rs\u001b\\store\u001b]8;;\u001b\\",
  "a window title": "\u001b]0;node\u0007ERROR store",
  "a saved cursor": "\u001b7ERROR\u001b8 store",
  "colours with 8-bit controls": "\u009b31mERROR\u009b0m store",
  "a CR before the last colour code": "ERROR store\r\u001b[0m\r",
  "a title without its end": "\u001b]ERROR store",
})) {
  test(`the log parser reads a log line with ${kind} as its text`, () => assert.equal(plainLine(line), "ERROR store"));
}
