import { BUILT_IN_EXPECTATIONS } from "../../../lib/expectations/built-in.ts";
import { CAPABILITIES } from "../../../lib/model/backend/capability.ts";
import type { NodeKind } from "../../../lib/model/node/node-kind.ts";
import type { Registry } from "../../../lib/model/registry.ts";
import { referenceKind } from "../../../lib/nodes/embedded/kind.ts";
import { BUILT_IN_WORKLOADS } from "../../../lib/scenario/builder/workloads.ts";
import { BUILT_IN_TASKS } from "../../../lib/tasks/built-in.ts";

/** A node kind as a third party might provide it: whole seconds only, unpredictable ids, no restarts. */
const strictKind: NodeKind = {
  ...referenceKind,
  name: "strict",
  chain: { ...referenceKind.chain, slotStepMs: 1_000, predictableMessageIds: false },
  program: {
    ...referenceKind.program,
    capabilities: CAPABILITIES.filter((capability) => capability !== "node.restart"),
  },
};

/** A registry of the built-in parts, plus a backend without capabilities and a restrictive node kind. */
export const registry: Registry = {
  nodeKinds: new Map([referenceKind, strictKind].map((kind) => [kind.name, kind])),
  deployers: new Map([
    ["local", { name: "local", capabilities: () => ["node.restart", "node.stop", "node.kill"], needsNodes: [] }],
    ["rigid", { name: "rigid", capabilities: () => [], needsNodes: [] }],
  ]),
  workloads: BUILT_IN_WORKLOADS,
  expectations: BUILT_IN_EXPECTATIONS,
  tasks: () => BUILT_IN_TASKS,
};

/** The names of the checks that every plan gets, in their order. */
export const STANDING_CHECKS = [...BUILT_IN_EXPECTATIONS.values()].flatMap(({ kind, comes }) =>
  comes === "always" ? kind : [],
);
