import * as v from "valibot";
import { EXPECTATIONS, hasTrait } from "../../expectations/built-in.ts";
import { hasSteps } from "../../model/steps.ts";
import { DEFAULT_FUNDS_PER_WALLET, DEFAULT_STEPS_MS } from "../../plan/bounds.ts";
import type { JsonObject, WrittenComponent, WrittenDocument, WrittenProgram } from "../../plan/written.ts";
import { changed, isEqual, walletsOfWorkloads } from "./document.ts";
import { call, closureCall, comment, durationText, literal, secretReader, withDurations } from "./source-text.ts";
import { ownOptions, searched } from "./workloads.ts";

/** The scenario whose code a printed one borrows. */
export interface Lender {
  readonly document: WrittenDocument;
  /** Its file, relative to the printed one. */
  readonly path: string;
  readonly exported: string;
  /** Its title as a test, if that isn't its name. */
  readonly title?: string | undefined;
  /**
   * True if the scenario's export name depends on its position in a list or a feature file, so that an edit can change
   * it.
   */
  readonly mayMove?: boolean;
  /** The files that export the tasks which it calls by name. */
  readonly taskPaths: readonly string[];
}

/**
 * Writes a document whose schedule is fixed as a scenario file.
 * @param heading the lines of the opening comment
 * @param programs the builds of a scenario that needs more than one
 */
export function scenarioSource(
  document: WrittenDocument,
  heading: readonly string[],
  lender: Lender | null,
  programs: readonly WrittenProgram[] = [],
): string {
  const { name, seed, durationMs, chain, snapshot, nodeControl, workloads, expectations, without } = document;
  const hasUsualLimit = hasSteps(document) && durationMs === DEFAULT_STEPS_MS;
  const calls = [
    closureCall("topologyWith", "t", topologyCalls(document)),
    ...(chain ? [call("chainWith", withDurations(chainOptions(chain)))] : []),
    ...(document.nodeEnv ? [call("nodeEnv", document.nodeEnv)] : []),
    ...(document.proofs ? [call("realProofs")] : []),
    ...(snapshot === undefined ? [] : [call("fromSnapshot", snapshot)]),
    ...programs.map(programCall),
    ...walletCalls(document),
    ...(nodeControl ? [call("enableNodeControl")] : []),
    ...workloads.filter(({ custom }) => !custom).map((one) => searched(one).print(ownOptions(one))),
    ...expectations.filter(({ custom }) => !custom).flatMap(expectationCalls),
    ...without.map((expectation) => call("without", expectation)),
    ...(document.failOnKnownFaults ? [call("failOnKnownFaults")] : []),
    ...(lender ? [borrowCall(document, lender.document)] : []),
    ...(durationMs === null || hasUsualLimit ? [] : [call("withRunDuration", durationText(durationMs))]),
    ...(seed === null ? [] : [call("seed", seed)]),
    ".build();",
  ];
  const imports = ['import { scenario } from "nomos-run";', ...(lender ? lenderImports(lender) : [])];
  const body = [`export default scenario(${literal(name)})`, ...calls].join("\n  ");
  return [...heading.map(comment), ...imports, "", ...secretReader(document), body, ""].join("\n");
}

function programCall({ name, source, patch, embeddedPatch, nodes }: WrittenProgram): string {
  return call("program", name, {
    ...(source && { [source.type]: source.name }),
    ...(patch && { patch }),
    ...(embeddedPatch && { embeddedPatch }),
    ...(nodes.length > 0 && { nodes: [...nodes] }),
  });
}

function chainOptions(chain: NonNullable<WrittenDocument["chain"]>): JsonObject {
  const { blend, settings } = chain;
  return {
    ...chain,
    ...(blend && { blend: changed(blend, { providers: null }) }),
    ...(settings && { settings: withDurations(settings as JsonObject) }),
  } as JsonObject;
}

function lenderImports({ document, path, exported, title, mayMove, taskPaths }: Lender): string[] {
  // A plan in a list or an object has a name such as `bySize[0]`.
  const [top = "", ...keys] = exported.endsWith("]") ? exported.replaceAll("]", "").split("[") : [exported];
  const name = /^\w+$/.test(top) ? top : JSON.stringify(top);
  const local = keys.length === 0 ? "original" : "plans";
  const binding = top === "default" ? local : `{ ${name} as ${local} }`;
  const tasks = taskPaths.map((file) => `export * from ${JSON.stringify(file)};`);
  const imports = [`import ${binding} from ${JSON.stringify(path)};`, ...tasks];
  if (keys.length === 0) return imports;
  const members = keys.map((key) => `[${/^(0|[1-9]\d*)$/.test(key) ? key : JSON.stringify(key)}]`);
  if (!mayMove) return [...imports, `const original = plans${members.join("")};`];
  const [field, value] = title === undefined ? ["document?.name", document.name] : ["marks?.title", title];
  return [
    ...imports,
    "// The test may have moved since, so its title decides.",
    `const original = [plans${members.join("")}, ...Object.values(plans${members.slice(0, -1).join("")})]`,
    `  .find((plan) => plan?.${field} === ${literal(value)})!;`,
  ];
}

