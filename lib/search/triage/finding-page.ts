/** Writes a finding as Markdown that can be pasted into an issue tracker. */
import { shortIds } from "../../expectations/diagnosis/words.ts";
import { counted, few, seconds } from "../../model/evidence/text.ts";
import type { Need } from "../shrink/experiments.ts";
import type { Rate } from "../trial.ts";
import type { Failure, Trace } from "./failure.ts";
import { HARMS, type Harm, isPrivate, mayBecomeAttack } from "./harm.ts";
import { bugOf, checkOf, type Role, roleOf } from "./identity.ts";
import type { Quote } from "./log-clues.ts";
import { block, code, link, prose, sealed } from "./markdown.ts";

/** The outcome of a finding's repeat in real time. */
export const IN_REAL_TIME = {
  shown: "it also fails in real time",
  "not shown": "one run in real time didn't show it, so the clock may be its cause",
  missed: "one run in real time didn't show it, but neither does every fast one",
  "slow prover": "one run in real time didn't show it, but its real proofs were too slow for this scenario",
  undecided: "one run in real time couldn't be judged",
  "no time": "the budget had no time for a run in real time",
} as const;
export type RealTimeOutcome = keyof typeof IN_REAL_TIME;

/** The texts for the outcome of the rerun in real time, if that rerun also used real proofs. */
export const WITH_REAL_PROOFS: Readonly<Record<RealTimeOutcome, string>> = {
  shown: "it also fails with the unchanged executable",
  "not shown": "one run of the unchanged executable didn't show it, so dev proofs may be its cause",
  missed: "one run of the unchanged executable didn't show it, but neither does every run with dev proofs",
  "slow prover": "one run of the unchanged executable didn't show it, but this machine proves too slowly for that test",
  undecided: "one run of the unchanged executable couldn't be judged",
  "no time": "the budget had no time for a run of the unchanged executable",
};

interface Repeat {
  readonly outcome: RealTimeOutcome | undefined;
  readonly command: string;
}

/** The evidence that a comparison of two builds has about a finding. */
export interface Compared {
  /** Says how often each build has shown the bug. */
  readonly rate: string;
  /** The bug's other symptoms, each as a line of Markdown. */
  readonly symptoms: readonly { readonly line: string; readonly isPrivate?: boolean | undefined }[];
}

export interface FindingFacts {
  readonly title: string;
  readonly harm: Harm;
  readonly failure: Failure;
  /** The run's further failures with the same cause, and the names of those that only other runs had. */
  readonly symptoms: readonly Failure[];
  readonly elsewhere?: readonly string[];
  /** The failures that have this bug's name, but another message. */
  readonly namesakes?: readonly Failure[];
  /** The other findings that the run shows. Each path is relative to the page. */
  readonly linked: readonly { readonly title: string; readonly path: string }[];
  /** The scenarios of the findings that were merged into this one, by bug name. */
  readonly joined?: Readonly<Record<string, string>>;
  readonly steps: readonly string[];
  /** What the failed check demands. */
  readonly expected: readonly string[];
  /** Null until the scenario is shrunk. */
  readonly shrunk: {
    /** False if the scenario may still have needless parts. */
    readonly isSmallest: boolean;
    readonly own: Rate;
    readonly overSeeds: Rate;
    readonly needs: readonly Need[];
  } | null;
  readonly compared?: Compared | undefined;
  /** The rerun in real time. Set if the search used the fast clock. Its outcome is known only after shrinking. */
  readonly inRealTime?: Repeat;
  /** Set if the scenario ran with dev proofs. */
  readonly withRealProofs?: Repeat | "impossible";
  /** The nodes' kind, program and version. */
  readonly build: string;
  readonly source: string;
  readonly file: string;
  readonly command: string;
  /** The shell commands that reproduce the bug with HTTP requests. Empty if requests alone aren't enough. */
  readonly requests: readonly string[];
  readonly folder: string | null;
  /** The folders of the trials that showed the bug too. */
  readonly otherRuns: readonly string[];
  /** The folder of the snapshot from which the scenario starts. */
  readonly snapshot?: string | undefined;
}

export function findingPage(facts: FindingFacts): string {
  const { title, failure, steps, expected, shrunk, build } = facts;
  const { trace } = failure;
  return sealed([
    `# ${prose(title)}`,
    ...warning(facts),
    steps.map((step, i) => `${i + 1}. ${prose(step)}`).join("\n"),
    ...(expected.length > 0 ? [`**Expected:** ${prose(expected.join("; "))}.`] : []),
    "**Actual:**",
    block(shortIds(actual(failure).join("\n"))),
    [
      ...rateLines(facts),
      ...clockLines(facts),
      ...proofLines(facts),
      ...needLines(shrunk),
      `- Check that failed: ${code(checkOf(failure))}`,
      `- Build: ${code(build)}`,
    ].join("\n"),
    ...(trace ? [...backtrace(trace), ...timeline(trace, roleOf(failure)), ...logs(trace, roleOf(failure))] : []),
    ...otherMessages(facts),
    ...symptoms(facts),
    ...comparedSymptoms(facts),
    ...linkedFindings(facts),
    ...repeating(facts),
    ...runs(facts),
  ]);
}

