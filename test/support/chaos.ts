import { scenario } from "./program.ts";

/**
 * The chaos scenario with slots of 250 ms. A duration of 25 s has 100 slots instead of 45, enough for more than two
 * restarts. A restart takes the same real time as with the default profile, and thus eight times as many slots. The
 * default 20 wallets would last only four blocks, so there are 50, and five channels instead of two. `scripts/soak
 * chaos` runs the scenario unchanged.
 */
export const chaosFor = (duration: string) => [
  scenario("chaos"),
  ...["--profile", "fast", "--duration", duration, "--seed", "chaos-test"],
  ...["--set", "workloads.transactions.options.users=50"],
  ...["--set", "workloads.data-availability.options.headroomPercent=400"],
];
