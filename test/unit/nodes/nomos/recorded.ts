import { readFileSync } from "node:fs";
import { join } from "node:path";

/** Reads a file that was recorded from the real node. */
export function recordedText(file: string): string {
  return readFileSync(join(import.meta.dirname, "recorded", file), "utf8");
}

/** Reads recorded JSON. Integers beyond 2^53 become bigints. */
export function recorded(file: string): ReturnType<typeof JSON.parse> {
  const exact = recordedText(file).replace(/([:[,]\s*)(\d{16,})(?=\s*[,\]}])/g, '$1"$2n"');
  return JSON.parse(exact, (_key, value: unknown) =>
    typeof value === "string" && /^\d+n$/.test(value) ? BigInt(value.slice(0, -1)) : value,
  );
}
