/** What nomos-run assumes about the services of a node: Blend's declarations, rewards and mining. */

import { must } from "../../../core/errors.ts";
import { SERVICE_ROUTES } from "../api/service-client.ts";
import {
  type Assumption,
  allowing,
  assume,
  type Bench,
  differs,
  FOLLOWER,
  keysOf,
  LEADER,
  needing,
  SOLO,
  same,
  shownBy,
  until,
  valueOf,
} from "./bench.ts";
import { finality, follows, grows, soloGrows } from "./chain.ts";
import { providers } from "./files.ts";
import { balance, findIn, noteOf, transfer } from "./transactions.ts";

async function declarationOf(bench: Bench, node: string) {
  return (await bench.leader.client.declarations?.())?.find(({ zkId }) => zkId === keysOf(bench, node).zkId);
}

const listed = assume("GET /mantle/sdp/declarations", "Blend, ledger", [grows, providers], async (bench) => {
  const found = await declarationOf(bench, LEADER);
  if (!found) throw differs("it lacks the provider of the genesis");
  same("its provider", found.providerId, keysOf(bench, LEADER).blendSigning.public);
});

const declares = assume(
  "a declaration and its id",
  "declare",
  [listed, transfer, balance, follows, finality],
  async (bench) => {
    const { follower } = bench;
    const note = await noteOf(follower, keysOf(bench, FOLLOWER).stake.public);
    const id = valueOf(await follower.services.declare(follower.bound, note.id));
    await until(bench, "a block with it", () =>
      findIn(bench, ({ operations }) => operations.some(({ type }) => type === "declare")),
    );
    same("the listed id", (await until(bench, "it in the list", () => declarationOf(bench, FOLLOWER))).id, id);
  },
);

const withdraws = assume("a withdrawal", "withdraw", [declares], async (bench) => {
  const { id } = must(await declarationOf(bench, FOLLOWER), "the declaration");
  const { client, services } = bench.follower;
  // Wait until the node's own ledger has the declaration. Until then, the node would silently drop the request to
  // withdraw it.
  await until(bench, "it on its own node", async () => (await client.declarations?.())?.some((one) => one.id === id));
  valueOf(await services.withdraw(id));
  await until(
    bench,
    "its withdrawal in the list",
    async () => typeof (await declarationOf(bench, FOLLOWER))?.withdrawnEpoch === "number",
  );
  // With private notes, only the node can open what its withdrawal returns.
  if (!bench.program.dialect.notes.keep)
    await until(
      bench,
      "a block with it",
      async () => await findIn(bench, ({ operations }) => operations.some(({ type }) => type === "withdraw")),
    );
});

const ofMining = (assumption: Assumption): Assumption => needing("mining", assumption);
const miner = ofMining(
  assume("GET /pow/status", "mining", [soloGrows], ({ solo }) => solo.caller.call(SERVICE_ROUTES.miner, {})),
);
const switching = (to: "start" | "stop", needs: readonly Assumption[]) =>
  ofMining(
    assume(`PUT /pow/mining/${to}`, "mining", needs, async (bench) => {
      const { services, caller } = bench.solo;
      valueOf(await services.switchMining(to));
      const isSwitched = async () => (await caller.call(SERVICE_ROUTES.miner, {})).is_mining === (to === "start");
      await until(bench, `the miner to ${to}`, isSwitched);
    }),
  );
const mines = switching("start", [miner]);
const mined = ofMining(
  assume("GET /pow/rewards/claimable", "mining", [mines], ({ solo }) => solo.caller.call(SERVICE_ROUTES.mined, {})),
);

export const OF_SERVICES: readonly Assumption[] = [
  listed,
  assume("GET /blend/info", "Blend", [finality], async ({ leader }) => leader.client.blendRole?.()),
  declares,
  shownBy(declares, "POST /blend/join", "declare"),
  withdraws,
  shownBy(withdraws, "POST /sdp/withdrawal", "withdraw"),
  // Check only how the node refuses an early claim. A reward can be claimed only after its epoch has ended, which takes
  // too long here.
  allowing(
    "node-wallet",
    assume("POST /leader/claim", "claims of rewards", [finality], async ({ leader }) => {
      const reply = await leader.services.claimReward();
      if ("refusal" in reply && !reply.isEarly)
        throw differs(`it refuses an early claim in unknown words: ${reply.refusal}`);
    }),
  ),
  miner,
  mines,
  mined,
  switching("stop", [mines]),
  ofMining(
    assume("POST /pow/claim", "mining", [mined], async (bench) => {
      const reply = await bench.solo.services.claimMined(keysOf(bench, SOLO).fees.public);
      if ("refusal" in reply && !reply.isEarly) throw differs(`the node refuses it: ${reply.refusal}`);
    }),
  ),
];
