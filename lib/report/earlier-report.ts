/** Recognises the reports of earlier commands, which a new command may replace. */

import { closeSync, existsSync, fstatSync, openSync, readSync, realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { attempt } from "../host/files/attempt.ts";
import type { ReporterName } from "./create.ts";

/** A report may be huge, and its two ends are enough. */
const END_BYTES = 4_096;

const isLog = (head: string, tail: string) =>
  /^\[ *\d+\.\d{3}s\] .*\brun \S+, seed /.test(head) || /\n {2}next {4}nomos-run .*\n$/.test(tail);

const PROOFS: Readonly<Record<ReporterName, (head: string, tail: string) => boolean>> = {
  junit: (head) => /^<\?xml [^\n]*\n<testsuites name="nomos-run" /.test(head),
  json: (head) => /^\{"v":1,"seq":0,"t":[\d.]+,"type":"run\.started",/.test(head),
  github: (head) => /^::(error|warning|notice) (file=[^,\n]*,line=\d+,)?title=[^\n]*::/.test(head),
  list: (head, tail) => /^ {2}[a-z ]{7,19} {2}.+ {2}\d[\d.hm]*s\b/.test(head) || /\n\ntested: .* on \w+\n/.test(tail),
  plain: isLog,
  tty: isLog,
};

/** Returns true if this reporter wrote the file. An empty file counts too: `github` writes nothing for a pass. */
export function isEarlierReport(path: string, name: ReporterName): boolean {
  const isOwn = attempt(() => {
    // The events of a run folder look like a report, but they are its evidence.
    if (existsSync(join(dirname(realpathSync(path)), "plan.lock.json"))) return false;
    const file = openSync(path, "r");
    try {
      const { size } = fstatSync(file);
      const read = (from: number) => {
        const bytes = Buffer.alloc(END_BYTES);
        return bytes.toString("utf8", 0, readSync(file, bytes, 0, END_BYTES, from));
      };
      return size === 0 || PROOFS[name](read(0), read(Math.max(0, size - END_BYTES)));
    } finally {
      closeSync(file);
    }
  });
  return isOwn === true;
}
