/** What nomos-run assumes about a node's log, its signals and its state. */

import { complaintIn } from "../../../model/evidence/log-groups.ts";
import { finalPanics, type Panic } from "../../../model/logs/log-text.ts";
import type { ChainLine } from "../../../model/node/chain-rules.ts";
import { recognises } from "../../../model/node/known-fault.ts";
import { evictedIn, proposalIn } from "../../real/proposals.ts";
import { isAbleTo } from "../dialect.ts";
import { LOGOS_KNOWN_FAULTS } from "../known-faults.ts";
import { LOG_LINES } from "../log-lines.ts";
import { logosProtocol } from "../protocol.ts";
import { keepsRunning } from "./alive.ts";
import { type Assumption, assume, type Bench, differs, PLAN, type Start, until } from "./bench.ts";
import { answers, finality, follows, grows, slots, soloGrows } from "./chain.ts";
import { time, timeSettings } from "./files.ts";

const GRACE_MS = 30_000;
const PAUSE_MS = 3_000;
const { slotMs } = PLAN.consensus;

const disturbing = (...assumption: Parameters<typeof assume>): Assumption => ({
  ...assume(...assumption),
  disturbs: true,
});

/**
 * Checks that the leader continues its chain after a restart. Its peer is stopped, so that the leader can't download
 * any blocks that it has lost.
 */
async function goesOn(bench: Bench, start: Start = {}): Promise<void> {
  const { leader, follower, clock, signal } = bench;
  const { tip, height } = await leader.client.info();
  await Promise.all([follower.stop(0), clock.sleep(logosProtocol.storesWithinMs, signal)]);
  await leader.stop(0);
  // If the restart moves slot 0 later, wait for that long first. Otherwise the node's stored blocks would lie in future
  // slots, and it would refuse them.
  await clock.sleep(start.laterByMs ?? 0, signal);
  await leader.start(start);
  await answers(bench, leader);
  const now = await leader.client.info();
  if (now.height < height) throw differs(`it has height ${now.height}, but had ${height} with the block ${tip}`);
}

const inLog = (name: keyof typeof LOG_LINES, after: Assumption, check: (bench: Bench) => Promise<void>) =>
  assume(name, LOG_LINES[name], [after], check);

function logs(node: "leader" | "solo", type: ChainLine["type"], words: string) {
  return async (bench: Bench) => {
    const lines = await bench[node].log();
    if (!lines.some((line) => logosProtocol.readLine?.(line)?.type === type)) throw differs(`no line has \`${words}\``);
  };
}

const restart = disturbing(
  "a start after SIGKILL keeps the chain",
  "faults, snapshots",
  [finality, keepsRunning],
  (bench) => goesOn(bench),
);
const copy = disturbing("a copy of the state works elsewhere", "snapshots", [restart], (bench) =>
  goesOn(bench, { state: "copy" }),
);

export const OF_PROCESS: readonly Assumption[] = [
  inLog("the level in each log line", grows, async ({ leader }) => {
    const asError = (line: string) => complaintIn(line.replace(/\bINFO\b/, "ERROR"));
    if (!(await leader.log()).some((line) => asError(line)?.module)) throw differs("no line has `INFO MODULE: TEXT`");
  }),
  inLog("the log line for a node's own block", grows, async ({ leader }) => {
    if (!(await leader.log()).some((line) => proposalIn(line) && evictedIn(line) !== undefined))
      throw differs("no line has `proposed block HeaderId(HEX) with N transactions (N removed)`");
  }),
  inLog("the log line for a loaded chain", grows, logs("leader", "loaded", "Chain recovery finished tip_height=N")),
  inLog(
    "the log line for skipped epochs",
    soloGrows,
    logs(
      "solo",
      "estimate",
      "skipped epochs old_epoch=Epoch(N) new_epoch=Epoch(N) old_total_stake=N new_total_stake=N",
    ),
  ),
  disturbing("SIGINT ends a node", "clean-stop", [keepsRunning], async ({ follower, solo }) => {
    const [exit] = await Promise.all([follower.stop(GRACE_MS), solo.stop(0)]);
    if (exit?.signal === "SIGKILL") throw differs(`it still runs after ${GRACE_MS / 1_000} s`);
    if (exit?.signal) {
      throw differs(
        `it dies of ${exit.signal} instead of shutting down. A wrapper script must start the node with exec`,
      );
    }
    if (exit && exit.code !== 0 && exit.code !== 1) throw differs(`it exits with code ${exit.code}, not 0 or 1`);
    const { panics } = finalPanics(await follower.log());
    const isKnown = ({ message, location = "" }: Panic) =>
      LOGOS_KNOWN_FAULTS.some((fault) =>
        recognises(fault, { kind: "panic-at-stop", text: "", fields: { message, location } }),
      );
    const panic = panics.find((one) => !isKnown(one));
    if (panic) throw differs(`it panics while it stops: ${panic.message}`);
  }),
  restart,
  disturbing("a node without a state fetches the chain", "wipe, join", [restart, follows], async (bench) => {
    const { height } = await bench.leader.client.info();
    await bench.follower.start({ state: "none" });
    await answers(bench, bench.follower);
    await until(bench, `height ${height}`, async () => (await bench.follower.client.info()).height >= height);
  }),
  copy,
  disturbing("a node has the time after SIGSTOP", "pause, clock", [restart, time, slots], async (bench) => {
    const { leader, binding, wallNow } = bench;
    await leader.stop(0);
    await leader.start({ patch: timeSettings(bench) });
    await answers(bench, leader);
    await leader.pause(PAUSE_MS);
    await until(bench, "the slot of this machine's time", async () => {
      const due = Math.floor((wallNow() - binding.chainStartMs) / slotMs);
      return ((await leader.client.currentSlot?.()) ?? 0) >= due;
    });
  }),
  {
    ...disturbing("a state works with a later slot 0", "snapshots that skip a gap", [copy], (bench) =>
      goesOn(bench, { laterByMs: slotMs }),
    ),
    // A fork digest covers the time of slot 0, so runs never move slot 0 for a build that has one.
    appliesTo: (site) => !isAbleTo(site.program.dialect, "eras"),
  },
];
