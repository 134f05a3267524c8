/**
 * A fake `logos-blockchain-node` for tests, modelled on recordings of the real one. It shares no code with the runner,
 * so that the same bug can't appear on both sides. Tests can set two variables: STAND_IN_VERSION is the version to
 * report, and STAND_IN_PAUSE_FACTOR shortens the delays after a restart or partition.
 */
import { begin } from "./command/begin.ts";

// The real node exits immediately with code 1, without any output.
process.on("SIGINT", () => process.exit(1));

const beginning = begin(process.argv.slice(2), process.env);
if ("code" in beginning) {
  const print = beginning.code === 0 ? console.log : console.error;
  print(beginning.output);
  process.exit(beginning.code);
}
// The rest is imported lazily, which makes `--check-config` faster.
const { run } = await import("./node/run.ts");
await run(beginning.user, beginning.deployment);
