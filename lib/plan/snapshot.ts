/**
 * Starts a plan from a snapshot. The snapshot supplies the settings that the scenario omits. The scenario's own
 * settings must match the snapshot.
 */

import { canonicalJson, digestOf } from "../core/canonical-json.ts";
import { CodedError } from "../core/errors.ts";
import { providersOf } from "../model/node/chain-definition.ts";
import type { NodeKind } from "../model/node/node-kind.ts";
import type { FoundProgram } from "../model/node/node-program.ts";
import type { Plan } from "../model/plan.ts";
import { type Manifest, networkOfPlan, type StoredSnapshot } from "../model/snapshot.ts";
import { kindName } from "../model/traits.ts";
import type { ValidationError } from "../model/validation-error.ts";
import { type Choice, choose } from "./choose.ts";
import type { Inputs } from "./inputs.ts";
import type { WrongParts } from "./problem.ts";
import type { Read } from "./read.ts";
import { shown } from "./shown.ts";

type Reason = Pick<ValidationError, "message" | "hint">;

const FIT = "NR-SNAPSHOT-FIT";
const BY = "the snapshot";
const MOST_LISTED = 8;
const CONSENSUS = ["slotMs", "k", "f", "tieBreak"] as const;

/** Reads the argument of `fromSnapshot`. */
export function readSnapshotPath(path: unknown): Read<string> {
  if (typeof path === "string" && path !== "") return { value: path };
  const message = `fromSnapshot(${shown(path)}): the path must be text and not empty`;
  return { refusal: { code: "NR-PLAN-VALUE", message, hint: "Name the folder that snapshots.save wrote." } };
}

/** Reads the snapshot that a flag or the scenario names. Its seed and parameters become those of the scenario. */
export function withSnapshot(given: Inputs): {
  readonly inputs: Inputs;
  readonly snapshot?: StoredSnapshot;
  readonly validationErrors: readonly ValidationError[];
} {
  const { document, settings, registry, sources } = given;
  const path = settings.snapshot ?? document.snapshot;
  if (path === undefined || !registry.readSnapshot) return { inputs: given, validationErrors: [] };
  if (settings.snapshot !== undefined) sources.override("snapshot", "--snapshot");
  let snapshot: StoredSnapshot;
  try {
    snapshot = registry.readSnapshot(path);
  } catch (thrown) {
    if (!(thrown instanceof CodedError)) throw thrown;
    const { code, message, hint = "" } = thrown;
    return { inputs: given, validationErrors: [{ code, path: "snapshot", message, hint }] };
  }
  const misfit = misfitOf(snapshot.manifest, choose(given));
  if (misfit) return { inputs: given, validationErrors: [{ code: FIT, path: "snapshot", ...misfit }] };
  const { seed, chain, consensus, wallets } = snapshot.manifest.network;
  const { named } = document.wallets;
  // Mark the snapshot's consensus values as overrides, so that automatic adjustments never change them.
  const isFast = (settings.profile ?? given.environment.values.profile) === "fast";
  for (const key of CONSENSUS.filter((one) => !(one in document.consensus))) {
    sources.override(`consensus.${key}`, isFast ? "--profile" : BY);
  }
  if (document.seed === null) sources.override("seed", BY);
  const merged = { ...chain?.settings, ...document.chain?.settings };
  const adopted = {
    seed: document.seed ?? seed,
    consensus: { ...consensus, ...document.consensus },
    ...(chain && { chain: { ...chain, ...document.chain, ...(chain.settings && { settings: merged }) } }),
    wallets: { ...wallets, ...(document.wallets.count > 0 ? document.wallets : named && { named }) },
  };
  return { inputs: { ...given, document: { ...document, ...adopted } }, snapshot, validationErrors: [] };
}

/** Returns what a plan records about its snapshot. */
export function plannedSnapshot(
  { path, manifest }: StoredSnapshot,
  { program }: NodeKind,
): NonNullable<Plan["snapshot"]> {
  const skipsGap = program.snapshots?.infersStake;
  const { version, proofs } = manifest;
  return { path, digest: digestOf(manifest), version, ...(proofs && { proofs }), ...(skipsGap && { skipsGap }) };
}

/** Explains why this backend or node kind can't use a snapshot in any scenario. Returns null if both can. */
function misfitOf(manifest: Manifest, { deployer, nodeKind }: Choice): Reason | null {
  if (deployer.attaches) {
    return {
      message: "an attached network already runs, so it can't start from a snapshot",
      hint: "Remove fromSnapshot.",
    };
  }
  const message = `the snapshot is of ${kindName(manifest.nodeKind)} nodes, but the plan has ${kindName(nodeKind.name)} nodes`;
  const hint = `Add --node-kind ${kindName(manifest.nodeKind)}, and name a real node's program with --node-bin.`;
  return whyNoSnapshots(nodeKind) ?? (manifest.nodeKind === nodeKind.name ? null : { message, hint });
}

/**
 * Wraps a node kind so that it accepts this snapshot's stakes, which are fixed in the genesis and can't be adjusted.
 */
export function withSavedStakes(nodeKind: NodeKind, { manifest }: StoredSnapshot): NodeKind {
  const areSaved = ({ topology }: Plan) =>
    topology.nodes.every(({ stake }, i) => stake === manifest.network.nodes[i]?.stake);
  const validationErrors = (plan: Plan) =>
    (nodeKind.validationErrors?.(plan) ?? []).filter(({ needsOtherStakes }) => !needsOtherStakes || !areSaved(plan));
  return { ...nodeKind, validationErrors };
}

