import { open } from "node:fs/promises";
import process from "node:process";
import { CodedError, systemCode } from "../../core/errors.ts";
import type { ToolAnswer } from "../../host/programs/ask-tool.ts";
import { linuxProgram } from "../../host/programs/elf.ts";
import { interpreterProblem } from "../../host/programs/interpreter.ts";
import { plainLine } from "../../model/logs/log-text.ts";
import type { RenderedFile } from "../../model/node/node-program.ts";
import { ANSWER_MS, type AskProgram } from "./ask-program.ts";

export interface WantedProgram {
  /** The name that the program prints before its version. */
  readonly name: string;
  /** The hint that explains how to set a different path. */
  readonly givePath: string;
}

/** This machine's OS and CPU, spelled as in the file names of releases. */
const OWN_SYSTEM = process.platform === "darwin" ? "macos" : "linux";
const OWN_PROCESSOR = process.arch === "x64" ? "x86_64" : process.arch === "arm64" ? "aarch64" : process.arch;

const NEWER_SYSTEM = "Use a newer system, such as Debian 13 or Ubuntu 24.04, or build the node on this machine.";
const OTHER_CPU = "It needs instructions that this CPU lacks. Build the node on this machine.";
const NO_VARIABLES =
  "The program gets no environment variables. Let a wrapper script set those that it needs, such as HOME or LD_LIBRARY_PATH.";
/** Shells and the dynamic loader exit with this code if a command or a library is missing. */
const NOT_FOUND = 127;

/**
 * Runs a program with `--version`, and returns the commit too if the program prints one.
 * @throws CodedError NR-NODE-PROGRAM with the reason if it doesn't print a version
 */
export async function buildOf(
  path: string,
  ask: AskProgram,
  wanted: WantedProgram,
): Promise<{ readonly version: string; readonly commit: string | undefined }> {
  const answer = await ask(["--version"]);
  // Ignore standard error after a failure, because an error message may also begin with the program's name.
  const lines = linesOf(answer?.stdout, answer?.code === 0 ? answer.stderr : "");
  const line = lines.find((each) => each.startsWith(`${wanted.name} `));
  if (line === undefined) throw await diagnose(path, answer, wanted);
  const commit = /^commit:\s+([\da-f]{7,12})/m.exec(lines.join("\n"))?.[1];
  return { version: line.slice(wanted.name.length + 1).trim(), commit };
}

/**
 * Runs a program's `--check-config` on these files.
 * @param args the arguments that would start a node with these files
 * @returns the program's error message; null if it accepts the files
 * @throws CodedError NR-NODE-PROGRAM if it doesn't answer in time. That says nothing about the files.
 */
export async function refusalOf(
  ask: AskProgram,
  args: readonly string[],
  files: readonly RenderedFile[],
): Promise<string | null> {
  const answer = await ask([...args, "--check-config"], files);
  if (answer?.code === 0) return null;
  if (answer === null) {
    const message = `the node's program didn't check a configuration within ${ANSWER_MS / 1_000} s`;
    throw new CodedError("NR-NODE-PROGRAM", message, {
      hint: "If the machine is busy, try again later. Otherwise check that the program exits when it is run with --check-config.",
    });
  }
  const complaint = complaintOf(answer);
  if (answer.signal) return `it was ended by ${answer.signal}${complaint && ` after: ${complaint}`}`;
  return complaint || `exit code ${answer.code}`;
}

async function diagnose(path: string, answer: ToolAnswer, { name, givePath }: WantedProgram): Promise<CodedError> {
  const refuse = (what: string, hint: string) => new CodedError("NR-NODE-PROGRAM", `${path} ${what}`, { hint });
  if (answer === null) {
    return refuse(
      `didn't print its version within ${ANSWER_MS / 1_000} s`,
      `Try running it yourself: ${path} --version.`,
    );
  }
  const script = answer.code === 0 ? null : interpreterProblem(path);
  if (script) return refuse(`can't start: ${script.why}`, script.hint);
  const library = /version `([A-Z]+_[\d.]+)' not found/.exec(`${answer.stderr}\n${answer.stdout}`)?.[1];
  if (library !== undefined) return refuse(`needs a newer C library that provides ${library}`, NEWER_SYSTEM);
  const release = `Use the release for ${OWN_SYSTEM}-${OWN_PROCESSOR}.`;
  const system = await systemOf(path);
  if (system !== null && system !== OWN_SYSTEM) {
    return refuse(`was built for ${system}, but this machine runs ${OWN_SYSTEM}`, release);
  }
  const file = system === "linux" ? await linuxProgram(path) : null;
  if (file && file.processor !== OWN_PROCESSOR) {
    const other = file.processor === "other" ? "another CPU" : file.processor;
    return refuse(`was built for ${other}, but this machine is ${OWN_PROCESSOR}`, release);
  }
  // ENOENT means that the dynamic loader is missing, which is part of the C library.
  if (file?.dynamic && answer.stderr.includes("ENOENT")) return refuse("needs the GNU C library", NEWER_SYSTEM);
  if (answer.signal) {
    const hint = answer.signal === "SIGILL" ? OTHER_CPU : `Try running it yourself: ${path} --version.`;
    return refuse(`was ended by ${answer.signal} before it printed its version`, hint);
  }
  const line = complaintOf(answer);
  if (answer.code === NOT_FOUND) return refuse(`can't start: ${line}`, NO_VARIABLES);
  const printed = line === "" ? "nothing" : JSON.stringify(line);
  return refuse(`is not ${name}: --version printed ${printed}`, givePath);
}

function linesOf(...outputs: readonly (string | undefined)[]): string[] {
  return outputs.flatMap((output = "") => output.trim().split("\n").map(plainLine)).filter(Boolean);
}

/** Returns the program's error, or else its first line. A wrapper or a warning may come before the error. */
function complaintOf({ stdout, stderr }: NonNullable<ToolAnswer>): string {
  const lines = linesOf(stderr, stdout);
  return lines.find((line) => /^error\b/i.test(line)) ?? lines[0] ?? "";
}

/** The magic numbers of each system's executables. */
const MAGIC: Readonly<Record<string, "linux" | "macos">> = { "7f454c46": "linux", cffaedfe: "macos" };

/** Returns the OS that a program was built for; null for a script, or if the file isn't on this machine. */
async function systemOf(path: string): Promise<"linux" | "macos" | null> {
  try {
    await using file = await open(path);
    const { buffer } = await file.read(Buffer.alloc(4), 0, 4, 0);
    return MAGIC[buffer.toString("hex")] ?? null;
  } catch (error) {
    if (systemCode(error) === undefined) throw error;
    return null;
  }
}
