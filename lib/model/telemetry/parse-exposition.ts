import type { MetricSample } from "./exposition.ts";

/** A sample with the name of its metric. */
export interface NamedSample extends MetricSample {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
}

const LINE = /^([a-zA-Z_:][a-zA-Z0-9_:]*)(?:\{(.*)\})?\s+(\S+)(?:\s+-?\d+)?$/;
const LABEL = /\s*([a-zA-Z_][a-zA-Z0-9_]*)="((?:[^"\\]|\\.)*)"\s*(?:,|$)/y;
const VALUES: Readonly<Record<string, number>> = { "+Inf": Number.POSITIVE_INFINITY, "-Inf": Number.NEGATIVE_INFINITY };
const ESCAPES: Readonly<Record<string, string>> = { "\\n": "\n", '\\"': '"', "\\\\": "\\" };

/** Reads the samples of a Prometheus text exposition, version 0.0.4. Ignores comments and malformed lines. */
export function parseExposition(text: string): readonly NamedSample[] {
  return text.split("\n").flatMap((line) => {
    const match = LINE.exec(line.trim());
    const [, name = "", labels = "", value = ""] = match ?? [];
    if (!match || line.startsWith("#")) return [];
    return [{ name, labels: parseLabels(labels), value: VALUES[value] ?? Number(value) }];
  });
}

/**
 * Reads a metric's name with optional labels: `http_responses_total{status="500"}`. Returns null when it is malformed.
 */
export function parseSelector(text: string): Pick<NamedSample, "name" | "labels"> | null {
  const [, , labels = ""] = LINE.exec(`${text} 0`) ?? [];
  // A filter that is only read in part would count other series than the user means.
  const unread = labels.replace(new RegExp(LABEL, "gy"), "");
  return unread.trim() === "" ? (parseExposition(`${text} 0`)[0] ?? null) : null;
}

function parseLabels(text: string): Readonly<Record<string, string>> {
  const labels: Record<string, string> = {};
  for (LABEL.lastIndex = 0; LABEL.lastIndex < text.length; ) {
    const match = LABEL.exec(text);
    if (!match) break;
    labels[match[1] ?? ""] = (match[2] ?? "").replace(/\\[n"\\]/g, (escape) => ESCAPES[escape] ?? escape);
  }
  return labels;
}
