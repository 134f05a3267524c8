/**
 * Runs healthy and broken networks on a disturbed machine and on a quiet one: `node test/needs/machine/soak.ts [RUNS]`,
 * 20 runs of each by default. On the disturbed machine, no healthy network may fail and no broken one may pass. On the
 * quiet machine, the healthy ones must pass and the broken ones must fail. Needs root and a C compiler.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { basename, join } from "node:path";
import { argv, env, execPath } from "node:process";
import { randomStream } from "../../../lib/core/random.ts";
import { systemClock, wallNow } from "../../../lib/host/machine/system-clock.ts";
import type { Verdict } from "../../../lib/model/verdict.ts";
import { markedProcesses } from "../../support/chain-fixture.ts";
import { awaitEvent, EXECUTABLE, latestRun, readReport, scenario } from "../../support/program.ts";
import { type OwnClock, ownClock } from "./own-clock.ts";

/**
 * Two broken networks. In the first, three of five validators stop during the run. In the second, every node drops the
 * transactions that it accepted.
 */
const BROKEN = `import { scenario } from "nomos-run";
const broken = (name, nodes, misbehave) => scenario(name).topologyWith((t) => {
  t.networkFull().validators(5);
  for (const node of nodes) t.nodeConfigPatch(node, { misbehave });
  return t;
}).wallets(60).transactionsWith((txs) => txs.rate(5).users(60)).expectConsensusLiveness().withRunDuration("90s").build();
export const stalled = broken("stalled", [0, 1, 2], { kind: "stall", fromSlot: 40 });
export const withheld = broken("withheld", [0, 1, 2, 3, 4], { kind: "drop-transactions", fromSlot: 40 });
`;

type Trouble = "none" | "freeze" | "clock";

interface Network {
  readonly name: string;
  readonly file: string;
  readonly healthy: boolean;
}

async function run(network: Network, trouble: Trouble, chance: ReturnType<typeof randomStream>): Promise<Verdict> {
  const cwd = mkdtempSync(join(tmpdir(), "nomos-run-soak-"));
  const clock: OwnClock | null = trouble === "clock" ? ownClock(cwd) : null;
  const [command = EXECUTABLE, ...args] = [...(clock?.program ?? []), EXECUTABLE, network.file, "--profile", "fast"];
  const child = spawn(command, args, { cwd, stdio: "ignore" });
  const ended = once(child, "close");
  if (trouble !== "none") {
    await awaitEvent(cwd, "the boot", ({ type }) => type === "stage.started", 120_000);
    await systemClock.sleep(1_000 + 15_000 * chance.float());
    if (clock) clock.set(Math.round(60 * chance.float() - 30));
    else await freeze(child, cwd, 1_000 + 6_000 * chance.float());
  }
  await ended;
  const { verdict, why } = readReport(latestRun(cwd));
  console.log(`${network.name}, ${trouble}: ${verdict}, ${why.slice(0, 160)}`);
  rmSync(cwd, { recursive: true, force: true });
  return verdict;
}

async function freeze(child: ChildProcess, cwd: string, ms: number): Promise<void> {
  const nodes = markedProcesses(basename(latestRun(cwd))).map((line) => Number.parseInt(line, 10));
  const all = [child.pid ?? 0, ...nodes];
  const signal = (name: NodeJS.Signals) => {
    for (const pid of all) {
      try {
        process.kill(pid, name);
      } catch {
        // The process is gone: the run may finish before the disturbance starts.
      }
    }
  };
  signal("SIGSTOP");
  await systemClock.sleep(ms);
  signal("SIGCONT");
}

const runs = Number(argv[2] ?? 20);
const seed = env["NOMOS_RUN_TEST_SEED"] ?? `soak-${wallNow()}`;
const folder = mkdtempSync(join(tmpdir(), "nomos-run-soak-"));
const broken = join(folder, "broken.scenario.ts");
writeFileSync(broken, BROKEN);
const NETWORKS: readonly Network[] = [
  { name: "smoke", file: scenario("smoke"), healthy: true },
  { name: "chaos", file: scenario("chaos"), healthy: true },
  { name: "stalled", file: `${broken}#stalled`, healthy: false },
  { name: "withheld", file: `${broken}#withheld`, healthy: false },
];

let wrong = 0;
/** Runs every network `runs` times, and counts verdicts that aren't in `right`. */
async function series(title: string, troubles: readonly Trouble[], right: Record<"healthy" | "broken", Verdict[]>) {
  console.log(`== ${title}, seed ${seed}`);
  const chance = randomStream(seed, "soak", title);
  for (const network of NETWORKS) {
    const found = new Map<Verdict, number>();
    // Each broken network gets half as many runs as a healthy one.
    for (let n = 0; n < (network.healthy ? runs : Math.ceil(runs / 2)); n++) {
      const verdict = await run(network, chance.pick(troubles), chance);
      found.set(verdict, (found.get(verdict) ?? 0) + 1);
      if (!right[network.healthy ? "healthy" : "broken"].includes(verdict)) wrong++;
    }
    console.log(`${title}: ${network.name}: ${[...found].map(([verdict, count]) => `${count} ${verdict}`).join(", ")}`);
  }
}

const only = argv[3];
if (only !== "quiet") {
  // Load the machine with two busy loops per CPU.
  const others = Array.from({ length: 2 * availableParallelism() }, () => spawn(execPath, ["-e", "for (;;) {}"]));
  await series("machine in trouble", ["none", "freeze", "clock"], {
    healthy: ["passed", "inconclusive", "error"],
    broken: ["failed", "inconclusive", "error"],
  });
  for (const other of others) other.kill("SIGKILL");
}
if (only !== "busy") await series("quiet machine", ["none"], { healthy: ["passed"], broken: ["failed"] });
rmSync(folder, { recursive: true, force: true });
console.log(`${wrong} wrong verdicts`);
if (wrong > 0) process.exitCode = 1;
