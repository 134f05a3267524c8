import { addToGroup, complaintIn, type LineGroup, linesIn } from "../../model/evidence/log-groups.ts";
import type { Span } from "../../model/evidence/span.ts";
import { shortIds } from "./words.ts";

/** A line of a node's log. `t` is on the run's clock. */
export interface Logged {
  readonly node: string;
  readonly t: number;
  readonly text: string;
}

/** A node whose trouble the logged warnings may explain. */
export interface Suspect {
  readonly node: string;
  /** Other words by which logs name it, such as its address. */
  readonly aliases: readonly string[];
  /** Only lines logged in this period count; null if all lines count. */
  readonly during: Span | null;
  /** When its trouble began. Absent if that is unknown. */
  readonly since?: number;
}

/** A warning about a node: the most frequent one, or the first unusual one near the start of its trouble. */
export interface Warning {
  /** The node that it concerns. */
  readonly about: string;
  /** The message, without the numbers and ids that differ between its lines. */
  readonly text: string;
  readonly count: number;
  /** The nodes that logged it. */
  readonly by: readonly string[];
  /** Set for the first unusual warning: when it was first logged. */
  readonly firstAt?: number;
}

const MAX_LENGTH = 200;
/** A node's own warning counts as unusual only if the node logs it this many times as often as the others do. */
const UNUSUAL = 3;
/** A warning is near the start of the trouble if it first appears at most this long before or after it. */
const NEAR_MS = 20_000;

/**
 * Finds each suspect's most frequent warning or error. Candidates are other nodes' lines that name the suspect, and its
 * own unusual lines. The most frequent one is often a consequence, so the suspect's first unusual line precedes it.
 * @param nodes the number of nodes
 */
export function commonestWarnings(
  lines: Iterable<Logged>,
  suspects: readonly Suspect[],
  nodes: number,
): readonly Warning[] {
  const all = suspects.map((suspect) => ({
    ...suspect,
    named: new Map<string, LineGroup>(),
    own: new Map<string, LineGroup>(),
    others: new Map<string, LineGroup>(),
  }));
  for (const { node, t, text } of lines) {
    const line = complaintIn(text);
    if (!line) continue;
    for (const { node: name, aliases, during, named, own, others } of all) {
      if (during && (t < during.from || t > during.to)) continue;
      const isNamed = () => [name, ...aliases].some((word) => mentions(line.message, word));
      addToGroup(node === name ? own : isNamed() ? named : others, line, { node, t });
    }
  }
  return all.flatMap(({ node, since, named, own, others }) => {
    const usual = (key: string) => linesIn(others.get(key)) / Math.max(1, nodes - 1);
    const unusual = [...own].filter(([key, kind]) => linesIn(kind) > UNUSUAL * usual(key));
    // If warnings are equally frequent, prefer the later one. The earlier one is more likely about the node's start.
    const [first] = [...unusual, ...named]
      .map(([, kind]) => kind)
      .toReversed()
      .sort((a, b) => linesIn(b) - linesIn(a));
    const [earliest] = unusual
      .map(([, kind]) => kind)
      .filter(({ firstAt }) => since !== undefined && Math.abs(firstAt - since) <= NEAR_MS)
      .sort((a, b) => a.firstAt - b.firstAt);
    const warning = (kind: LineGroup) => ({
      about: node,
      text: quoted(kind),
      count: linesIn(kind),
      by: [...kind.counts.keys()],
    });
    return [
      ...(earliest ? [{ ...warning(earliest), firstAt: earliest.firstAt }] : []),
      ...(first && first !== earliest ? [warning(first)] : []),
    ];
  });
}

/** Returns true if the text has this word, and not only a longer one: `validator-10` doesn't name `validator-1`. */
function mentions(text: string, word: string): boolean {
  for (let at = text.indexOf(word); at >= 0; at = text.indexOf(word, at + 1)) {
    if (!/\w/.test((text[at - 1] ?? "") + (text[at + word.length] ?? ""))) return true;
  }
  return false;
}

function quoted({ pieces }: LineGroup): string {
  const text = shortIds(pieces.join(""))
    .replaceAll(/ {2,}/g, " ")
    .replaceAll(/ (?=[:,] )/g, "")
    .trim();
  return text.length > MAX_LENGTH ? `${text.slice(0, MAX_LENGTH)}...` : text;
}
