import type { Clock } from "../../../core/clock.ts";
import { runOnce } from "../containers/run-once.ts";
import type { Engine } from "../engine/engine.ts";
import { projectOf, runLabels } from "../runs/labels.ts";

export interface ToolsOptions {
  readonly runId: string;
  /** Name of the image with iptables and tc. */
  readonly image: string;
  readonly clock: Clock;
}

export interface ToolsWork {
  /** Network namespace: `container:NAME`, or `none` for a new one. */
  readonly network: string;
  readonly capabilities: readonly string[];
  readonly script: string;
  /** The script's arguments, from `$1` on. */
  readonly args: readonly string[];
}

/**
 * Runs a shell script with iptables and tc in a network namespace.
 * @returns its exit code and its complete output, including standard error
 * @throws CodedError NR-DOCKER-*
 */
export async function runTools(engine: Engine, { runId, image, clock }: ToolsOptions, work: ToolsWork) {
  const settings = {
    name: `${projectOf(runId)}_tools_${crypto.randomUUID().slice(0, 8)}`,
    Image: image,
    Entrypoint: ["/bin/sh"],
    // Run as root, because other users lose the capabilities that are added to a container.
    User: "0:0",
    Cmd: ["-c", work.script, "sh", ...work.args],
    Labels: runLabels(runId),
    HostConfig: { NetworkMode: work.network, CapAdd: [...work.capabilities] },
  };
  return await runOnce(engine, settings, { clock });
}

/** Shell functions for the tools. `$program` is the iptables that works with this kernel. */
const FUNCTIONS = `
filter() {
  printf %s "$1" | "$program" iptables-restore
}
shape() {
  for link in /sys/class/net/*; do
    # Not every entry is an interface.
    [ -e "$link/address" ] || continue
    read -r address < "$link/address"
    [ "$address" != "$1" ] || device=\${link##*/}
  done
  [ -n "$device" ] || { echo "no interface has the address $1"; return 1; }
  # Fails if there is nothing to delete.
  tc qdisc del dev "$device" root 2>/dev/null
  printf %s "$2" | while read -r object verb rest; do
    echo "$object $verb dev $device $rest"
  done | tc -batch -
}
program=$1
`;

/**
 * Applies filter rules and traffic shaping. `$1` is the program and `$2` the filter table. `$3` is the hardware address
 * of the interface to shape, or empty, and `$4` has its `tc` commands, one per line.
 */
export const APPLY = `${FUNCTIONS}
filter "$2" && { [ -z "$3" ] || shape "$3" "$4"; }
`;

/**
 * Tries filter tables and traffic shaping on the loopback interface. `$1` is the program, followed by `NAME
 * filter|shape TEXT` for each trial.
 */
export const TRY = `${FUNCTIONS}
shift
while [ $# -gt 0 ]; do
  case $2 in
    filter) said=$(filter "$3" 2>&1) ;;
    shape) said=$(shape 00:00:00:00:00:00 "$3" 2>&1) ;;
  esac && echo "$1: works" || echo "$1: $said"
  shift 3
done
`;

/**
 * Prints the filter table, the queues of interfaces with their counters, and the filters that assign packets to them.
 * `$1` is the program.
 */
export const READ = `
"$1" iptables-save -c -t filter && tc -s qdisc show && for link in /sys/class/net/*; do
  # Not every entry is an interface, and not every interface has filters.
  [ ! -e "$link/address" ] || tc filter show dev "\${link##*/}" 2>/dev/null || :
done
`;