/** Finds the parts of a plan that differ from its snapshot. */
export function checkSnapshot({ manifest }: StoredSnapshot, plan: Plan, wrong: WrongParts): ValidationError[] {
  if (!wrong.sound("seed", "topology", "consensus", "wallets", "chain")) return [];
  if (providersOf(plan).length === 0) return differences(manifest.network, networkOfPlan(plan));
  const message = "a run with Blend providers can't start from a snapshot: their addresses are part of the genesis";
  return [{ code: FIT, path: "snapshot", message, hint: "Restore the nodes within the run that saves them." }];
}

/** Explains why nodes of a kind have no snapshots. Returns null if they have. */
export function whyNoSnapshots({ name, program }: NodeKind): Reason | null {
  if (program.snapshots) return null;
  return { message: `${name} nodes have no snapshots`, hint: "Only embedded nodes and logos nodes have them." };
}

function differences(saved: Manifest["network"], planned: Manifest["network"]): ValidationError[] {
  const found: ValidationError[] = [];
  const compare = (path: string, what: string, theirs: string, ours: string, hint: string) => {
    const message = `the snapshot has ${what} ${theirs}, but the plan has ${ours}`;
    if (theirs !== ours) found.push({ code: FIT, path, message, hint });
  };
  const leaveOut = "Leave the setting out. The snapshot then supplies it.";
  compare(
    "seed",
    "the seed",
    shown(saved.seed),
    shown(planned.seed),
    "All keys derive from the seed. Leave out the seed, and --repeat, which changes it.",
  );
  for (const key of CONSENSUS) {
    const path = `consensus.${key}`;
    compare(path, path, String(saved.consensus[key]), String(planned.consensus[key]), leaveOut);
  }
  for (const key of ["blend", "epoch", "eras", "mining", "deploymentPatch", "settings"] as const) {
    const [theirs, ours] = [saved.chain?.[key], planned.chain?.[key]];
    const textOf = (value: unknown) => (value === undefined ? "as by default" : canonicalJson(value));
    compare(`chain.${key}`, `chain.${key}`, textOf(theirs), textOf(ours), leaveOut);
  }
  const same = "Give the scenario the same nodes and stakes. They are part of the genesis.";
  compare("topology", "the nodes", rolesText(saved), rolesText(planned), same);
  for (const [i, { name, stake }] of planned.nodes.entries()) {
    const theirs = saved.nodes[i];
    if (theirs?.name === name) compare("topology", `for ${name} the stake`, `${theirs.stake}`, `${stake}`, same);
  }
  const hint = "Declare the same wallets in the same order, or none. They are part of the genesis.";
  compare("wallets", "the wallets", walletsText(saved), walletsText(planned), hint);
  return found;
}

/** Describes the numbers of nodes for a message, as in `validators(2), executors(1)`. */
function rolesText({ nodes }: Manifest["network"]): string {
  const byRole = Map.groupBy(nodes, ({ name }) => name.replace(/-\d+$/, ""));
  return [...byRole].map(([role, { length }]) => `${role}s(${length})`).join(", ");
}

/** Describes the wallets for a message, as in `8 with 800 tokens, alice (500, 20), bob ()`. */
function walletsText({ wallets: { count, totalFunds, named = [] } }: Manifest["network"]): string {
  const numbered = count > 0 ? [`${count} with ${totalFunds} tokens`] : [];
  const notesText = (notes: readonly number[]) =>
    notes.length > MOST_LISTED ? `${notes.length} notes, digest ${digestOf(notes).slice(-8)}` : notes.join(", ");
  return [...numbered, ...named.map(({ name, notes }) => `${name} (${notesText(notes)})`)].join(", ") || "none";
}

/**
 * Returns true if this program can read state that the given version saved. The embedded node can also read state from
 * earlier versions. Other programs need the same version.
 */
function readsStateOf({ program, version }: FoundProgram, saved: string): boolean {
  return version === saved || (program === "nomos-run" && saved.localeCompare(version, "en", { numeric: true }) < 0);
}

/** Refuses a snapshot whose state this version of the nodes may be unable to read. */
export function checkSnapshotVersion({ snapshot }: Plan, found: FoundProgram | undefined): ValidationError[] {
  if (!snapshot || !found || readsStateOf(found, snapshot.version)) return [];
  const message = `version ${snapshot.version} saved the snapshot, but the nodes have version ${found.version}`;
  const hint = `Use that version. To test whether this one reads its state, add --set snapshot.version=${found.version}.`;
  return [{ code: FIT, path: "snapshot", message, hint }];
}

/** Rejects a snapshot whose blocks have a kind of proof that these nodes wouldn't accept. */
export function checkSnapshotProofs({ snapshot }: Plan, found: FoundProgram | undefined): ValidationError[] {
  if (!snapshot || !found || found.proofs === snapshot.proofs) return [];
  const message = `the snapshot has ${snapshot.proofs ?? "real"} proofs, but the nodes have ${found.proofs ?? "real"} proofs`;
  const hint = `Name the unchanged executable, and use --proofs ${snapshot.proofs ?? "real"}.`;
  return [{ code: FIT, path: "snapshot", message, hint }];
}
