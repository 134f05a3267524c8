import coerce from "semver/functions/coerce.js";
import satisfies from "semver/functions/satisfies.js";
import validRange from "semver/ranges/valid.js";
import type { Capability } from "../../model/backend/capability.ts";
import { BUILD_PARTS, type BuildPart, isBuildPart } from "../../model/node/build-parts.ts";
import { kindName, nodeKindHas } from "../../model/traits.ts";
import { supportOf } from "../../plan/checks/capabilities.ts";
import type { Choice } from "../../plan/choose.ts";
import type { Marks, RunCondition, TestNeed } from "../../plan/marks.ts";

/** The facts about a run that the conditions of `skip`, `fail` and `needs` can test. */
export interface RunFacts {
  readonly nodeKind: string;
  readonly backend: string;
  readonly profile: string;
  /** The nodes' version. Absent until their program has been asked for it. */
  readonly version?: string | undefined;
}

/** The facts that only the nodes' program can tell. */
export interface SeenBuild {
  readonly version?: string | undefined;
  readonly lacks?: readonly BuildPart[] | undefined;
}

export function factsOf({ nodeKind, deployer, profile }: Choice, version?: string): RunFacts {
  return { nodeKind: nodeKind.name, backend: deployer.name, profile, version };
}

export function isVersionRange(value: unknown): boolean {
  return typeof value === "string" && value.trim() !== "" && validRange(value) !== null;
}

/** Returns true if a run meets the condition; undefined if that depends on a version that isn't known. */
export function holds(when: RunCondition, facts: RunFacts): boolean | undefined {
  const isOneOf = (wanted: string | readonly string[] | undefined, ...own: readonly string[]) =>
    wanted === undefined || [wanted].flat().some((name) => own.includes(name));
  const fits =
    isOneOf(when.nodeKind, facts.nodeKind, kindName(facts.nodeKind)) &&
    isOneOf(when.backend, facts.backend) &&
    isOneOf(when.profile, facts.profile);
  if (!fits || when.version === undefined) return fits;
  if (!nodeKindHas(facts.nodeKind, "isReal")) return false;
  // Treat a release candidate as its release, by dropping the version's suffix.
  const version = coerce(facts.version);
  return version ? satisfies(version, when.version) : undefined;
}

/** Returns true if only the nodes' program can tell whether a test is skipped. */
export function waitsForBuild({ skips, needs }: Marks, facts: RunFacts): boolean {
  const conditions = [...skips.map(({ when }) => when), ...needs.filter((need) => typeof need !== "string")];
  return needs.some(isBuildPart) || conditions.some((when) => holds(when, facts) === undefined);
}

/** Returns the reason of the first `skip` that applies. A condition that can't be decided doesn't skip the test. */
export function skipReason({ skips }: Marks, facts: RunFacts): string | undefined {
  return skips.find(({ when }) => holds(when, facts))?.reason;
}

/** Says what a test needs and doesn't get, such as `it needs Blend, but the nodes are embedded`. */
export function missingNeeds(
  { needs }: Marks,
  choice: Choice,
  { version, lacks = [] }: SeenBuild = {},
): string | undefined {
  const facts = factsOf(choice, version);
  const missing = needs.flatMap((need) =>
    typeof need === "string" ? lackOf(need, choice, lacks) : unmet(need, facts),
  );
  if (missing.length === 0) return undefined;
  const joined = (part: keyof Lack) => [...new Set(missing.map((lack) => lack[part]))].join(" and ");
  return `it needs ${joined("wanted")}, but ${joined("found")}`;
}

interface Lack {
  readonly wanted: string;
  readonly found: string;
}

function lackOf(need: TestNeed, { nodeKind, deployer }: Choice, lacks: readonly BuildPart[]): Lack[] {
  const ofNodes = (wanted: string, has: boolean | undefined) =>
    has ? [] : [{ wanted, found: `the nodes are ${kindName(nodeKind.name)}` }];
  const ofBackend = (wanted: string, has: boolean) =>
    has ? [] : [{ wanted, found: `the backend is ${deployer.name}` }];
  const settings = (nodeKind.chain && nodeKind.chainSettings) ?? [];
  if (need === "real-nodes") return ofNodes("real nodes", nodeKindHas(nodeKind.name, "isReal"));
  if (need === "embedded-nodes") return ofNodes("embedded nodes", nodeKindHas(nodeKind.name, "isEmbedded"));
  if (need === "blend") return ofNodes("Blend", settings.includes("blend"));
  if (need === "epochs") return ofNodes("epochs", settings.includes("epoch"));
  if (need === "mining") return ofNodes("mining", settings.includes("mining"));
  if (isBuildPart(need) && lacks.includes(need)) return [{ wanted: BUILD_PARTS[need], found: "this build has none" }];
  if (need === "eras") return ofNodes("eras", settings.includes("eras"));
  if (need === "open-notes") return [];
  if (need === "private-notes") return ofNodes("private notes", settings.includes("eras"));
  if (need === "programs") return ofBackend("programs", !deployer.attaches && !deployer.nodeKinds);
  const has = supportOf(need satisfies Capability, deployer, nodeKind);
  return has.backend ? ofNodes(need, has.nodeKind) : ofBackend(need, false);
}

function unmet(need: RunCondition, facts: RunFacts): Lack[] {
  const nodes = `the nodes are ${kindName(facts.nodeKind)}`;
  const isReal = nodeKindHas(facts.nodeKind, "isReal");
  const texts: Readonly<Record<keyof RunCondition, (names: string) => Lack>> = {
    nodeKind: (names) => ({ wanted: `${names} nodes`, found: nodes }),
    version: (range) => ({ wanted: `version ${range}`, found: isReal ? `the nodes have ${facts.version}` : nodes }),
    backend: (names) => ({ wanted: `the backend ${names}`, found: `the backend is ${facts.backend}` }),
    profile: (names) => ({ wanted: `the profile ${names}`, found: `the profile is ${facts.profile}` }),
  };
  return (Object.keys(need) as (keyof RunCondition)[])
    .filter((key) => holds({ [key]: need[key] }, facts) === false)
    .map((key) => texts[key]([need[key]].flat().join(" or ")));
}
