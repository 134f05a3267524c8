import { finishCompiling } from "./lib/host/runtime/before-exit.ts";

/** Exit code for an internal error of a node or guardian (EX_SOFTWARE). A node exits with 3 if its port is in use. */
const EXIT_INTERNAL_ERROR = 70;

type EntryPoint = (args: string[]) => Promise<number>;

/** The processes that a run starts, by their first argument. Each loads only its own code. */
const ENTRY_POINTS: Readonly<Record<string, EntryPoint>> = {
  async node(args) {
    if (args.includes("--help") || args.includes("-h")) return runCommandLine(["node", ...args]);
    const { runNode } = await import("./lib/nodes/embedded/io/main.ts");
    await leanHeap();
    return runNode({
      args,
      env: process.env,
      folder: process.cwd(),
      output: process.stdout,
      errors: process.stderr,
      terminate: termination(),
    });
  },
  async guardian(args) {
    const { runGuardian } = await import("./lib/runner/guardian/main.ts");
    await leanHeap();
    await runGuardian({
      args,
      env: process.env,
      input: process.stdin,
      output: process.stdout,
      terminate: termination(),
    });
    return 0;
  },
  async "keep-logs"(args) {
    const { runKeptLogs } = await import("./lib/host/docker/logs/kept-logs.ts");
    await runKeptLogs(args, termination(), print);
    return 0;
  },
  async "sweep-engine"(args) {
    const { runSweep } = await import("./lib/host/docker/runs/sweep.ts");
    return runSweep(args, print);
  },
  async "hide-secrets"(args) {
    const { runHideSecrets } = await import("./lib/host/run-folder/hide-secrets.ts");
    return runHideSecrets(args, process.env, print);
  },
  async supervise(args) {
    const { runSupervisor } = await import("./lib/deployers/kubernetes/supervisor/main.ts");
    await leanHeap();
    return runSupervisor(args, { env: process.env, folder: process.cwd(), output: process.stdout }, termination());
  },
  async "host-job"(args) {
    const { runJobHost } = await import("./lib/deployers/kubernetes/supervisor/job-host.ts");
    await leanHeap();
    return runJobHost(args, { env: process.env, output: process.stdout }, termination());
  },
  async "relay-links"() {
    const { runLinkRelay } = await import("./lib/host/relay/main.ts");
    return runLinkRelay(process.cwd(), process.env, termination(), print);
  },
  async "tunnel-ports"() {
    const { runNearEnd } = await import("./lib/host/docker/tunnel/near-end.ts");
    return runNearEnd({ folder: process.cwd(), env: process.env, terminate: termination(), say: print });
  },
  async "tunnel-end"() {
    const { runFarEnd } = await import("./lib/host/docker/tunnel/far-end.ts");
    await runFarEnd(process.stdin, process.stdout, termination());
    return 0;
  },
  async "test-peer"() {
    const { runTestPeer } = await import("./lib/nodes/peer/main.ts");
    return runTestPeer({ folder: process.cwd(), env: process.env, terminate: termination(), say: print });
  },
  async "keep-cluster"(args) {
    const { runRelay } = await import("./lib/deployers/kubernetes/relay.ts");
    await runRelay(args, process.env, termination(), print);
    return 0;
  },
  async "sweep-cluster"(args) {
    const { runClusterSweep } = await import("./lib/deployers/kubernetes/client/sweep.ts");
    return runClusterSweep(args, process.env, print);
  },
  async "search-worker"() {
    const { runWorker } = await import("./lib/cli/search/worker.ts");
    return runWorker();
  },
  async "watch-round"() {
    const { runRound } = await import("./lib/cli/running/watch/round.ts");
    process.exitCode = await runRound();
    return process.exitCode;
  },
  async "hold-network"(args) {
    const { mainOfHolder } = await import("./lib/cli/up/holder-main.ts");
    process.exitCode = await mainOfHolder(args);
    return process.exitCode;
  },
  async "forget-control"(args) {
    const { forgetControl } = await import("./lib/host/control-client.ts");
    forgetControl(args[0] ?? "");
    return 0;
  },
  async "find-node"() {
    const { printNode } = await import("./lib/cli/find-node.ts");
    return printNode();
  },
  async "--version"(args) {
    const { printVersion } = await import("./lib/cli/version.ts");
    return printVersion() ? 0 : runCommandLine(["--version", ...args]);
  },
};

/** Runs the entry point that the first argument selects, or else the command line. */
function dispatch(argv: readonly string[]): Promise<number> {
  const [first = "", ...args] = argv;
  const entryPoint = Object.hasOwn(ENTRY_POINTS, first) ? ENTRY_POINTS[first] : undefined;
  return entryPoint ? entryPoint(args) : runCommandLine(argv);
}

function print(line: string): void {
  console.log(line);
}

async function runCommandLine(argv: readonly string[]): Promise<number> {
  const { main } = await import("./lib/cli/main.ts");
  const code = await main([...argv]);
  // A scenario's code may have set another exit code.
  process.exitCode = code;
  return code;
}

/** Limits memory use in the processes that a run starts many copies of. */
async function leanHeap(): Promise<void> {
  const { keepHeapLean } = await import("./lib/host/runtime/lean-heap.ts");
  keepHeapLean();
}

/** Returns a signal that aborts on SIGTERM, SIGINT or an uncaught error. The guardian then still removes its run. */
function termination(): AbortSignal {
  const controller = new AbortController();
  for (const signal of ["SIGTERM", "SIGINT"] as const) process.on(signal, () => controller.abort(signal));
  process.on("SIGHUP", () => undefined);
  process.on("uncaughtException", (error) => {
    console.error(error);
    process.exitCode = EXIT_INTERNAL_ERROR;
    controller.abort(error);
  });
  return controller.signal;
}

/** These commands skip `finishCompiling` to exit faster. They end long before a garbage collection could deadlock. */
const QUICK = ["--version", "--help", "plan", "find-node"];

function exit(code: number): never {
  if (!QUICK.includes(process.argv[2] ?? "")) finishCompiling();
  process.exit(process.exitCode ?? code);
}

dispatch(process.argv.slice(2)).then(exit, (error: unknown) => {
  console.error(error);
  process.exit(3);
});
