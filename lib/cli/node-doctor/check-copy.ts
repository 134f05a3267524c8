import { NotCopyable } from "../../host/dev-proofs/embedded-keys.ts";
import { systemClock, wallNow } from "../../host/machine/system-clock.ts";
import { SignalInterrupt } from "../../host/processes/signal-interrupt.ts";
import { newRunId } from "../../host/run-folder/run-folder.ts";
import { fingerprint } from "../../model/evidence/text.ts";
import { type Flaw, flawOfProofs } from "../../nodes/logos/assumptions/try-all.ts";
import { findProgram, type LogosProgram, PROGRAM } from "../../nodes/logos/program.ts";
import { readEnvironment } from "../../plan/environment.ts";
import { printable } from "../../report/printable.ts";
import { every } from "../../report/screen.ts";
import { hasCode } from "../../runner/coded.ts";
import { onSite } from "../../runner/doctor-site.ts";
import type { CliContext } from "../context.ts";
import { notes } from "../notes.ts";
import { onSomeClock } from "../search/clock.ts";

const PROGRESS_MS = 2_000;

/** @throws NotCopyable */
async function withOwnFiles({ path }: LogosProgram, env: CliContext["env"]): Promise<LogosProgram> {
  const { nodeVersion: version } = readEnvironment(env).values;
  return await findProgram({ path, image: undefined, version }, env).catch((thrown: unknown) => {
    if (!hasCode(thrown, "NR-NODE-VERSION")) throw thrown;
    throw new NotCopyable("takes only its finished files, with which a test copy can't be checked");
  });
}

/** Starts nodes of a new test copy. Returns how they fail, or null if they work as well as the original's. */
export async function flawOfCopy(original: LogosProgram, copy: string, env: CliContext["env"]): Promise<string | null> {
  const flaw = await findFlaw({ ...original, path: copy }, "a new test copy", env);
  if (!flaw) return null;
  // A bug of the build shows in its copy too. The runs must find that bug, so it is no reason to refuse dev proofs.
  const own = await findFlaw(original, "the unchanged executable", env);
  if (own?.name === flaw.name && fingerprint(own.how) === fingerprint(flaw.how)) return null;
  return `it breaks the assumption "${flaw.name}": ${flaw.how}`;
}

async function findFlaw(given: LogosProgram, what: string, env: CliContext["env"]): Promise<Flaw | undefined> {
  // Don't use the user's ready-made node files: they have their own start time, nodes and wallets, and the checks need
  // ours.
  const program = given.sample.startMs === undefined ? given : await withOwnFiles(given, env);
  const tell = () => notes.info(printable(`checking ${what} of ${PROGRAM} ${program.fullVersion}`));
  tell();
  const stop = every(systemClock, PROGRESS_MS, tell);
  // Handle signals here, so that an interrupt removes the nodes and the unchecked copy, whichever command is running.
  const interrupt = new AbortController();
  const onSignal = (name: "SIGINT" | "SIGTERM") => interrupt.abort(new SignalInterrupt(name));
  process.once("SIGINT", onSignal).once("SIGTERM", onSignal);
  try {
    return await onSomeClock("fast if possible", (clock) =>
      onSite(program, newRunId(wallNow()), interrupt.signal, flawOfProofs, clock),
    );
  } finally {
    stop();
    process.off("SIGINT", onSignal).off("SIGTERM", onSignal);
  }
}