/**
 * Prints the call that imports custom code from the original scenario, with the options that a profile or `--set`
 * changed.
 */
function borrowCall(document: WrittenDocument, original: WrittenDocument): string {
  const changes = (["workloads", "expectations"] as const).flatMap((list) =>
    document[list]
      .filter(({ custom }) => custom)
      .flatMap(({ name, options }) => {
        const others = changed(options, original[list].find((one) => one.name === name)?.options ?? {});
        return Object.keys(others).length === 0 ? [] : [[`${list}.${name}`, others]];
      }),
  );
  return `.withPartsOf(original${changes.length === 0 ? "" : `, ${literal(Object.fromEntries(changes))}`})`;
}

const LAYOUT_METHODS = { star: "networkStar", chain: "networkChain", full: "networkFull" } as const;

function topologyCalls({ topology, consensus: { slotMs, k, f, tieBreak } }: WrittenDocument): string[] {
  const { layout, validators, executors, stakes, configPatches, startedBySteps } = topology;
  const { memoryMiB, cpus } = topology.limits;
  const settings = {
    validators,
    executors,
    slotDuration: slotMs && durationText(slotMs),
    securityParam: k,
    activeSlotCoeff: f,
    tieBreak,
    limits: (memoryMiB ?? cpus) && { ...(memoryMiB && { memory: `${memoryMiB}MiB` }), ...(cpus && { cpus }) },
  };
  return [
    call(startedBySteps ? "startedBySteps" : LAYOUT_METHODS[layout]),
    ...Object.entries(settings).flatMap(([method, value]) => (value ? [call(method, value)] : [])),
    ...(topology.sharedStake ? [call("sharedStake")] : []),
    ...Object.entries(stakes).map(([index, stake]) => call("stake", Number(index), stake)),
    ...Object.entries(configPatches).map(([index, patch]) => call("nodeConfigPatch", Number(index), patch)),
  ];
}

function walletCalls({ wallets: { count, totalFunds, named = [], ofNodes }, workloads }: WrittenDocument): string[] {
  // Workloads add their own wallets after all others, and the order decides the genesis.
  const implied = walletsOfWorkloads(workloads);
  const at = named.length - implied.length;
  const own = (isEqual(named.slice(at), implied) ? named.slice(0, at) : named).map(({ name, notes }) => {
    const [value] = notes;
    if (value === undefined) return call("wallet", name);
    const areEqual = notes.length > 2 && notes.every((note) => note === value);
    return call("wallet", name, { notes: areEqual ? { count: notes.length, value } : notes });
  });
  if (ofNodes) own.push(call("nodeWallets", ofNodes));
  if (count === 0) return own;
  const isUsual = totalFunds === count * DEFAULT_FUNDS_PER_WALLET;
  return [isUsual ? call("wallets", count) : call("withWalletConfig", { totalFunds, users: count }), ...own];
}

function expectationCalls({ kind, options }: WrittenComponent): string[] {
  const keys = Object.keys(options).join();
  if (hasTrait("limitsMetrics")({ kind }) && keys === "limits") {
    return v.parse(EXPECTATIONS.thresholds.options, options).limits.map((one) => {
      const limit = "limitMs" in one ? durationText(one.limitMs) : one.limit.toLocaleString("en", PLAIN_DIGITS);
      return call("expectThreshold", `${one.subject} ${one.op} ${limit}`);
    });
  }
  if (hasTrait("matchesLogs")({ kind }) && keys === "rules") {
    return v.parse(EXPECTATIONS.logs.options, options).rules.map(({ pattern, flags, must, nodes }) => {
      const rule = `${must ? "must" : "mustNot"}: ${String(new RegExp(pattern, flags))}`;
      return `.expectLog({ ${rule}${nodes ? `, nodes: ${literal(nodes)}` : ""} })`;
    });
  }
  return [keys === "" ? call("expect", kind) : call("expect", kind, withDurations(options))];
}

/** Prints a number without an exponent, because the syntax of thresholds doesn't allow one. */
const PLAIN_DIGITS = { useGrouping: false, maximumSignificantDigits: 21 } as const;
