import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { findTool } from "../../../lib/host/programs/find-tool.ts";
import { STAND_IN } from "../logos-node.ts";
import { withKeys } from "./circuit.ts";

export const lacksCompiler =
  (process.platform !== "linux" || !findTool("cc", process.env)) && "it needs Linux and a C compiler";

/**
 * Writes an executable that embeds keys and runs the stand-in node, which itself is a script and so gets no test copy.
 * Each start of a node adds the executable's path to `starts.txt` in the folder.
 * @param script runs in place of the stand-in
 */
export function keyedNode(folder: string, script = STAND_IN): string {
  const path = join(folder, "logos-blockchain-node");
  const source = `#include <stdio.h>
#include <string.h>
#include <unistd.h>
int main(int count, char **words) {
  int isStart = 1;
  for (int i = 1; i < count; i++) if (!strcmp(words[i], "--version") || !strcmp(words[i], "--check-config")) isStart = 0;
  FILE *starts = isStart ? fopen(${JSON.stringify(join(folder, "starts.txt"))}, "a") : NULL;
  if (starts) { fprintf(starts, "%s\\n", words[0]); fclose(starts); }
  return execv(${JSON.stringify(script)}, words);
}`;
  execFileSync("cc", ["-xc", "-", "-o", path], { input: source });
  writeFileSync(path, withKeys(readFileSync(path)).file);
  return path;
}
