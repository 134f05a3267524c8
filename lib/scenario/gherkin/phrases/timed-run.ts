import { known } from "../cast.ts";
import { type Phrase, planning } from "../phrase.ts";
import { wrongSentence } from "../sentence.ts";

const BACKENDS = {
  local: "local",
  host: "local",
  compose: "compose",
  docker: "compose",
  k8s: "k8s",
  kubernetes: "k8s",
} as const;

/** On real nodes, one token in a plan's wallets is this many LGO, the chain's currency unit. */
const LGO_PER_TOKEN = 100_000;
/** Wallets have this many tokens by default. */
const USUAL_TOKENS = 100;

/**
 * The step definitions for a timed run: a network, its load and a duration. Such a run has no scripted steps, and the
 * plan's expectations judge it.
 */
export const TIMED_RUN_PHRASES: readonly Phrase[] = [
  planning("deployer is {string}", (cast, text) => {
    cast.needs.add(
      BACKENDS[known("backend", text.trim().toLowerCase(), Object.keys(BACKENDS)) as keyof typeof BACKENDS],
    );
  }),
  // This Gherkin step does nothing, because the command line always chooses the backend.
  planning("we have a CLI deployer specified", () => undefined),
  planning("topology has {int} validators", (cast, count) => {
    cast.timedRun.add("topology");
    cast.capacity = cast.sited(count);
    cast.build((scenario) => scenario.topology().validators(count).networkStar());
  }),
  planning("run duration is {int} seconds", (cast, seconds) => {
    cast.timedRun.add("duration");
    cast.build((scenario) => scenario.withRunDuration(`${seconds}s`));
  }),
  planning("wallets total funds is {int} split across {int} users", (cast, funds, users) =>
    cast.build((scenario) => scenario.initializeWallet(tokensFor(funds, users), users)),
  ),
  planning("transactions rate is {int} per block", (cast, rate) =>
    cast.build((scenario) => scenario.transactionsWith((txs) => txs.rate(rate))),
  ),
  planning("transactions rate is {int} per block using {int} users", (cast, rate, users) =>
    cast.build((scenario) => scenario.transactionsWith((txs) => txs.rate(rate).users(users))),
  ),
  planning("expect consensus liveness", (cast) => cast.build((scenario) => scenario.expectConsensusLiveness())),
  planning("run scenario", ({ timedRun }) => {
    if (!timedRun.has("topology") || !timedRun.has("duration")) {
      const hint = 'Add "topology has 2 validators" and "run duration is 60 seconds" before this.';
      throw wrongSentence("the run lacks its topology or its duration", hint);
    }
    if (timedRun.has("run")) throw wrongSentence("a scenario has only one run", "Write a second scenario.");
    timedRun.add("run");
  }),
  // This Gherkin step does nothing, because the run's verdict already says whether the scenario succeeded.
  planning("scenario should succeed", ({ timedRun }) => {
    if (!timedRun.has("run"))
      throw wrongSentence("the scenario has not been run", 'Add "When run scenario" before this.');
  }),
];

/**
 * Converts an amount in LGO to tokens, but leaves each wallet enough to pay with. Without the conversion, the funds in
 * the node's own tests would outweigh all stakes. Every real node has the wallets' keys, so all nodes would then
 * propose in the same slots.
 */
function tokensFor(funds: number, users: number): number {
  return Math.min(funds, Math.max(Math.floor(funds / LGO_PER_TOKEN), USUAL_TOKENS * users));
}
