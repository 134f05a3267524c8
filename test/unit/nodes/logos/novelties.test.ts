/** Gives the recorded answers of release 0.4.4 to the clients' routes, with what a later release might add to them. */
import assert from "node:assert/strict";
import test from "node:test";
import type { Route } from "../../../../lib/model/chain/http/route.ts";
import { Caller } from "../../../../lib/nodes/client/caller.ts";
import { decodeBlock, WHOLE_BLOCK } from "../../../../lib/nodes/logos/api/decode.ts";
import { LOGOS_ROUTES } from "../../../../lib/nodes/logos/api/routes.ts";
import { BLOCK_EVENTS, PRICES, SERVICE_ROUTES } from "../../../../lib/nodes/logos/api/service-client.ts";
import { differenceIn } from "../../../../lib/nodes/logos/assumptions/answers.ts";
import { HOLDINGS, PENDING } from "../../../../lib/nodes/logos/chain-ledger.ts";
import { BLEND_INFO, DECLARATIONS, definitionCalls, PHASE } from "../../../../lib/nodes/logos/services.ts";
import { USAGE } from "../../../../lib/nodes/logos/transactions/market.ts";
import { BLOCK_OPERATIONS } from "../../../../lib/nodes/logos/transactions/operations.ts";
import { withNovelties } from "../../../stand-in/command/novelties.ts";
import { repeats } from "../../../support/repeats.ts";
import { routeOf } from "../../../support/shapes.ts";
import recorded from "./recorded/trials/0.4.4.json" with { type: "json" };

const READERS = [
  ...Object.values(LOGOS_ROUTES),
  ...Object.values(SERVICE_ROUTES),
  ...[WHOLE_BLOCK, BLOCK_OPERATIONS, USAGE, BLOCK_EVENTS, PRICES, HOLDINGS, PENDING, DECLARATIONS, PHASE, BLEND_INFO],
] as Route<unknown, unknown>[];
const SEEDS = Array.from({ length: repeats({ usual: 30, thorough: 1_000 }) }, (_, seed) => String(seed));

/** Reads an answer as a run does. Returns its value, and whether the run was told of an unknown value. */
async function read<A>(route: Route<unknown, A>, text: string) {
  let isTold = false;
  const caller = new Caller("validator-0", {
    request: async () => ({ status: 200, text }),
    close: async () => undefined,
    onUnknownValue: () => void (isTold = true),
  });
  const value = await caller.call(
    { ...LOGOS_ROUTES.info, path: route.path.replace(/\{\w+\}/, "id"), answer: route.answer } as Route<unknown, A>,
    {},
  );
  return { value, isTold };
}

const ANSWERS = recorded.exchanges.flatMap((exchange) => {
  const path = routeOf(exchange).split(" ")[1] ?? "";
  const readers = READERS.filter(
    (one) => one.method === exchange.method && one.path.replace(/\{\w+\}/, ":id") === path,
  );
  return exchange.status < 300 && readers.length > 0 ? { exchange, path, readers } : [];
});

for (const [path, answers] of Map.groupBy(ANSWERS, (one) => one.path)) {
  test(`the answers of ${path} stay readable with new fields and values, and an unknown value is reported`, async () => {
    for (const { exchange, readers } of answers) {
      for (const route of readers) assert.equal((await read(route, exchange.answer)).isTold, false);
      for (const seed of SEEDS) {
        const answer = withNovelties(seed, path, exchange.answer);
        const isTold = (await Promise.all(readers.map((route) => read(route, answer)))).some((one) => one.isTold);
        // Doctor must report exactly what a run warns of.
        assert.equal(differenceIn({ ...exchange, answer }) !== null, isTold, answer);
        if (["/cryptarchia/info", "/mantle/status"].includes(path))
          assert.equal(isTold, answer.includes("Novel"), answer);
        else if (!/Novel|"NV"/.test(answer)) assert.equal(isTold, false, answer);
      }
    }
  });
}

test("a new kind of operation changes nothing in how the known operations of a block are read", async () => {
  const operationsIn = async (text: string) => {
    const { value } = await read(WHOLE_BLOCK as Route<unknown, Parameters<typeof decodeBlock>[0]>, text);
    const all = decodeBlock(value, [], undefined).txs.flatMap(({ operations }) => operations);
    return {
      known: JSON.stringify(
        all.filter(({ type }) => type !== "unknown"),
        (_, one) => (typeof one === "bigint" ? `${one}` : one),
      ),
      count: all.length,
    };
  };
  for (const { exchange, path } of ANSWERS.filter(({ readers }) =>
    readers.includes(WHOLE_BLOCK as Route<unknown, unknown>),
  )) {
    const before = await operationsIn(exchange.answer);
    for (const seed of SEEDS.slice(0, 5)) {
      const answer = withNovelties(seed, path, exchange.answer);
      assert.deepEqual(await operationsIn(answer), {
        ...before,
        count: before.count + answer.split("NovelProof").length - 1,
      });
    }
  }
});

test("an unknown state of the chain is taken from the phase, and stays unknown if the phase is unknown too", async () => {
  const { answer } = recorded.exchanges.findLast(({ path }) => path === "/cryptarchia/info") ?? assert.fail();
  const readMode = async (phase: string) => {
    const info = JSON.parse(answer);
    const text = JSON.stringify({ ...info, phase, cryptarchia_info: { ...info.cryptarchia_info, state: "Novel" } });
    return (await read(LOGOS_ROUTES.info, text)).value.mode;
  };
  const modes = await Promise.all(["Following", "ProlongedBootstrapPeriod", "Novel"].map(readMode));
  assert.deepEqual(modes, ["Online", "Bootstrapping", "Unknown"]);
});

test("a declaration whose withdrawal can't be read doesn't count as standing, and the run goes on", async () => {
  const { answer } = recorded.exchanges.find(({ path }) => path === DECLARATIONS.path) ?? assert.fail();
  for (const changed of ['"withdraw_at":{"Epoch":3}', '"leaves_at":3']) {
    const told: string[] = [];
    const caller = new Caller("validator-0", {
      request: async () => ({ status: 200, text: answer.replace('"withdraw_at":null', changed) }),
      close: async () => undefined,
      onUnknownValue: (route) => void told.push(route),
      onUnknownForm: () => assert.fail("an unknown form ends the run"),
    });
    await assert.rejects(async () => await definitionCalls(caller).declarations?.(), { message: /withdraw_at/ });
    assert.equal(told[0], "GET /mantle/sdp/declarations");
  }
});
