/**
 * Refuses the parts of a plan that need detailed knowledge of the chain. nomos-run lacks that knowledge if the genesis
 * comes from a checkout or from user-supplied files.
 */

import * as v from "valibot";
import { hex32Schema } from "../../../model/chain/json.ts";
import { epochSlots } from "../../../model/node/chain-definition.ts";
import type { Json, Plan } from "../../../model/plan.ts";
import type { ValidationError } from "../../../model/validation-error.ts";
import { unsupported } from "../../real/restrictions.ts";
import { declareSchema } from "../api/decode.ts";
import type { ChainFiles } from "../files/definition.ts";
import { genesisRoots } from "../files/genesis.ts";
import { nodeKeys } from "../keys.ts";
import type { ReleaseLimits } from "../release-limits.ts";
import { walletKeys } from "../transactions/wallets.ts";
import { parseYaml, valueAt } from "./document.ts";
import { SETTING_KEYS } from "./template.ts";

const note = v.object({ value: v.number(), pk: hex32Schema });
const op = <Payload extends v.ObjectEntries>(payload: Payload) => v.object({ payload: v.object(payload) });
const startSchema = v.tuple([op({ outputs: v.array(note) }), op({ inscription: v.pipe(v.string(), v.hexadecimal()) })]);
const declarationsSchema = v.array(op(declareSchema.entries));

/** Returns true if nomos-run hashes transactions as the build does. The genesis transaction serves as the test. */
function hashesAlike(deployment: string): boolean {
  const tx = valueAt(parseYaml(deployment, "the deployment file"), "mantle_tx") ?? null;
  const [ops, fork] = [valueAt(tx, "ops"), valueAt(tx, "fork_digest")];
  const declarations: unknown = Array.isArray(ops) && ops.slice(2);
  if (!v.is(startSchema, ops) || !v.is(declarationsSchema, declarations)) return false;
  const [transfer, message] = ops;
  const declared = declarations.map(({ payload }) => ({
    ...payload,
    note: payload.locked_note_id ?? payload.service_note_id ?? payload.zk_id,
  }));
  const roots = genesisRoots(
    transfer.payload.outputs,
    message.payload.inscription,
    declared,
    v.is(hex32Schema, fork) ? fork : undefined,
  );
  return Object.values(roots).some((root) => deployment.includes(root));
}

/** A part of the plan: its path, and its name in messages. */
type Part = readonly [path: string, name: string];

function componentsOf(plan: Plan, list: "workloads" | "expectations", wanted: string): Part[] {
  return plan[list]
    .filter(({ kind, custom }) => kind === wanted && !custom)
    .map(({ name }) => [`${list}.${name}`, wanted]);
}

const partIf = (isUsed: unknown, ...part: Part): Part[] => (isUsed ? [part] : []);

function refuse(parts: readonly Part[], reason: string, otherwise: string): ValidationError[] {
  return parts.map(([path, name]) =>
    unsupported(path, `${name} can't work ${reason}`, `Remove that, or ${otherwise}.`),
  );
}

/** @param build names the program and its version */
export function unknownBuildValidationErrors(plan: Plan, { deployment }: ChainFiles, build: string): ValidationError[] {
  const hashed = [
    ...componentsOf(plan, "workloads", "inscriptions"),
    ...partIf(plan.wallets.named, "wallets.named", "named wallets"),
    ...partIf(plan.chain?.blend, "chain.blend", "Blend"),
  ];
  const known = "run a known release with --node-bin alone";
  const unset = SETTING_KEYS.filter(({ key }) => !deployment.includes(key)).flatMap(({ name }) =>
    partIf(plan.chain?.settings?.[name] !== undefined, "chain.settings", name),
  );
  const snapshot = partIf(plan.snapshot, "snapshot", "a snapshot");
  return [
    ...refuse(hashesAlike(deployment) ? [] : hashed, `on ${build}, whose transactions have an unknown form`, known),
    ...refuse(unset, `on ${build}, whose deployment file has no known key for it`, known),
    // Use the error code for an unsuitable snapshot. With that code, a search skips a saved failure that needs the
    // snapshot, instead of ending with an error.
    ...refuse(snapshot, "with a genesis that nomos-run doesn't make", known).map(
      (one): ValidationError => ({ ...one, code: "NR-SNAPSHOT-FIT" }),
    ),
  ];
}