const MAX_DETAILS = 3;

function actual({ summary, trace }: Failure): string[] {
  const { symptom = summary, details = [], backtrace: frames } = trace ?? {};
  // Omit the details for a panic, because they only repeat its message.
  const more = frames ? [] : [summary, ...details].filter((text) => !text.startsWith(symptom));
  return [symptom, ...more.slice(0, MAX_DETAILS)];
}

function warning({ harm, shrunk }: FindingFacts): string[] {
  if (isPrivate(harm)) {
    const send = "Send this page to the node's team, and not to a public tracker.";
    return [`> **This belongs in a private report:** the evidence shows that ${HARMS[harm]}. ${send}`];
  }
  const needsFault = shrunk?.needs.some(({ type }) => type === "fault");
  const isOpen = mayBecomeAttack(harm) && !shrunk?.isSmallest && !needsFault;
  return isOpen
    ? [
        "> It isn't known yet whether an attacker could cause this with traffic alone. Shrink the scenario before you publish this page.",
      ]
    : [];
}

function rateLines({ shrunk, compared }: FindingFacts): string[] {
  const own = shrunk && shrunk.own.runs > 0 ? [`- Rate: ${rateText(shrunk)}`] : [];
  const all = [...own, ...(compared ? [`- Rate in the comparison: ${prose(compared.rate)}`] : [])];
  return all.length > 0 ? all : ["- Rate: not measured yet"];
}

function rateText({ own, overSeeds }: NonNullable<FindingFacts["shrunk"]>): string {
  if (own.failed === 0) return `it showed in the run on this page, but in 0 of ${counted(own.runs, "further run")}`;
  const text = ({ failed, runs }: Rate) => `${failed} of ${counted(runs, "run")}`;
  return `fails in ${text(own)} with its seed${overSeeds.runs === 0 ? "" : `, and in ${text(overSeeds)} with other seeds`}`;
}

function clockLines({ inRealTime, withRealProofs }: FindingFacts): string[] {
  if (!inRealTime) return [];
  const { outcome, command } = inRealTime;
  const text = outcome ? IN_REAL_TIME[outcome] : "it hasn't run in real time yet";
  // The command is omitted if the line about proofs, which follows, already has it.
  const advice = outcome === "shown" || typeof withRealProofs === "object" ? "" : `. To try that: ${code(command)}`;
  return [`- Clock: fast; ${text}${advice}`];
}

function proofLines({ withRealProofs }: FindingFacts): string[] {
  if (!withRealProofs) return [];
  if (withRealProofs === "impossible")
    return ["- Proofs: dev; it hasn't run with real proofs, because it starts from a test copy or from its snapshot"];
  const { outcome, command } = withRealProofs;
  const text = outcome ? WITH_REAL_PROOFS[outcome] : "it hasn't run with the unchanged executable yet";
  return [`- Proofs: dev; ${text}${outcome === "shown" ? "" : `. To try that: ${code(command)}`}`];
}

function needLines(shrunk: FindingFacts["shrunk"]): string[] {
  const needs = (shrunk?.needs ?? []).map(({ text, runs }) => `0 of ${counted(runs, "run")} ${prose(text)}`);
  return [
    ...(needs.length > 0 ? [`- Necessary: it fails in ${needs.join(", in ")}`] : []),
    ...(shrunk?.isSmallest
      ? []
      : [`- Some steps may be needless, because shrinking ${shrunk ? "didn't try every change" : "hasn't begun"}`]),
  ];
}

function backtrace({ backtrace: frames }: Trace): string[] {
  if (!frames) return [];
  const none = "The log has no stack frame of the node's own code. Use a build with debug symbols to get them.";
  return ["## Backtrace", frames.length > 0 ? block(frames.join("\n")) : none];
}

function timed(t: number, text: string): string {
  return `${`${(Math.max(0, t) / 1_000).toFixed(1)}s`.padStart(7)}  ${text}`;
}

function timeline({ story, atMs, node, began, driveAtMs }: Trace, role: Role): string[] {
  if (!story || story.timeline.length === 0) return [];
  const place = node ? ` at ${node}` : "";
  const text = role === "symptom" ? `>> the trouble${place} begins here or soon after` : `>> the trouble shows${place}`;
  const moments = [...story.timeline, ...(atMs === undefined ? [] : [{ t: atMs, text }])].sort((a, b) => a.t - b.t);
  const { revived } = story;
  const ofSteps = driveAtMs === undefined ? "" : ` The steps' times count from ${seconds(driveAtMs)}.`;
  return [
    "## What happened",
    `Times count from the start of the run${began ? `, at ${code(began)}` : ""}.${ofSteps}`,
    block(shortIds(moments.map(({ t, text }) => timed(t, text)).join("\n"))),
    ...(revived ? [`A known panic caused that restart of ${code(revived.node)}.`] : []),
  ];
}

