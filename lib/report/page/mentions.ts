/** A part of a text. A mention is an id or a name that has a history to link to. */
export interface TextPart {
  readonly text: string;
  readonly isMention: boolean;
}

/** Returns a function that finds ids, and these names of nodes, services and faults, in a text. */
export function mentionFinder(names: readonly string[]): (text: string) => readonly TextPart[] {
  // The longest comes first, because one name can begin with another.
  const literals = names.toSorted((a, b) => b.length - a.length).map((name) => name.replace(/[^\w ]/g, "\\$&"));
  const named = literals.length > 0 ? `|(?<![\\w-])(?:${literals.join("|")})(?![\\w-])` : "";
  const mention = new RegExp(`((?<![\\w-])(?:[\\da-f]{64}|[\\da-f]{10})\\b${named})`);
  return (text) => text.split(mention).map((part, i) => ({ text: part, isMention: i % 2 === 1 }));
}