/**
 * Checks that a plan fits configuration files that the user supplies, whose genesis and consensus parameters the run
 * can't choose.
 */
export function finishedLimits(plan: Plan, { deployment, startMs }: ChainFiles, nowMs: number): ReleaseLimits {
  const { chain, seed, topology, wallets } = plan;
  // Look for the run's own keys in the user's genesis. They are there if the files come from an earlier run with the
  // same seed.
  const keys = [...walletKeys(plan), ...topology.nodes.map(({ name }) => nodeKeys(seed, name).fees)];
  const funded = [
    ...componentsOf(plan, "workloads", "transactions"),
    ...componentsOf(plan, "workloads", "inscriptions"),
    ...componentsOf(plan, "expectations", "fair-share"),
    ...partIf(wallets.named, "wallets.named", "named wallets"),
  ];
  const fixed = [
    ...partIf(chain?.blend, "chain.blend", "the option blend"),
    ...partIf(chain?.epoch, "chain.epoch", "the option epoch"),
    ...partIf(chain?.mining, "chain.mining", "the option mining"),
    ...partIf(chain?.genesisInMs, "chain.genesisInMs", "the option genesisIn"),
    ...partIf(chain?.genesisAgoMs, "chain.genesisAgoMs", "the option genesisAgo"),
  ];
  const unfunded = keys.every((key) => deployment.includes(key.public)) ? [] : funded;
  const checkout = "let a checkout make the files with --node-source";
  return {
    validationErrors: [
      ...consensusValidationErrors(plan, parseYaml(deployment, "the deployment file")),
      ...refuse(unfunded, "with --node-files, because their genesis lacks the run's wallets and stakes", checkout),
      ...refuse(fixed, "with --node-files, because they already define the chain", checkout),
    ],
    warnings: timeWarnings(plan, startMs ?? nowMs, nowMs),
  };
}

function consensusValidationErrors({ consensus }: Plan, file: Json): ValidationError[] {
  const ratio = valueAt(file, "slot_activation_coeff") ?? null;
  const slot = valueAt(file, "slot_duration_in_seconds") ?? valueAt(file, "slot_duration");
  const stated = [
    ["k", Number(valueAt(file, "security_param"))],
    ["f", Number(valueAt(ratio, "numerator")) / Number(valueAt(ratio, "denominator"))],
    ["slotMs", 1_000 * Number(typeof slot === "string" ? slot.replace(/s$/, "") : slot)],
  ] as const;
  // Compare with a tolerance, because a ratio such as 1/30 has no exact decimal. A value that the file doesn't state is
  // NaN, and so never counts as different.
  const differing = stated.filter(([key, value]) => Math.abs(value - consensus[key]) >= 0.001);
  return differing.map(([key, exact]) => {
    const value = Number(exact.toFixed(3));
    const message = `deployment.yaml of --node-files has ${key} = ${value}, but the run is judged by ${consensus[key]}`;
    return unsupported(`consensus.${key}`, message, `Add --set consensus.${key}=${value}, or change the file.`);
  });
}

/** The run waits at least this long for the first block. */
const PATIENCE_MS = 30_000;

function timeWarnings(plan: Plan, startMs: number, nowMs: number): ValidationError[] {
  const warn = (effect: string) => {
    const message = `the genesis of --node-files is at ${new Date(startMs).toISOString()}, so ${effect}`;
    return [unsupported("nodeFiles", message, "Make the genesis just before the run, or use --node-source.")];
  };
  if (startMs > nowMs + PATIENCE_MS) return warn("the run may give up before the first block");
  const isOld = nowMs - startMs > epochSlots(plan) * plan.consensus.slotMs;
  return isOld ? warn("the nodes skip empty epochs, make blocks too often, and may split") : [];
}