function logs({ node, knownFaults = [], clues, logLines = [], atMs }: Trace, role: Role): string[] {
  const name = code(node ?? "");
  const quoted = (quotes: readonly Quote[] = [], isNamed = false) =>
    quotes.map(({ t, text, nodes, count }) => {
      const notes = [...(count > 1 ? [`${count} times`] : []), ...(isNamed ? [few(nodes)] : [])];
      return timed(t, notes.length > 0 ? `${text}  [${notes.join(", ")}]` : text);
    });
  const when = role === "crash" || atMs === undefined ? "" : ` before ${seconds(Math.max(0, atMs))}`;
  const lists = [
    [`Where ${name} differs from its peers, with the first line of each kind:`, quoted(clues?.own)],
    [`Lines that its peers log, but that ${name} hasn't logged since its last start:`, quoted(clues?.missing, true)],
    ["Lines whose numbers after the node's restart differ from those at a first start:", quoted(clues?.changed)],
    [`${clues?.own.length ? "Other unusual" : "Unusual"} warnings and errors:`, quoted(clues?.others, true)],
    [`The last lines of ${name}${when}:`, logLines],
  ] as const;
  const parts = lists.flatMap(([words, lines]) => (lines.length > 0 ? [words, block(lines.join("\n"))] : []));
  const isPlain = clues && clues.own.length + clues.missing.length + clues.others.length === 0 && role !== "crash";
  const known = [
    "The run also met these known bugs. They may explain some of those lines, which the check then doesn't count:",
    block(knownFaults.join("\n")),
  ];
  if (knownFaults.length > 0 && parts.length > 0) parts.push(...known);
  return [
    "## Logs",
    ...(isPlain || parts.length === 0 ? ["Healthy nodes log the same kinds of line, including any errors."] : []),
    ...parts,
  ];
}

function otherMessages({ namesakes = [] }: FindingFacts): string[] {
  if (namesakes.length === 0) return [];
  return [
    "## Other messages",
    "The same check or source line has also failed with these messages. Each may be another bug, so a mark of this finding doesn't cover them.",
    ...namesakes.map((one) => block(shortIds(actual(one).join("\n")))),
  ];
}

function symptoms(facts: FindingFacts): string[] {
  const all = facts.symptoms.filter((failure) => bugOf(failure) !== bugOf(facts.failure));
  const lines = all.map((failure) => `${checkOf(failure)}: ${failure.trace?.symptom ?? failure.summary}`);
  const scenarios = Object.entries(facts.joined ?? {}).flatMap(([bug, source]) => [
    `This scenario shows ${code(bug)}:`,
    block(source, "ts"),
  ]);
  const elsewhere = (facts.elsewhere ?? []).filter((bug) => ![facts.failure, ...all].map(bugOf).includes(bug));
  if (lines.length + scenarios.length + elsewhere.length === 0) return [];
  return [
    "## Other symptoms",
    "These failures came with this bug, or broke the same rule in other circumstances.",
    ...(lines.length > 0 ? [block(shortIds(lines.join("\n")))] : []),
    ...(elsewhere.length > 0 ? [`Only in other runs: ${elsewhere.map(code).join(", ")}.`] : []),
    ...scenarios,
  ];
}

function comparedSymptoms({ compared, harm }: FindingFacts): string[] {
  const lines = (compared?.symptoms ?? []).map((one) =>
    one.isPrivate && !isPrivate(harm)
      ? "- a symptom that may need a private report, which `--verbose` names"
      : `- ${one.line}`,
  );
  return lines.length > 0 ? ["## The comparison's runs have also shown", lines.join("\n")] : [];
}

function linkedFindings({ linked }: FindingFacts): string[] {
  if (linked.length === 0) return [];
  const items = linked.map(({ title, path }) => `- ${link(title, path)}`);
  return ["## Linked findings", "The same run shows these too. They may have the same cause.", items.join("\n")];
}

/** GitHub takes 65,536 characters in an issue. */
const MAX_SOURCE_CHARACTERS = 40_000;

function repeating({ requests, file, snapshot, source, command }: FindingFacts): string[] {
  const fits = source.length <= MAX_SOURCE_CHARACTERS;
  return [
    "## To repeat it",
    fits ? `Save this scenario as ${code(file)}.` : `The scenario is too long for this page, so attach ${code(file)}.`,
    ...(snapshot === undefined ? [] : [`It starts from the snapshot in ${code(snapshot)}, so attach that folder.`]),
    ...(fits ? [block(source, "ts")] : []),
    block(command, "sh"),
    ...(requests.length === 0
      ? []
      : [
          "Or start the network, and send the requests yourself. If a request names a block, use the id of a block in the new chain.",
          block(requests.join("\n"), "sh"),
        ]),
  ];
}

function runs({ folder, otherRuns }: FindingFacts): string[] {
  const lines = [
    ...(folder === null ? [] : [`- ${code(folder)} is the run that this page describes`]),
    ...otherRuns.map((other) => `- ${code(other)} is a trial that showed the bug in another scenario`),
  ];
  return lines.length > 0 ? ["## Runs", lines.join("\n")] : [];
}
