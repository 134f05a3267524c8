import * as v from "valibot";
import { sumBy } from "../core/statistics/sum.ts";
import type { EventOf } from "../model/events/events.ts";
import { counted, names } from "../model/evidence/text.ts";
import { isCutNote } from "../model/logs/log-limit.ts";
import { plainLine } from "../model/logs/log-text.ts";
import type { RunContext } from "../model/run-context.ts";
import { serviceNames } from "../model/service.ts";
import type { Judgement } from "../model/verdict.ts";
import { listed, resultWith, undecided } from "./judging/judgements.ts";
import { violation } from "./judging/lateness.ts";
import { type Judging, withViolations } from "./judging/violations.ts";
import type { BuiltInExpectation } from "./kind.ts";
import { LOGS_RULES } from "./logs.rules.ts";

const logRule = v.strictObject({
  /** Source and flags of a regular expression. */
  pattern: v.string(),
  flags: v.string(),
  /** True if a line of the log must match, false if none may. */
  must: v.boolean(),
  /** The nodes whose logs are searched; null means all. */
  nodes: v.nullable(v.array(v.string())),
});
type LogRule = v.InferOutput<typeof logRule>;
/** Patterns that nodes' logs must or must not contain. */
const schema = v.strictObject({ rules: v.array(logRule) });
type Options = v.InferOutput<typeof schema>;

/** Maximum number of matching lines to record for each node and rule, and maximum length of each line in characters. */
const FIRST_LINES = 5;
const LINE_LENGTH = 300;

/** Expects that nodes' logs contain some patterns and don't contain others. */
export const logs: BuiltInExpectation<typeof schema> = {
  kind: "logs",
  rule: "logs contain what they must, and nothing forbidden",
  rules: LOGS_RULES,
  options: schema,
  comes: "on-request",
  needsChain: false,
  dependsOnPace: false,
  traits: ["matchesLogs"],

  planning: {
    describe: ({ rules }) =>
      rules.map((rule) => `the log of ${rule.nodes === null ? "every node" : names(rule.nodes)} ${wanted(rule)}`),

    object({ rules }, { topology, services = [] }) {
      const known = [...topology.nodes, ...services].map(({ name }) => name);
      return rules.flatMap(({ nodes }, i) => {
        const unknown = (nodes ?? []).filter((name) => !known.includes(name));
        if (unknown.length === 0) return [];
        const message = `logs of ${names(unknown)} can't be read: the plan has no such ${unknown.length === 1 ? "node" : "nodes"}`;
        return [
          { code: "NR-PLAN-VALUE", path: `options.rules.${i}.nodes`, message, hint: `Available: ${known.join(", ")}.` },
        ];
      });
    },

    whyNotAttached: ({ isOwnRun }) =>
      isOwnRun ? null : "reads the nodes' logs, which needs a network deployed by a run on this machine",
    whyFixed: ([, , option]) =>
      option === "must"
        ? null
        : {
            message: "the logs were searched during the run",
            hint: "You can only change a rule's option `must`: true requires a matching line, false forbids it.",
          },
  },

  observing: {
    readLogs: search,
  },

  judge: withViolations(judge),

  results: {
    figures: () => ["rules", "lines", "matches"],

    kindsOfViolation(_, { plan, events }) {
      const { rules } = v.parse(schema, plan.expectations.find(({ kind }) => kind === "logs")?.options);
      const searched = events.filter((event) => event.type === "log.searched");
      return rules.filter((rule, i) => searched.some((one) => one.rule === i && breaks(rule, one))).map(patternText);
    },
  },
};

