import { finishCompiling } from "./lib/host/runtime/before-exit.ts";

/** Exit code for an internal error of a node or guardian (EX_SOFTWARE). A node exits with 3 if its port is in use. */
const EXIT_INTERNAL_ERROR = 70;

/** Runs the entry point that the first argument selects, and loads only its code. */
async function dispatch(argv: readonly string[]): Promise<number> {
  const [command, ...rest] = argv;
  switch (command) {
    case "node": {
      if (rest.includes("--help") || rest.includes("-h")) return runCommandLine(argv);
      const { runNode } = await import("./lib/nodes/embedded/io/main.ts");
      await leanHeap();
      return runNode({
        args: rest,
        env: process.env,
        folder: process.cwd(),
        output: process.stdout,
        errors: process.stderr,
        terminate: termination(),
      });
    }
    case "guardian": {
      const { runGuardian } = await import("./lib/runner/guardian/main.ts");
      await leanHeap();
      await runGuardian({
        args: rest,
        env: process.env,
        input: process.stdin,
        output: process.stdout,
        terminate: termination(),
      });
      return 0;
    }
    case "keep-logs": {
      const { runKeptLogs } = await import("./lib/host/docker/logs/kept-logs.ts");
      await runKeptLogs(rest, termination(), print);
      return 0;
    }
    case "sweep-engine": {
      const { runSweep } = await import("./lib/host/docker/runs/sweep.ts");
      return runSweep(rest, print);
    }
    case "hide-secrets": {
      const { runHideSecrets } = await import("./lib/host/run-folder/hide-secrets.ts");
      return runHideSecrets(rest, process.env, print);
    }
    case "supervise": {
      const { runSupervisor } = await import("./lib/deployers/kubernetes/supervisor/main.ts");
      await leanHeap();
      return runSupervisor(rest, { env: process.env, folder: process.cwd(), output: process.stdout }, termination());
    }
    case "host-job": {
      const { runJobHost } = await import("./lib/deployers/kubernetes/supervisor/job-host.ts");
      await leanHeap();
      return runJobHost(rest, { env: process.env, output: process.stdout }, termination());
    }
    case "relay-links": {
      const { runLinkRelay } = await import("./lib/host/relay/main.ts");
      return runLinkRelay(process.cwd(), process.env, termination(), print);
    }
    case "test-peer": {
      const { runTestPeer } = await import("./lib/nodes/peer/main.ts");
      return runTestPeer({ folder: process.cwd(), env: process.env, terminate: termination(), say: print });
    }
    case "keep-cluster": {
      const { runRelay } = await import("./lib/deployers/kubernetes/relay.ts");
      await runRelay(rest, process.env, termination(), print);
      return 0;
    }
    case "sweep-cluster": {
      const { runClusterSweep } = await import("./lib/deployers/kubernetes/client/sweep.ts");
      return runClusterSweep(rest, process.env, print);
    }
    case "search-worker": {
      const { runWorker } = await import("./lib/cli/search/worker.ts");
      return runWorker();
    }
    case "watch-round": {
      const { runRound } = await import("./lib/cli/running/watch/round.ts");
      process.exitCode = await runRound();
      return process.exitCode;
    }
    case "hold-network": {
      const { mainOfHolder } = await import("./lib/cli/main.ts");
      process.exitCode = await mainOfHolder(rest);
      return process.exitCode;
    }
    case "forget-control": {
      const { forgetControl } = await import("./lib/host/control-client.ts");
      forgetControl(rest[0] ?? "");
      return 0;
    }
    case "find-node": {
      const { printNode } = await import("./lib/cli/find-node.ts");
      return printNode();
    }
    case "--version": {
      const { printVersion } = await import("./lib/cli/version.ts");
      return printVersion() ? 0 : runCommandLine(argv);
    }
    default:
      return runCommandLine(argv);
  }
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
