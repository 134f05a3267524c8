import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, it } from "node:test";
import { STAND_IN } from "../../support/logos-node.ts";
import { scratch, start } from "../../support/program.ts";
import { variants } from "../../support/repeats.ts";
import type { Fact } from "../../unit/stand-in/recorder/record.ts";
import { factsIn, RECORDINGS } from "../../unit/stand-in/support/recordings.ts";

const RECORDER = join(import.meta.dirname, "../../unit/stand-in/recorder/record.ts");

/** These fields depend on the clock, the lottery, the ports or the prover. All others must be equal, ids too. */
const VARYING =
  /^(\w*slot|height|tip|lib|id|header_id|parent_block|genesis_time_unix_ms|last_item_timestamp|proof|entropy_contribution|leader_key|voucher_cm|pi_[abc])$/;

const formOf = (value: unknown) => (typeof value === "string" ? `${value.length} characters` : typeof value);

function comparable(fact: Extract<Fact, { name: string }>): object {
  // The rest of this message is the inner state of the node's parser.
  if ("said" in fact) return { ...fact, said: fact.said.replace(/(?<=Decoding error).*/, "") };
  const { path: _, answer, ...rest } = fact;
  // A node adds its commit if it knows one, and the stand-in has none.
  if (fact.name === "/version") return { ...rest, answer: answer.replace(/ \([\da-f]+\)/, "") };
  if (!/^[[{]/.test(answer)) return { ...rest, answer: answer.replace(/(?<=column )\d+$/, "") };
  const value = JSON.parse(answer, (key, item) => {
    if (key === "listen_addresses") return item.map((address: string) => address.replace(/udp\/\d+/, "udp"));
    return VARYING.test(key) ? formOf(item) : item;
  });
  // 0.2.0 lists its declarations in no fixed order.
  if (fact.name === "/mantle/sdp/declarations" && Array.isArray(value)) return { ...rest, answer: new Set(value) };
  return { ...rest, answer: fact.name === "headers" ? value.map(formOf) : value };
}

const named = (facts: Fact[]) =>
  new Map(facts.filter((fact) => "name" in fact).map((fact) => [fact.name, comparable(fact)]));

/** Builds that only thorough runs test, because the stand-in imitates each by the same rules as the next build. */
const BETWEEN = ["0.2.1"];
const TRIED = variants({
  usual: RECORDINGS.filter(({ build }) => !BETWEEN.includes(build)),
  thorough: RECORDINGS.filter(({ build }) => BETWEEN.includes(build)),
});

describe("the stand-in gives the recorded answers", { concurrency: true }, () => {
  for (const { build, version, facts } of TRIED) {
    it(`the stand-in's answers match the recording of ${build}`, async (t) => {
      const options = { cwd: scratch(t), program: [process.execPath], env: { STAND_IN_VERSION: version } } as const;
      const { code, stdout, stderr } = await start(t, [RECORDER, "--no-log", STAND_IN], options).finished;
      assert.equal(code, 0, stderr);
      const [own, real] = [named(factsIn(stdout)), named(facts)];
      assert.deepEqual([...own.keys()], [...real.keys()], "the questions have changed, so record the builds again");
      for (const [name, fact] of real) await t.test(`${build}: ${name}`, () => assert.deepEqual(own.get(name), fact));
    });
  }
});
