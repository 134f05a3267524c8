/** Stores the result of each shard of a search, so that `summary` can judge the whole search. */

import { globSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import * as v from "valibot";
import { must } from "../../core/errors.ts";
import { withoutUrlPasswords } from "../../core/redaction.ts";
import { valueError } from "../../core/refusals.ts";
import type { Hide } from "../../core/secrets.ts";
import { largest } from "../../core/statistics/extremes.ts";
import { sumBy } from "../../core/statistics/sum.ts";
import { writeFileAtomicallySync } from "../../host/files/atomic-files.ts";
import { jsonOrNull } from "../../host/files/attempt.ts";
import { isOwnFile, type Proof, removeOwnFile, replaceable } from "../../host/files/own-files.ts";
import { counted, names } from "../../model/evidence/text.ts";
import { applyRequest, unmetText } from "../../model/request.ts";
import { LEAD_KINDS } from "../../model/rule.ts";
import { VERDICTS_WORST_FIRST, type Verdict, worstVerdict } from "../../model/verdict.ts";
import { linesRows } from "../../report/lines-rows.ts";
import { printable } from "../../report/printable.ts";
import { readRunFile } from "../../runner/record/run-report.ts";
import type { Shard } from "../../suites/shard.ts";
import { absentShards, smallCount } from "../../suites/shard-record.ts";
import { comparedVerdict, entriesOf, joinOutcomes, OutcomeSchema } from "../compare/outcome.ts";
import { comparisonPage } from "../compare/text.ts";
import { lacksShortThemes, untriedText } from "../explore/first-round.ts";
import { joinLines } from "../explore/lines.ts";
import type { ExploreResult } from "../explore/results.ts";
import { unreachedStates } from "../explore/verdict.ts";
import { type History, HistorySchema, joinHistories, sumOfCounts } from "../page/history.ts";
import { WORST_FIRST } from "../triage/harm.ts";
import { checkOf } from "../triage/identity.ts";
import { LEAD_STATES, type LeadResult, openLeadsText } from "../triage/lead.ts";

const counts = v.record(v.string(), v.number());
const COUNTS = {
  verdicts: counts,
  themes: v.optional(counts, {}),
  mixed: v.optional(counts, {}),
  known: v.optional(counts, {}),
  warnings: v.optional(counts, {}),
  faults: counts,
  pairs: counts,
  states: counts,
  sometimes: counts,
  operations: v.optional(counts, {}),
  rules: v.optional(counts, {}),
  undecided: counts,
  reasons: v.optional(counts, {}),
  refused: counts,
};
const lead = v.object({
  id: v.string(),
  title: v.optional(v.string()),
  kind: v.picklist(LEAD_KINDS),
  text: v.string(),
  state: v.picklist(LEAD_STATES),
  why: v.string(),
  trials: v.number(),
  file: v.string(),
  command: v.string(),
  folder: v.nullable(v.string()),
});
const texts = v.optional(v.record(v.string(), v.string()), {});
const strings = v.optional(v.array(v.string()), []);
const rate = v.optional(v.object({ failed: v.number(), runs: v.number() }));
/** Older versions stored only the first four fields. */
const failure = v.object({
  expectation: v.string(),
  finding: v.string(),
  summary: v.string(),
  file: v.string(),
  bug: v.optional(v.string()),
  /** The rest of the panic's message. `bug` has only its start. */
  rest: v.optional(v.string()),
  title: v.optional(v.string()),
  harm: v.optional(v.picklist(WORST_FIRST)),
  steps: strings,
  symptoms: strings,
  linked: strings,
  otherFiles: strings,
  otherMessages: strings,
  page: v.nullish(v.string()),
  folder: v.nullish(v.string()),
  command: v.optional(v.string()),
  trial: v.nullish(v.number(), null),
  seconds: v.optional(v.number(), 0),
  runs: v.optional(v.number(), 1),
  isNew: v.optional(v.boolean(), true),
  shrunk: v.nullish(
    v.object({
      end: v.string(),
      rate,
      rateOverSeeds: rate,
      withRealProofs: v.optional(v.string()),
      shownBy: v.nullish(v.object({})),
    }),
  ),
});
const schema = v.object({
  v: v.literal(1),
  name: v.string(),
  verdict: v.picklist(VERDICTS_WORST_FIRST),
  why: v.string(),
  shard: v.object({ index: smallCount, count: smallCount }),
  /** The digest of the whole search, which is equal for all its shards. Older versions stored none. */
  of: v.optional(v.string()),
  /** The scenario file, relative to the working folder; empty for a search without one. Older versions stored none. */
  target: v.optional(v.string()),
  clock: v.optional(v.string()),
  proofs: v.optional(v.string()),
  trials: v.number(),
  falseAlarm: v.number(),
  seed: v.optional(v.string(), "unknown"),
  seconds: v.optional(v.number(), 0),
  failures: v.array(failure),
  leftOut: texts,
  differences: texts,
  untested: texts,
  untried: v.optional(v.object({ themes: v.array(v.string()) })),
  firstError: v.nullish(v.object({ why: v.string(), command: v.optional(v.string()) })),
  history: v.optional(HistorySchema),
  leads: v.optional(v.array(lead), []),
  keptRuns: v.optional(v.array(v.string()), []),
  comparison: v.optional(OutcomeSchema),
  lines: v.optional(v.object({ builds: v.array(v.object({ file: v.string() })), problems: v.array(v.string()) })),
  ...COUNTS,
});
type ShardResult = v.InferOutput<typeof schema> & { readonly path: string };

const isRecord: Proof = (text) => v.is(schema, jsonOrNull(text));

function pathOf(out: string, name: string, shard: Shard): string {
  return join(out, `search-${name}-${shard.index}-of-${shard.count}.json`);
}

/**
 * Removes this shard's earlier result, so that it isn't mistaken for the new one if this search is killed. Returns the
 * names of the runs that the earlier search has already judged, because they stay in the folder.
 */
export function forgetShardResult(out: string, name: string, shard: Shard): readonly string[] {
  const path = pathOf(out, name, shard);
  const weighed = isOwnFile(path, isRecord) ? weighedRuns(path) : [];
  removeOwnFile(path, isRecord);
  return weighed.map((folder) => basename(folder));
}

/**
 * Turns this shard's earlier passing result into an error, because the new search couldn't start. The file stays,
 * because it lists the runs that were kept.
 */
export function outdateShardResult(out: string, target: string, { index, count }: Shard): void {
  for (const name of globSync(`search-*-${index}-of-${count}.json`, { cwd: out })) {
    const path = join(out, name);
    if (!isOwnFile(path, isRecord)) continue;
    const stored = readRunFile(path) as v.InferInput<typeof schema>;
    if (stored.verdict !== "passed" || (stored.target ?? target) !== target) continue;
    const trouble = { verdict: "error", why: "its last search couldn't start" };
    const comparison = stored.comparison && { ...stored.comparison, trouble };
    writeFileAtomicallySync(path, `${JSON.stringify({ ...stored, ...trouble, comparison })}\n`);
  }
}

/**
 * Stores the result of one shard.
 * @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE
 */
export function writeShardResult(
  out: string,
  result: ExploreResult & {
    readonly of: string;
    readonly target: string;
    readonly keptRuns: readonly string[];
    readonly history: History;
  },
  hide: Hide,
): void {
  const text = withoutUrlPasswords(JSON.stringify(hide(result)));
  writeFileAtomicallySync(replaceable(pathOf(out, result.name, result.shard), isRecord), `${text}\n`);
}

/**
 * Joins these stored results into one for each scenario.
 * @param folder gets the lcov file of all shards
 * @throws CodedError NR-CLI-VALUE, NR-EVIDENCE-ALTERED
 */
export function joinSearches(paths: readonly string[], folder: string) {
  const all = paths.map(readShardResult).sort((a, b) => a.shard.index - b.shard.index);
  const searches = [...Map.groupBy(all, ({ name }) => name)];
  return searches.map(([name, shards], i) => {
    const totals = joined(name, shards);
    const { verdict, why, comparison } = totals;
    return {
      name,
      verdict,
      why,
      totals,
      heading: headingOf(name, shards),
      // Line coverage is summed over all scenarios, so it is shown only once, with the last scenario.
      lines: i === searches.length - 1 ? linesRows(joinLines(all, folder)) : [],
      failures: comparison ? entriesOf(comparison).new.map((entry) => entry.name) : failureLines(shards, totals.leads),
      page: comparison && comparisonPage(comparison, totals),
    };
  });
}

/** Lists the findings and the unresolved anomalies for a build server. */
function failureLines(shards: readonly ShardResult[], leads: readonly LeadResult[]): string[] {
  const findings = shards.flatMap(({ shard, failures }) =>
    failures.map((one) => `shard ${shard.index}: ${one.title ?? one.bug ?? checkOf(one)}: ${one.file}`),
  );
  const open = leads.filter(({ state }) => state === "open").map(({ id, file }) => `open lead ${id}: ${file}`);
  return [...findings, ...open];
}

/** A whole search, as its page shows it. */
export type JoinedSearch = ReturnType<typeof joined>;

function joined(name: string, shards: readonly ShardResult[]) {
  const absence = absenceAmong(shards);
  const [first, ...others] = shards.flatMap(({ comparison }) => comparison ?? []);
  const outcome = first && joinOutcomes([first, ...others]);
  const totals = totalsOf(shards);
  const doubts = [
    ...new Set([...(outcome?.doubts ?? []), ...unreachedStates(Object.entries(totals.sometimes)).map(unmetText)]),
  ];
  const comparison = outcome && { ...outcome, doubts, trouble: absence ?? outcome.trouble };
  const { verdict, why } = comparison ? comparedVerdict(comparison) : unlessAbsent(verdictOf(shards, totals), absence);
  return { ...totals, name, verdict, why, comparison, absence, shards: counted(shards.length, "shard") };
}

/**
 * Combines a verdict with the error about missing shards. `failed` stays, because the missing shards couldn't change
 * it.
 */
function unlessAbsent(own: ReturnType<typeof verdictOf>, absence: ReturnType<typeof absenceAmong>) {
  if (!absence) return own;
  return own.verdict === "failed" ? { ...own, why: `${own.why}; ${absence.why}` } : absence;
}

/** Presents one result as a whole search, even if it is a shard. @param out the folder that has its runs */
export function asJoined(result: Pick<ExploreResult, "name" | "shard">, out: string): JoinedSearch {
  const one = { ...v.parse(schema, result), path: pathOf(out, result.name, result.shard) };
  const { name, verdict, why, comparison, shard } = one;
  const shards = shard.count > 1 ? `shard ${shard.index} of ${shard.count}` : "";
  return { ...totalsOf([one]), name, verdict, why, comparison, absence: null, shards };
}

/**
 * Returns the folders of the runs whose own verdicts must be ignored, because their search's verdict already accounts
 * for them. Such a run may show a bug that both builds have, or only an anomaly. The runs of a failed search without
 * `--against` still count.
 * @throws CodedError NR-CLI-VALUE, NR-EVIDENCE-ALTERED
 */
export function weighedRuns(path: string): readonly string[] {
  const { comparison, verdict, keptRuns } = readShardResult(path);
  return comparison || verdict !== "failed" ? keptRuns.map((run) => join(dirname(path), "runs", run)) : [];
}

function headingOf(name: string, shards: readonly ShardResult[]): string {
  const fast = shards.filter(({ clock }) => clock).length;
  const dev = shards.filter(({ proofs }) => proofs).length;
  return `Explored ${printable(name)} in ${counted(shards.length, "shard")}${fast > 0 ? `, ${fast} on the fast clock` : ""}${dev > 0 ? `, ${dev} with dev proofs` : ""}`;
}

/** Returns an error verdict if a shard left no result; otherwise null. */
function absenceAmong(shards: readonly ShardResult[]) {
  const absent = absentShards(shards.map(({ path, shard, name, of = name }) => ({ path, ...shard, of })));
  return absent.length > 0 ? ({ verdict: "error", why: `${names(absent)} left no result` } as const) : null;
}

function readShardResult(path: string): ShardResult {
  const result = v.safeParse(schema, readRunFile(path));
  if (result.success) return { ...result.output, path };
  throw valueError(`${path} is not the result of a search`, "Copy the shard's folder again, or run the shard again.");
}

function totalsOf(shards: readonly ShardResult[]) {
  const keys = Object.keys(COUNTS) as (keyof typeof COUNTS)[];
  const sums = keys.map((key) => [key, sumOfCounts(shards.map((shard) => shard[key]))]);
  const merged = (key: "leftOut" | "differences" | "untested") =>
    Object.fromEntries(shards.flatMap((shard) => Object.entries(shard[key])));
  const histories = shards.flatMap(({ history }) => history ?? []);
  return {
    folders: shards.map(({ path }) => dirname(path)),
    seeds: [...new Set(shards.map(({ seed }) => seed))],
    seconds: largest(shards.map(({ seconds }) => seconds)),
    clock: shards.find(({ clock }) => clock)?.clock,
    proofs: shards.find(({ proofs }) => proofs)?.proofs,
    failures: shards.flatMap(({ failures }) => failures),
    firstError: shards.find(({ firstError }) => firstError)?.firstError,
    // Omit the charts unless all shards have a history, because partial charts would look like those of the whole
    // search.
    history: histories.length === shards.length ? joinHistories(histories) : undefined,
    leftOut: merged("leftOut"),
    differences: merged("differences"),
    untested: merged("untested"),
    trials: sumBy(shards, ({ trials }) => trials),
    falseAlarm: sumBy(shards, ({ falseAlarm }) => falseAlarm),
    ...(Object.fromEntries(sums) as Pick<ShardResult, keyof typeof COUNTS>),
    leads: joinedLeads(shards.flatMap(({ leads }) => leads)),
  };
}

/** Merges the anomalies of shards. An anomaly stays unresolved if it is unresolved in any shard. */
function joinedLeads(all: readonly LeadResult[]): readonly LeadResult[] {
  const openFirst = all.toSorted((a, b) => LEAD_STATES.indexOf(a.state) - LEAD_STATES.indexOf(b.state));
  return [...Map.groupBy(openFirst, ({ id }) => id).values()].map((same) =>
    same.reduce((first, { trials }) => ({ ...first, trials: first.trials + trials })),
  );
}

function verdictOf(
  shards: readonly ShardResult[],
  { sometimes, trials, leads, failures, themes }: ReturnType<typeof totalsOf>,
): { verdict: Verdict; why: string } {
  const verdict = worstVerdict(shards.map((one) => one.verdict));
  const alike = shards.filter((one) => one.verdict === verdict);
  if (verdict === "failed" && alike.length > 1) {
    const { size } = new Set(failures.map((one) => one.bug ?? checkOf(one)));
    return { verdict, why: `${counted(size, "finding")} in ${alike.length} shards${openLeadsText(leads)}` };
  }
  const worst = must(alike[0], "the worst shard");
  if (verdict !== "passed") return { verdict, why: `shard ${worst.shard.index}/${worst.shard.count}: ${worst.why}` };
  const missed = [...new Set(shards.flatMap(({ untried }) => untried?.themes ?? []))].filter((name) => !themes[name]);
  const untried = untriedText({ themes: missed });
  const none = `no failure in ${counted(trials, "trial")}${missed.length > 0 ? `; ${untried}` : ""}`;
  const found = applyRequest({ verdict, why: none }, [
    ...unreachedStates(Object.entries(sometimes)),
    ...(lacksShortThemes(missed) ? [{ why: untried }] : []),
  ]);
  return { ...found, why: found.why + openLeadsText(leads) };
}
