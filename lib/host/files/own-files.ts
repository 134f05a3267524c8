/** Files with fixed names share their folder with the user's files, so only their content proves who wrote them. */
import { lstatSync, readFileSync, rmSync } from "node:fs";
import { CodedError } from "../../core/errors.ts";
import { attempt } from "./attempt.ts";

/** A test of a file's content. It returns true only if nomos-run wrote the file. */
export type Proof = (text: string) => boolean;

/** Returns true if anything has this path, even a link that leads nowhere. */
export function isTaken(path: string): boolean {
  return attempt(() => lstatSync(path)) !== null;
}

export function isOwnFile(path: string, proof: Proof): boolean {
  const text = attempt(() => (lstatSync(path).isFile() ? readFileSync(path, "utf8") : null));
  return text !== null && proof(text);
}

/** Removes a file if nomos-run wrote it. A failure is ignored. */
export function removeOwnFile(path: string, proof: Proof): void {
  if (isOwnFile(path, proof)) attempt(() => rmSync(path));
}

/** Returns the path if it is free or holds a file that nomos-run wrote, so that no file of the user is overwritten. */
export function replaceable(path: string, proof: Proof): string {
  if (isTaken(path) && !isOwnFile(path, proof)) throw foreignError(path);
  return path;
}

export function foreignError(path: string): CodedError {
  return new CodedError("NR-HOST-WRITE", `${path} can't be replaced, because it isn't what nomos-run wrote there`, {
    hint: "Move it out of the way, or use another folder.",
  });
}

/** Every HTML page that nomos-run writes begins like this. */
const PAGE_START = /^<!doctype html>\n<html lang="en">\n(<meta .*\n){2,4}<link rel="icon" href="data:,">\n<title>/;
const POLICY = `content="default-src 'none'; style-src 'unsafe-inline';`;
const REPORT_DATA = '<script type="application/json" id="data">';

const isPage: Proof = (text) => PAGE_START.test(text) && text.includes(POLICY);
export const isReportPage: Proof = (text) => isPage(text) && text.includes(REPORT_DATA);
export const isSummaryPage: Proof = (text) => isPage(text) && !text.includes(REPORT_DATA);
