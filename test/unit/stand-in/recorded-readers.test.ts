import assert from "node:assert/strict";
import test from "node:test";
import { complaintIn } from "../../../lib/model/evidence/log-groups.ts";
import { panicIn, plainLine, timeOfLine } from "../../../lib/model/logs/log-text.ts";
import { differenceIn } from "../../../lib/nodes/logos/assumptions/answers.ts";
import { logosProtocol } from "../../../lib/nodes/logos/protocol.ts";
import { LOGOS_GRAVE_ERRORS, LOGOS_USUAL_ERRORS } from "../../../lib/nodes/logos/usual-errors.ts";
import { evictedIn, proposalIn } from "../../../lib/nodes/real/proposals.ts";
import { RECORDINGS } from "./support/recordings.ts";

/** Maps text from the errors that healthy nodes log to the runner's names for those errors. */
const USUAL = {
  "Failed to add address": "address not added",
  "failed to broadcast": "no peers",
  ParentMissing: "missing parent",
  "Status code: 500": "status 500",
};

const numberAfter = (line: string, words: string) => Number(plainLine(line).split(words)[1]?.match(/\d+/)?.[0]);

for (const { build, facts } of RECORDINGS) {
  const log = facts.flatMap((fact) => ("log" in fact ? fact.log : []));
  const linesWith = (words: string) => {
    const found = log.filter((line) => line.includes(words));
    assert.ok(found.length > 0, `no recorded line has "${words}"`);
    return found;
  };

  test(`the runner can read every successful answer of ${build}`, () => {
    const answers = facts.filter((fact) => "status" in fact).filter(({ status }) => status >= 200 && status < 300);
    assert.deepEqual(
      answers.flatMap((answer) => differenceIn(answer) ?? []),
      [],
    );
  });

  test(`the runner reads times, own blocks and panics in the log of ${build}`, () => {
    const proposals = linesWith("proposed block");
    for (const line of log) {
      const plain = plainLine(line);
      assert.equal(Math.floor(timeOfLine(plain) ?? 0), Date.parse(plain.split(" ")[0] ?? ""), plain);
      assert.equal(proposalIn(line), proposals.includes(line) ? plain.match(/[0-9a-f]{64}/)?.[0] : null, plain);
      assert.equal(panicIn(plain)?.location !== undefined, plain.includes("panic"), plain);
    }
    for (const line of proposals) assert.equal(evictedIn(line), numberAfter(line, "transactions"));
  });

  test(`the runner reads restarts and epochs in the log of ${build}`, () => {
    for (const line of linesWith("to replay")) assert.deepEqual(logosProtocol.readLine?.(line), { type: "loading" });
    for (const line of linesWith("recovery finished")) {
      assert.deepEqual(logosProtocol.readLine?.(line), { type: "loaded", height: numberAfter(line, "tip_height") });
    }
    for (const line of [...linesWith("epoch transition"), ...linesWith("skipped epochs")]) {
      const fields = ["slot", "old_epoch", "new_epoch", "old_total_stake", "new_total_stake"];
      const [slot, fromEpoch, toEpoch, before, after] = fields.map((field) => numberAfter(line, ` ${field}=`));
      assert.deepEqual(logosProtocol.readLine?.(line), {
        type: "estimate",
        estimate: { slot, fromEpoch, toEpoch, before, after },
      });
    }
  });

  test(`the runner knows the usual errors of ${build}, and treats none as proof of a bug`, () => {
    const messageOf = (line: string) => complaintIn(plainLine(line))?.message ?? assert.fail(`no error in ${line}`);
    for (const [words, name] of Object.entries(USUAL)) {
      for (const message of linesWith(words).map(messageOf)) {
        assert.equal(LOGOS_USUAL_ERRORS.find(({ pattern }) => pattern.test(message))?.name, name, message);
      }
    }
    for (const message of linesWith("ERROR").map(messageOf)) {
      assert.ok(!LOGOS_GRAVE_ERRORS.some((pattern) => pattern.test(message)), message);
    }
  });
}

test("a proposal that a later block has overtaken is a usual error of master", () => {
  const line =
    "2027-01-10T09:35:25.103375Z ERROR logos_blockchain::chain::leader: Giving up on the proposal for Slot(2): the tip has moved past it";
  const { message } = complaintIn(line) ?? assert.fail(line);
  assert.equal(LOGOS_USUAL_ERRORS.find(({ pattern }) => pattern.test(message))?.name, "overtaken proposal");
});
