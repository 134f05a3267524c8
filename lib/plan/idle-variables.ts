import type { Plan } from "../model/plan.ts";
import { nodeKindHas } from "../model/traits.ts";
import { type Environment, isOn, readEnvironment } from "./environment.ts";
import { ORIGINAL_VARIABLES, twinOf } from "./original-variables.ts";

/**
 * The variables that get a warning if they have no effect: those that the original Rust framework's documentation tells
 * users to set. Others, such as VERSION and TAG, are often set for other programs.
 */
const ADVERTISED = ["RUST_LOG", "NOMOS_LOG_DIR", "NOMOS_TESTS_TRACING"];

type Used = Pick<Plan, "nodeKind" | "setup">;

/** A variable that only some plans use. */
interface Conditional {
  readonly key: keyof Environment["from"];
  readonly usedBy: (plan: Used) => boolean;
  readonly advice: string;
}

const hasRealNodes = ({ nodeKind }: Used) => nodeKindHas(nodeKind, "isReal");
const LOG_LEVEL = 'Only real nodes read it; embedded ones take nodeConfigPatch(i, { logLevel: "DEBUG" }).';

const CONDITIONAL: readonly Conditional[] = [
  { key: "logLevel", usedBy: hasRealNodes, advice: LOG_LEVEL },
  { key: "logFilter", usedBy: hasRealNodes, advice: LOG_LEVEL },
  {
    key: "metricsUrl",
    usedBy: hasRealNodes,
    advice: "Only real nodes push metrics; let Prometheus scrape embedded ones at /metrics.",
  },
  {
    key: "devProofs",
    usedBy: ({ nodeKind }) => nodeKindHas(nodeKind, "hasDevProofs"),
    advice: "Only logos nodes have a choice: it is always on for nomos nodes, and embedded ones make no proofs.",
  },
  {
    key: "kzgFile",
    usedBy: ({ nodeKind, setup = [] }) => nodeKindHas(nodeKind, "needsProver") || setup.length > 0,
    advice: "Only nomos nodes and the task build-image read it; other nodes need no KZG parameters.",
  },
  {
    key: "sdpTriggerDelayMs",
    usedBy: ({ nodeKind }) => nodeKindHas(nodeKind, "samplesBlobs"),
    advice: "Only nomos nodes wait before they sample a blob.",
  },
];

/** Returns a warning for each variable that is set, but has no effect on any of these plans. */
export function idleVariables(env: Readonly<Record<string, string | undefined>>, plans: readonly Used[]): string[] {
  const unread = ORIGINAL_VARIABLES.filter(({ name }) => ADVERTISED.includes(name)).flatMap(({ name, advice }) => {
    const given = [name, twinOf(name)].find((each) => each !== undefined && isOn(env[each]));
    return given === undefined ? [] : `${given} has no effect. ${advice}`;
  });
  const { from } = readEnvironment(env);
  const unused = CONDITIONAL.filter(({ key, usedBy }) => from[key] !== undefined && !plans.some(usedBy));
  return [...unread, ...unused.map(({ key, advice }) => `${from[key]} has no effect on these nodes. ${advice}`)];
}