function search({ cluster, events, plan }: RunContext, { rules }: Options): void {
  if (!cluster.log) return;
  const services = serviceNames(plan);
  for (const name of [...plan.topology.nodes.map((node) => node.name), ...services]) {
    const own = [...rules.entries()]
      .filter(([, { nodes }]) => nodes?.includes(name) ?? !services.includes(name))
      .map(([index, { pattern, flags }]) => {
        const first: { line: number; text: string }[] = [];
        return { index, pattern: new RegExp(pattern, flags), matches: 0, first };
      });
    let lines = 0;
    let cut = false;
    for (const written of own.length === 0 ? [] : cluster.log(name)) {
      const text = plainLine(written);
      if (lines++ === 0) cut = isCutNote(text);
      // Let `^` match after a CR too, because a CR returns to the start of the line, as in a progress bar.
      const parts = text.includes("\r") ? [text, ...text.split("\r").filter((each) => each !== "")] : [text];
      for (const one of own) {
        const part = parts.findLast((each) => one.pattern.test(each));
        if (part === undefined) continue;
        one.matches++;
        if (one.first.length < FIRST_LINES) one.first.push({ line: lines, text: part.slice(0, LINE_LENGTH) });
      }
    }
    for (const { index, matches, first } of own)
      events.emit("log.searched", { node: name, rule: index, lines, matches, first, ...(cut && { cut }) });
  }
}

function judge({ plan, events, fails }: Judging, { rules }: Options): Judgement {
  const found = events.filter((event) => event.type === "log.searched");
  const searched = rules.map((rule, index) => {
    const own = new Map(found.filter((one) => one.rule === index).map((one) => [one.node, one]));
    const nodes = rule.nodes ?? plan.topology.nodes.map(({ name }) => name);
    const isBrokenBy = (node: string) => {
      const fields = { pattern: rule.pattern, matches: own.get(node)?.matches ?? 0 };
      return (
        breaks(rule, own.get(node)) && fails(violation("log-rule-broken", brokenText(rule, [node]), { node }, fields))
      );
    };
    return { rule, nodes, own, broken: nodes.filter(isBrokenBy) };
  });
  if (found.length === 0) return undecided("no log was searched: the run ended first, or the backend provides no logs");
  const broken = searched.filter((one) => one.broken.length > 0);
  const unread = searched.flatMap(({ nodes, own }) => nodes.filter((node) => (own.get(node)?.lines ?? 0) === 0));
  const matches = sumBy(found, (one) => one.matches);
  const limits = Object.fromEntries(
    rules.map((rule) => [`${rule.must ? "must" : "mustNot"} ${patternText(rule)}`, rule.must ? 1 : 0]),
  );
  const figures = { rules: rules.length, lines: sumBy(found, (one) => one.lines), matches };
  const result = resultWith({ figures, limits, findings: [] });
  if (broken.length > 0) {
    const facts = broken.map(({ rule, broken: nodes }) => brokenText(rule, nodes));
    const findings = broken.flatMap(({ rule, own, broken: nodes }) =>
      nodes.flatMap((node) => linesOf(rule, node, own.get(node))),
    );
    return { ...result("failed", facts.join("; ")), findings: listed(findings) };
  }
  if (unread.length > 0) return result("inconclusive", `the log of ${names(unread)} is empty or could not be read`);
  const cut = searched.flatMap(({ nodes, own }) => nodes.filter((node) => own.get(node)?.cut));
  if (cut.length > 0) {
    return result("inconclusive", `the oldest lines of the log of ${names(cut)} are gone, so matches may be missing`);
  }
  const summary = `${counted(figures.lines, "log line")} searched by ${counted(rules.length, "rule")}: all satisfied`;
  return result("passed", summary);
}

function breaks(rule: LogRule, found: EventOf<"log.searched"> | undefined): boolean {
  if (!found || found.lines === 0) return false;
  return rule.must ? found.matches === 0 && !found.cut : found.matches > 0;
}

function brokenText(rule: LogRule, nodes: readonly string[]): string {
  return `the log of ${names(nodes)} ${rule.must ? "never matches" : "matches"} ${patternText(rule)}`;
}

function linesOf(rule: LogRule, node: string, found: EventOf<"log.searched"> | undefined): readonly string[] {
  if (rule.must) return [`${node}: no line of ${found?.lines ?? 0} matches ${patternText(rule)}`];
  return (found?.first ?? []).map(({ line, text }) => `${node}, line ${line}: ${text}`);
}

function wanted(rule: LogRule): string {
  return `${rule.must ? "must" : "must not"} match ${patternText(rule)}`;
}

function patternText({ pattern, flags }: LogRule): string {
  return `/${pattern}/${flags}`;
}
