import type { ErrorCode } from "./error-codes.ts";

const BUSY = "The machine may be too slow or too busy for this many nodes.";
const LOGS = "The nodes' logs may show the cause: nomos-run logs RUN.";
const OTHER_VERSION =
  "The node's version differs from the one that nomos-run expects, or its files were changed. If the versions match, report the error and attach the run folder.";
const CLEAN = "nomos-run ps lists what is left, and nomos-run clean removes it.";

/** Causes and remedies of the errors whose title, message and hint don't say enough. */
export const ERROR_PAGES: Readonly<Partial<Record<ErrorCode, string>>> = {
  "NR-CHAIN-BLOB-INCONSISTENT":
    "The node that dispersed the blob encoded it wrongly. The events blob.submitted and blob.dispersed name that node; look at its log.",
  "NR-CHAIN-DECODE": OTHER_VERSION,
  "NR-CHAIN-JSON": OTHER_VERSION,
  "NR-CHAIN-SHARES-TOO-FEW":
    "More nodes are down, or have lost their shares, than the blob's erasure code tolerates. The event blob.read has each node's answer.",
  "NR-CLI-TYPES":
    "If the lines that the compiler lists look right, the type declarations may be from another version of nomos-run. Update the declarations with nomos-run types.",
  "NR-CORE-DEADLINE": `The message shows the last state seen. ${BUSY} ${LOGS}`,
  "NR-CORE-INTERNAL": "Repeat the command with --debug, and report its output together with the run folder.",
  "NR-CORE-INTERRUPTED": "Ctrl-C or SIGTERM ended the command. Everything that the command had started was removed.",
  "NR-EVIDENCE-ALTERED": "A file was edited, or files of two runs were copied into one folder.",
  "NR-EVIDENCE-LINE":
    "If nobody edited the file, another version of nomos-run wrote it. The file run.json names the version that recorded the run.",
  "NR-DOCKER-ENDED":
    "The engine was restarted or crashed, or the network to it failed. Run the scenario again. nomos-run removes the old containers when the engine answers; nomos-run ps shows any that remain.",
  "NR-DOCKER-KERNEL":
    "Partitions need nf_tables or ip_tables, packet loss needs xt_statistic, delays need sch_netem, and bandwidth limits need sch_htb, cls_u32 and sch_tbf. Load a module on the engine's machine with modprobe.",
  "NR-DOCKER-LIMITS":
    "CPU limits need a kernel with CONFIG_CFS_BANDWIDTH, and memory limits need one that was started with cgroup_enable=memory.",
  "NR-DOCKER-OLD":
    "The engine is older than Docker 20.10, or no longer has the API versions that nomos-run uses. Upgrade Docker or nomos-run, whichever is older.",
  "NR-DOCKER-OTHER":
    "DOCKER_HOST probably points to Podman's Docker-compatible socket, which lacks features that runs need.",
  "NR-DOCKER-PROGRAM":
    "Building an image needs Linux, ldd, an engine with this machine's CPU, and the nomos-run executable. In a checkout, first build the executable with node build.mjs. On a machine that can't build the image, use the image from a release.",
  "NR-DOCKER-REMOVED":
    "docker compose down, docker rm or docker system prune was run on this engine. The inventory in run.json marks what was removed.",
  "NR-DOCKER-SERVICE":
    "Prometheus or Grafana exited immediately or wasn't ready within a minute. The image is a different program or an incompatible version, the port is taken, or the engine runs in a virtual machine with its own network. docker run IMAGE --version shows whether the image is the right one.",
  "NR-DOCKER-SILENT":
    "The engine is hung or still starting, the machine is overloaded, or a firewall drops the traffic. Try docker version. If docker version hangs too, restart the engine.",
  "NR-HOST-COMMAND":
    "A shell command, usually of a task, couldn't start or didn't exit with 0. The message quotes the end of its output, and --verbose shows all of it. To repeat only the task, use nomos-run task NAME --verbose. If a task's command may fail, call .nothrow() on it.",
  "NR-HOST-DOWNLOAD-MISSING":
    "Perhaps the version was never released for this platform. If the task has an option for the base URL, you can set another server.",
  "NR-HOST-GUARDIAN-DIED":
    "Something killed the run's clean-up process, or the machine ran out of memory. The run stops, because it relies on the guardian to clean up.",
  "NR-HOST-GUARDIAN-START": `A run can't start without the guardian, which cleans up after it. ${BUSY}`,
  "NR-HOST-NODE":
    "The npm package and the sources run on the Node that you have installed, and node --version shows its version. Install a newer Node, or use the nomos-run executable, which includes one.",
  "NR-HOST-REPLACED":
    "nomos-run was built or upgraded during the run, so restarted nodes would run a different version from the others.",
  "NR-HOST-SCENARIO-EXIT":
    "A custom workload, expectation or task calls process.exit, or waits for something that can never happen. The run has no verdict; its guardian removes the nodes.",
  "NR-HOST-SCENARIO-STUCK":
    "The file waits for something at its top level. Move the await into a workload: a scenario file should only describe the run.",
  "NR-HOST-SIGNER": "The machine ran out of memory, or nomos-run has a bug. The message quotes the thread's error.",
  "NR-NODE-STATE": "Let only one fault or custom workload control a node at a time.",
  "NR-NODE-UNKILLABLE":
    "The process hangs in the kernel, usually because a disk doesn't respond. Check the disk of the run folder, then remove the process with nomos-run clean.",
  "NR-ATTACH-CHAIN":
    "The addresses belong to two networks, the network makes no blocks, or a node has lost part of its chain. Compare the nodes' answers to GET /cryptarchia/info.",
  "NR-ATTACH-EXPECTATION":
    "An attached network doesn't provide the logs and resource use of nodes on another machine, or wallet notes from before the run. If nomos-run started the network on this machine, use attach --run, which can read the logs and resource use.",
  "NR-NODE-ANSWER": OTHER_VERSION,
  "NR-NODE-CONFIG": "Usually, nodeConfigPatch in the scenario sets an unknown field or an invalid value.",
  "NR-NODE-TIMEOUT": "The node is paused, overloaded or hung. Look at its log and at the machine's load.",
  "NR-PLAN-ENVIRONMENT":
    "nomos-run env lists the variables that configure nomos-run. nomos-run explain VARIABLE shows the valid values of a variable, or what replaces a variable of the Rust framework. See also docs/reference/commands.md.",
  "NR-PLAN-LOCK-ALTERED": "To judge a recorded run against different limits, use nomos-run recheck --set.",
  "NR-PLAN-LOCK-FOREIGN": "environment.build in a plan.lock.json names the version that wrote it.",
  "NR-PLAN-PARTITION":
    "When both sides have made k blocks of their own, they can never agree again, even after the partition ends. Heavy packet loss can split the chain too.",
  "NR-PLAN-REFUSED": "The message lists all problems, each with its own code.",
  "NR-PLAN-TX-RATE":
    "A wallet can have only one transaction in flight, so the wallets limit the rate. Use more users() or a lower rate.",
  "NR-PLAN-VALUE": "nomos-run check finds values of the wrong type in a scenario file.",
  "NR-TASK-FAILED":
    "The task's earlier outputs are unchanged. nomos-run task NAME --dry-run shows its inputs, outputs and steps.",
  "NR-TASK-INPUT":
    "The path is misspelt, or it is relative to another working folder. nomos-run task NAME --dry-run shows all inputs of the task.",
  "NR-TASK-UNKNOWN":
    "Export a custom task, as in export const NAME = task(...). Unless the task is in nomos.tasks.ts, also name its file with --file.",
  "NR-LIB-CLOSED": "Await all work before you call close(), or before an await using scope ends.",
  "NR-LIB-EVENT": "The error ended the run. Only collect events in onEvent, and check them after the run.",
  "NR-LIB-FUNDS":
    "Pending transfers have spent the wallet's notes, or the scenario gives each wallet less than you expected. Check balance(), or raise the funds with wallets({ count, totalFunds }).",
  "NR-LIB-TX":
    "All nodes are stopped, or something else has spent the wallet's notes. Make all payments of a wallet through transfer() on the same deployed network.",
  "NR-RUN-BASELINE": `${BUSY} ${LOGS}`,
  "NR-RUN-DIVERGED":
    "Nodes were cut off or stalled, or their consensus has a bug. A larger security parameter k lets the network survive longer stalls.",
  "NR-RUN-EMIT":
    "Custom code may emit only observations and warnings. An observation's data must be a plain object of strings, finite numbers, true, false, null and arrays; a Date, NaN or an instance of a class can't be recorded.",
  "NR-RUN-FEED": `The node has a bug. ${LOGS}`,
  "NR-RUN-FORCED": `A second signal cancels the teardown if it arrives at least half a second after the first. ${CLEAN}`,
  "NR-RUN-READY": BUSY,
  "NR-RUN-RECORD": "The disk is full or too slow: choose another one with --out.",
  "NR-RUN-STAGE": `The message names the stage and its last state. ${BUSY} ${LOGS}`,
  "NR-RUN-TEARDOWN": `The rest of the teardown still ran. ${CLEAN}`,
};
