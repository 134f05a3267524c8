/** The child process of a `--watch` round. It runs `run` on some of the files, and reports which files it read. */

import { once } from "node:events";
import { resolve } from "node:path";
import type { Plan } from "../../../model/plan.ts";
import { scenarioFilesIn } from "../../../scenario/loader/changes.ts";
import { importedBy, ROOTS } from "../../../scenario/loader/loaded-files.ts";
import { readTarget, withoutLine } from "../../../scenario/loader/loader.ts";
import type { PreparedRun } from "../../../suites/prepared-run.ts";
import type { News, Order, Round } from "../../../suites/watch-protocol.ts";
import { main } from "../../main.ts";

/** The entry point of a round's process. */
export async function runRound(): Promise<number> {
  // Interrupt this round if the parent process has gone, because nothing else would end it.
  process.on("disconnect", () => process.kill(process.pid, "SIGINT"));
  // Load the command's code while waiting for the parent's message, so that a saved file starts without delay.
  const [[order]] = (await Promise.all([once(process, "message"), import("../../commands/run.ts")])) as [
    [Order],
    object,
  ];
  let sent: Promise<unknown> = Promise.resolve();
  const tell = (news: News) => {
    sent = new Promise((done) => process.send?.(news, done));
  };
  const code = await main(order.argv, roundOf(order, tell));
  await sent;
  return code;
}

function roundOf({ seed, only }: Order, tell: (news: News) => void): Round {
  /** The modules that were loaded for each scenario file, and the paths that it is known to use. */
  const roots = new Map<string, readonly string[]>();
  const used = new Map<string, readonly string[]>();
  const tellUses = (file: string, more: readonly string[] = []) => {
    const paths = [...new Set([...(used.get(file) ?? []), ...importedBy(roots.get(file) ?? []), ...more])];
    used.set(file, paths);
    tell({ type: "uses", file, paths });
  };
  const pathOf = (written: string) => readTarget(withoutLine(written, process.cwd()).written, process.cwd()).path;
  const fileOf = ({ test }: PreparedRun) => pathOf(test?.file ?? "");
  return {
    seed,
    isPartial: only !== null,
    begin(written, programs) {
      const places = written.map(pathOf);
      tell({ type: "uses", paths: importedBy(ROOTS) });
      tell({ type: "runs", paths: programs.map((path) => resolve(path)) });
      tell({ type: "found", places, files: scenarioFilesIn(places) ?? [] });
    },
    leavesOut: (written) => only?.includes(pathOf(written)) === false,
    loading(written) {
      const [file, from] = [pathOf(written), ROOTS.length];
      return {
        [Symbol.dispose]() {
          roots.set(file, ROOTS.slice(from));
          tellUses(file);
        },
      };
    },
    ran: (run, imported) => tellUses(fileOf(run), imported),
    started(run, program) {
      const paths = [...(program ? [program] : []), ...programsOf(run.resolved.plan)];
      tell({ type: "runs", file: fileOf(run), paths: paths.map((path) => resolve(path)) });
    },
    ended: (all, notPassed) => tell({ type: "ended", ran: all.map(fileOf), notPassed: notPassed.map(fileOf) }),
  };
}

/** Returns the files of named programs and of services. */
function programsOf({ programs = [], services = [] }: Plan): readonly string[] {
  return [
    ...programs.flatMap(({ source }) => (source?.type === "file" ? source.name : [])),
    ...services.flatMap(({ program }) => (typeof program === "string" && program.includes("/") ? program : [])),
  ];
}
