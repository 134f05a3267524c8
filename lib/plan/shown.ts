/** Characters that are invisible in a terminal or change the text direction. */
const UNSEEN = /[\u007f-\u009f\u00ad\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff]/g;

/** Formats a value for a message, in at most 60 characters. */
export function shown(value: unknown): string {
  if (typeof value === "function") return "a function";
  if (typeof value === "bigint") return `${value}n`;
  if (typeof value === "number" || typeof value === "symbol" || value === undefined) return String(value);
  if (typeof value === "object" && value !== null) return kindOfObject(value);
  const text = JSON.stringify(value).replace(
    UNSEEN,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
  return text.length <= 60 ? text : `${text.slice(0, 56)}..."`;
}

/** Returns a string unchanged, and describes any other value. Unlike `String`, it never throws. */
export function asText(value: unknown): string {
  return typeof value === "string" ? value : shown(value);
}

function kindOfObject(value: object): string {
  if (Array.isArray(value)) return "an array";
  const name = value.constructor?.name;
  return name === undefined || name === "Object" ? "an object" : `a ${name}`;
}

/** Formats a number for display. Integers are shown in full, and other numbers with three significant digits. */
export function metric(value: number): string {
  if (Number.isInteger(value)) return String(value);
  return String(Number(value.toPrecision(3)));
}

/** Formats a probability for display: `99.3 %`, `1e-6` if it is very low, or `> 99.9 %` if it is nearly certain. */
export function chance(probability: number): string {
  if (probability === 0) return "0";
  if (probability < 0.001) return probability.toExponential(1).replace(".0e", "e");
  if (probability > 0.999 && probability < 1) return "> 99.9 %";
  return `${Number((probability * 100).toPrecision(3))} %`;
}

/**
 * Breaks text between words, so only a single long word can exceed `columns`. No line begins with `::`, which GitHub
 * Actions would take for a command.
 */
export function wrapped(text: string, columns: number): string[] {
  const lines: string[] = [];
  let line = "";
  for (const word of text.split(" ")) {
    if (line !== "" && line.length + 1 + word.length > columns && !word.startsWith("::")) {
      lines.push(line);
      line = word;
    } else line = line === "" ? word : `${line} ${word}`;
  }
  return [...lines, line];
}
