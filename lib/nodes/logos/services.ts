import * as v from "valibot";
import { hex32Schema, u64Schema } from "../../model/chain/json.ts";
import type { Declaration, NodeClient } from "../../model/node/node-client.ts";
import type { Caller } from "../client/caller.ts";
import { get } from "../real/client.ts";
import { earlyId } from "./declarations.ts";

const declarationSchema = v.object({
  service_type: v.string(),
  provider_id: hex32Schema,
  zk_id: hex32Schema,
  locators: v.array(v.string()),
  created: u64Schema,
  active: u64Schema,
  withdraw_at: v.nullish(u64Schema),
  nonce: u64Schema,
});
/** Release 0.2.0 lists declarations without their ids. */
const unnamedSchema = v.pipe(
  v.array(declarationSchema),
  v.transform((all) =>
    Object.fromEntries(all.map((one) => [earlyId({ ...one, locators: [one.locators[0] ?? ""] }), one])),
  ),
);
const namedSchema = v.record(hex32Schema, declarationSchema);
export const DECLARATIONS = get(
  "/mantle/sdp/declarations",
  v.lazy((answer) => (Array.isArray(answer) ? unnamedSchema : namedSchema)),
);
const standingSchema = v.record(hex32Schema, v.pick(declarationSchema, ["service_type", "nonce", "withdraw_at"]));
/** Every run asks for this part of the declarations, so a change of their other fields must not end it. */
export const STANDINGS = get(
  "/mantle/sdp/declarations",
  v.lazy((answer) => (Array.isArray(answer) ? unnamedSchema : standingSchema)),
);
/**
 * A node that isn't a core node reports null. The field is required, because otherwise a renamed field would make every
 * provider fail.
 */
const coreSchema = v.object({ current_epoch_peers: v.fallback(v.optional(v.array(v.unknown())), undefined) });
export const BLEND_INFO = get("/blend/info", v.nullable(v.object({ core_info: v.nullable(coreSchema) })));
/** Older releases name no phase. */
export const PHASE = get(
  "/cryptarchia/info",
  v.object({
    phase: v.optional(
      v.picklist(["AwaitingGenesisTime", "InitialBlockDownload", "ProlongedBootstrapPeriod", "Following"]),
    ),
  }),
);

/** Returns the client methods that read the chain's providers and its genesis state. */
export function definitionCalls(
  caller: Caller,
): Pick<NodeClient, "declarations" | "blendRole" | "awaitsGenesis" | "startPhase"> {
  return {
    async declarations(options) {
      const found = Object.entries(await caller.call(DECLARATIONS, {}, options));
      // Without this field, a provider that has withdrawn would be blamed for its silence.
      if (found.some(([, one]) => one.withdraw_at === undefined)) {
        const difference = "the field withdraw_at is missing or has a new form";
        caller.transport.onUnknownValue?.(`GET ${DECLARATIONS.path}`, difference);
        throw caller.malformed(DECLARATIONS, difference);
      }
      const all = found.map(
        ([id, one]): Declaration => ({
          id,
          service: one.service_type,
          providerId: one.provider_id,
          zkId: one.zk_id,
          locators: one.locators,
          createdEpoch: one.created,
          activeEpoch: one.active,
          withdrawnEpoch: one.withdraw_at ?? null,
          nonce: one.nonce,
        }),
      );
      return all.sort((a, b) => (a.id < b.id ? -1 : 1));
    },

    async blendRole(options) {
      const core = (await caller.call(BLEND_INFO, {}, options))?.core_info;
      return { isCore: Boolean(core), ...(core?.current_epoch_peers && { peers: core.current_epoch_peers.length }) };
    },

    async awaitsGenesis(options) {
      const { phase } = await caller.call(PHASE, {}, options);
      return phase === undefined ? null : phase === "AwaitingGenesisTime";
    },

    async startPhase(options) {
      const { phase = "Following" } = await caller.call(PHASE, {}, options);
      return phase === "Following" ? null : phase;
    },
  };
}
