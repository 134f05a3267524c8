/** What nomos-run assumes about a node's log, its signals and its state. */

import { proposalIn } from "../../real/proposals.ts";
import { logosProtocol } from "../protocol.ts";
import { type Assumption, assume, type Bench, differs, same } from "./bench.ts";
import { answers, finality, grows, starts } from "./chain.ts";

const GRACE_MS = 30_000;

/** Starts the leader again without its peer, which could give it the blocks that it has lost. */
async function goesOn(bench: Bench, from?: "copy"): Promise<void> {
  const { leader, follower, clock, signal } = bench;
  const { tip, height } = await leader.client.info();
  await Promise.all([follower.stop(0), clock.sleep(logosProtocol.storesWithinMs, signal)]);
  await leader.stop(0);
  await leader.start(from);
  await answers(bench, leader);
  const now = await leader.client.info();
  if (now.height < height) throw differs(`it has height ${now.height}, but had ${height} with the block ${tip}`);
}

const restart = assume("a restart keeps the chain", "faults that stop nodes, snapshots", [finality], (bench) =>
  goesOn(bench),
);

export const OF_PROCESS: readonly Assumption[] = [
  assume("the log line for a node's own block", "fair-share, propagation, leadership", [grows], async ({ leader }) => {
    if (!(await leader.log()).some(proposalIn)) throw differs("no line has `proposed block HeaderId(HEX)`");
  }),
  assume("the log line for a loaded chain", "chain-rules after restarts", [grows], async ({ leader }) => {
    const isLoaded = (line: string) => logosProtocol.readLine?.(line)?.type === "loaded";
    if (!(await leader.log()).some(isLoaded)) throw differs("no line has `Chain recovery finished tip_height=N`");
  }),
  {
    ...assume("SIGINT ends a node", "clean-stop", [starts], async ({ follower }) => {
      const exit = await follower.stop(GRACE_MS);
      if (exit?.signal === "SIGKILL") throw differs(`it still runs after ${GRACE_MS / 1_000} s`);
      if (exit?.code !== 0) same("its end", exit?.signal ?? exit?.code, 1);
    }),
    disturbs: true,
  },
  { ...restart, disturbs: true },
  {
    ...assume("a copy of the state works elsewhere", "snapshots", [restart], (bench) => goesOn(bench, "copy")),
    disturbs: true,
  },
];
