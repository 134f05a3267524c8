/** One round of `--watch`, seen from inside: an ordinary command `run` that leaves out some files, and tells what it read. */

import { once } from "node:events";
import { resolve } from "node:path";
import type { PreparedRun } from "../../../batch/prepared-run.ts";
import { readTarget, withoutLine } from "../../../loader/loader.ts";
import { followImports } from "../../../loader/modules.ts";
import type { Plan } from "../../../model/plan.ts";
import { main } from "../../main.ts";
import { scenarioFilesIn } from "./changes.ts";
import type { News, Order, Round } from "./protocol.ts";

/** The entry point of a round's process. */
export async function runRound(): Promise<number> {
  // The watch is gone, so nobody would end this round.
  process.on("disconnect", () => process.kill(process.pid, "SIGINT"));
  // The command's code is loaded while no file has been saved yet.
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
  const shared = followImports();
  const pathOf = (written: string) => readTarget(withoutLine(written, process.cwd()).written, process.cwd()).path;
  const fileOf = ({ test }: PreparedRun) => pathOf(test?.file ?? "");
  return {
    seed,
    isPartial: only !== null,
    begin(written, programs) {
      const places = written.map(pathOf);
      tell({ type: "uses", paths: shared() });
      tell({ type: "runs", paths: programs.map((path) => resolve(path)) });
      tell({ type: "found", places, files: scenarioFilesIn(places) ?? [] });
    },
    leavesOut: (written) => only?.includes(pathOf(written)) === false,
    loading(written) {
      const imported = followImports();
      return { [Symbol.dispose]: () => tell({ type: "uses", file: pathOf(written), paths: imported() }) };
    },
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
