/** Decides which test files may run beside each other. */

/** Test files that run in one process. */
export type Group = readonly string[];

/** Groups that run in their order, this many at a time. */
export interface Lane {
  readonly groups: readonly Group[];
  readonly atOnce: number;
}

/** Lanes that run beside each other. A phase starts when the previous one has ended. */
export type Phase = readonly Lane[];

export interface Schedule {
  /** Null if no file needs the cluster. */
  readonly inCluster: { readonly busy: Phase; readonly paced: readonly Phase[] } | null;
  readonly paced: Phase;
  /** These run beside the paced tests. */
  readonly longSlots: Phase;
  /** These get the processor time that the paced tests leave while they wait for slots. */
  readonly computed: readonly Group[];
  /** These need the whole machine, and come last. */
  readonly busy: readonly Phase[];
}

/** Tests that only compute: they run no node in real time and open no socket. */
const COMPUTED = /^test\/(runs\/simulated\/|unit\/(?!.*processes\/))/;
/** Computed tests that take more than two seconds. */
const LONG = /\/(simulated|long)\//;
/** Tests that keep a processor busy with programs that they start, but run no node in real time. */
const COMPUTED_IN_CHILDREN =
  /^test\/(unit\/(docs|search\/compare)\/|runs\/(released\/|(search|features|recheck)\.|cli\/(identity|one-project|suite)\.|selftest\/selftest\.|executable\/(loading|authoring-kit))|needs\/(deno\/(equal|loading)\.|release\/(compiled-code|release)\.))/;
/**
 * Tests that occupy a port on all addresses, disturb the machine on purpose, or time many processes at once. The chaos
 * scenario with short slots needs a whole processor on average, and more while a node restarts.
 */
const ALONE =
  /^test\/(runs\/(alone\/|paced\/chaos\.)|needs\/(machine\/|compose\/(reserve|run\/(chaos|out-of-memory))\.)|unit\/host\/processes\/guardian\/kill\.)/;
/** Tests of whole runs that must keep up with short slots in real time. */
const PACED = /^test\/(runs\/paced\/|needs\/(chroot\/|compose\/run\/|deno\/(compose|run)\.))/;
/** Tests of whole runs whose slots are long and mostly idle, so that a paced test can run beside them. */
const LONG_SLOTS =
  /^test\/(runs\/(paced\/nomos-nodes|real-nodes\/(real-nodes|links))\.|needs\/(etcd\/|prometheus\/|pytest\/|compose\/run\/(real-nodes|up|export|steps|services)\.))/;
/** Tests that end their runs in containers before any verdict, so that a busy machine doesn't disturb them. */
const ENDS_EARLY = /^test\/needs\/compose\/run\/(interrupt|kill|ways-to-engine|whole-logs)\./;
/** Chromium drops its pending requests when a network address changes, so these can't run beside Docker's tests. */
const BROWSER = /^test\/needs\/(browser|site)\//;
const IN_CLUSTER = /^test\/needs\/k8s\//;
/** Tests on Kubernetes that make one run at a time, and neither change the cluster nor measure time. */
const SHARES_CLUSTER = /\/(chaos|node-kinds|port-forward|rights|steps)\.test\.ts$/;
/** Tests on Kubernetes that start many pods or send many requests, but judge no chain. */
const CROWDS_CLUSTER = /\/(backend|kill|many-pods|node-proxy|programs)\.test\.ts$/;
/** Tests on Kubernetes whose runs are refused before a node starts. */
const REFUSED_BY_CLUSTER = /\/(first-run|push|refused)\.test\.ts$/;
/** Tests after which the cluster needs minutes to recover. */
const DISRUPTS_CLUSTER = /\/api-server\.test\.ts$/;
/** Tests that take long. One that started last would leave processors idle. */
const STARTS_FIRST =
  /^test\/(needs\/(release\/|site\/|deno\/(equal|loading)\.|compose\/filter\.|k8s\/(node-kinds|rights)\.)|runs\/attach\/|unit\/(host\/processes\/guardian|stand-in|tasks)\/)/;

/** Splits files into those that match and the others. */
export function split(files: readonly string[], pattern: RegExp): [matching: string[], others: string[]] {
  const { yes = [], no = [] } = Object.groupBy(files, (file) => (pattern.test(file) ? "yes" : "no"));
  return [yes, no];
}

/** Gives each file a process of its own. */
function each(files: readonly string[], atOnce = 1): Lane {
  const slowFirst = split(files, STARTS_FIRST).flat();
  return { groups: slowFirst.map((file) => [file]), atOnce };
}

/** Divides files into groups, so that the sources are loaded and optimised only once in each. */
function together(files: readonly string[], groups: number): Group[] {
  return Object.values(Object.groupBy(files, (_, index) => index % groups)).map((group) => group ?? []);
}

/** Returns the phase of the short tests that only compute. */
export function quickPhase(files: readonly string[], processors: number): Phase {
  const [, short] = split(split(files, COMPUTED)[0], LONG);
  return [{ groups: together(short, processors), atOnce: processors }];
}

/** Returns the phases of all files. */
export function phasesOf(files: readonly string[], processors: number, runsAll: boolean): Schedule {
  const [inCluster, onMachine] = split(files, IN_CLUSTER);
  const [computed, live] = split(onMachine, COMPUTED);
  const [inChildren, timed] = split(live, COMPUTED_IN_CHILDREN);
  const [alone, sharing] = split(timed, ALONE);
  const [longSlots, busy] = split(sharing, LONG_SLOTS);
  const [endsEarly, whole] = split(busy, ENDS_EARLY);
  const [paced, unpaced] = split(whole, PACED);
  const [inBrowser, outsideBrowser] = split(unpaced, BROWSER);
  const [components, processes] = split(outsideBrowser, /^test\/needs\//);
  const [long, short] = split(computed, LONG);
  // At low priority, a group with half of the long tests would come close to the time limit of one process.
  const longGroups = (runsAll ? 4 : 2) * processors;
  return {
    inCluster: clusterPhases(inCluster),
    paced: [each(paced)],
    longSlots: [each(longSlots)],
    computed: [...together(short, processors), ...together(long, longGroups), ...each(inChildren).groups],
    busy: [
      // Most tests of processes spend much of their time waiting.
      [each(processes, 2 * processors + 1), each(endsEarly)],
      [each(components, processors + 1)],
      [each(inBrowser, processors)],
      [each(alone)],
    ],
  };
}

function clusterPhases(files: readonly string[]): Schedule["inCluster"] {
  if (files.length === 0) return null;
  const [sharing, others] = split(files, SHARES_CLUSTER);
  const [crowding, calm] = split(others, CROWDS_CLUSTER);
  const [disrupting, gentle] = split(calm, DISRUPTS_CLUSTER);
  const [refusals, sole] = split(gentle, REFUSED_BY_CLUSTER);
  // The cluster itself needs much processor time, so a third run would starve the others.
  return { busy: [each(crowding, 2)], paced: [[each(sharing, 2)], [each(sole), each(refusals)], [each(disrupting)]] };
}
