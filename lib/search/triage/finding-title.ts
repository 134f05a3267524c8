/** Gives a finding a title that has its trigger and its symptom, and names its files after that title. */

import { names, ownFingerprint } from "../../model/evidence/text.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import type { Failure } from "./failure.ts";
import { bugOf, checkOf, panicOf, troubleOf } from "./identity.ts";
import { PEER_ABSENCE, type Trigger } from "./story.ts";

const MAX_TRIGGERS = 2;
/** A longer title keeps only its last trigger. */
const MAX_CHARACTERS = 120;
const MAX_KINDS_OF_TRAFFIC = 2;

/**
 * Returns a finding's title, which names its symptom and the events that trigger it.
 * @param triggers the events that runs have shown the failure to need
 */
export function titleOf({ trace, summary }: Failure, triggers: readonly Trigger[], document: WrittenDocument): string {
  const symptom = trace?.title ?? ownFingerprint(summary);
  const causes = causesAmong(triggers);
  if (causes.length === 0 && document.workloads.length === 0) return `In a calm network, ${symptom}`;
  // Omit a trigger whose route or flaw the symptom already names.
  const others = causes.filter(({ name, subject = name }) => !symptom.includes(subject));
  if (others.length === 0) return symptom.charAt(0).toUpperCase() + symptom.slice(1);
  const after = (some: readonly Trigger[]) => `After ${names(some.map(({ name }) => name))}, ${symptom}`;
  return after(after(others).length > MAX_CHARACTERS ? others.slice(-1) : others);
}

function causesAmong(triggers: readonly Trigger[]): readonly Trigger[] {
  const { node = [], peer = [], traffic = [] } = Object.groupBy(triggers, ({ of }) => of);
  const sent = traffic.length <= MAX_KINDS_OF_TRAFFIC ? traffic : [];
  // Don't name another node's absence if its return follows, because both belong to one fault.
  const ofPeers = peer.filter(({ name }, i) => name !== PEER_ABSENCE || i === peer.length - 1);
  return [...sent, ...(node.length > 0 ? node : ofPeers)].slice(-MAX_TRIGGERS);
}

/**
 * Returns a readable name for a failure's bug. The stored name for a lagging or forked node doesn't say what it did.
 */
export function inWords(failure: Failure): string {
  const { isAstray, warning } = troubleOf(failure) ?? {};
  const title = failure.trace?.title;
  if (!isAstray || title === undefined) return bugOf(failure);
  return warning === undefined ? title : `${title} after "${warning}"`;
}

const MAX_FILE_WORDS = 6;
const FILLERS = new Set(
  "a an the node nodes its it their that which is are has have of to in on at by for with and although about".split(
    " ",
  ),
);

/** Returns the first significant words of a text, for a file name. */
export function fewWords(text: string, most = MAX_FILE_WORDS): string[] {
  const words =
    text
      .replace(/'s\b|'|\bN\b/g, "")
      .toLowerCase()
      .match(/[a-z\d_]+/g) ?? [];
  return words.filter((word) => !FILLERS.has(word)).slice(0, most);
}

/** Returns the candidate file names for a finding. Later ones add details that distinguish it from similar findings. */
export function fileNamesFor(failure: Failure): readonly [string, ...string[]] {
  const { title, story } = failure.trace ?? {};
  const panic = panicOf(failure);
  // Use only the panic's file or module name, because the whole path would leave no room for its message.
  const parts = panic?.location?.replace(/\.\w+(:\d+)*$/, "").split("/") ?? [];
  const source = parts.findLast((part) => !["src", "lib", "mod", "main"].includes(part)) ?? "";
  const text = panic ? `panic ${source} ${panic.start}` : title;
  const name = fewWords(text ?? "", MAX_FILE_WORDS).join(" ");
  if (text === undefined || name === "") return [checkOf(failure)];
  const trigger = story?.triggers.findLast(({ of, isCommon }) => of === "node" && !isCommon);
  const circumstances = [trigger?.name, troubleOf(failure)?.warning].filter((words) => words !== undefined);
  return [
    name,
    fewWords(text, 2 * MAX_FILE_WORDS).join(" "),
    ...circumstances.map((words) => [name, "after", ...fewWords(words, MAX_FILE_WORDS / 2)].join(" ")),
    ...(panic?.location === undefined ? [] : [`${name} ${panic.location}`]),
  ];
}
