/** Decides which test files may run beside each other. */
import type { Folder, TestFile } from "./test-folders.ts";

/** Test files that run in one process. */
export type Group = readonly TestFile[];

/** A queue of test groups that start in order, with a limit on how many run at once. */
export interface Lane {
  readonly groups: readonly Group[];
  readonly atOnce: number;
  /** The number of extra test groups that may run while the machine has CPU time left. */
  readonly spare?: number;
}

/** Queues of tests (lanes) that run in parallel. A phase starts when the previous one has ended. */
export type Phase = readonly Lane[];

export interface Schedule {
  /** The phases of the tests that need the Kubernetes cluster; null if there are none. */
  readonly inCluster: { readonly busy: Phase; readonly paced: readonly Phase[] } | null;
  readonly paced: Phase;
  /** Mostly idle real-time tests, which run alongside the paced tests that must keep up with short slots. */
  readonly longSlots: Phase;
  /** CPU-bound tests, which use the processor time that the real-time tests leave while they wait for slots. */
  readonly computed: readonly Group[];
  /** Tests in virtual time, which can use whatever processor time is left until the `waiting` phase has ended. */
  readonly fillers: readonly Group[];
  /** Tests of processes, which spend much of their time waiting. They start when `computed` has ended. */
  readonly waiting: Phase;
  /** The tests that need the whole machine. They run last. */
  readonly busy: readonly Phase[];
}

/** Chromium drops its pending requests when a network address changes, so its tests can't run beside Docker's. */
const usesBrowser = ({ component }: TestFile) => component === "browser" || component === "site";

const usesEngine = ({ component }: TestFile) => component === "compose";

function inFolders(files: readonly TestFile[], ...folders: readonly Folder[]): TestFile[] {
  return folders.flatMap((folder) => files.filter((file) => file.folder === folder));
}

/** Gives each file a process of its own. */
function each(files: readonly TestFile[], atOnce = 1): Lane {
  return { groups: files.map((file) => [file]), atOnce };
}

/** Divides files into groups, so that the sources are loaded and optimised only once in each. */
function together(files: readonly TestFile[], groups: number): Group[] {
  return Object.values(Object.groupBy(files, (_, index) => index % groups)).map((group) => group ?? []);
}

/** Returns the phase of the short tests that only compute. */
export function quickPhase(files: readonly TestFile[], processors: number): Phase {
  return [{ groups: together(inFolders(files, "unit"), processors), atOnce: processors }];
}

/** Returns the phases of all files. */
export function phasesOf(all: readonly TestFile[], processors: number, runsAll: boolean): Schedule {
  const files = all.filter(({ component }) => component !== "k8s");
  const own = files.filter(({ component }) => component === null);
  const needing = files.filter(({ component }) => component !== null);
  const withComponent = inFolders(needing, "process");
  const withoutBrowser = withComponent.filter((file) => !usesBrowser(file));
  const containersLast = [...withoutBrowser.filter((file) => !usesEngine(file)), ...withoutBrowser.filter(usesEngine)];
  const longSlots = inFolders(files, "long-slots");
  // Split the long tests into several groups. At low priority, a group with half of these tests would come close to the
  // time limit of a process.
  const longGroups = (runsAll ? 4 : 2) * processors;
  return {
    inCluster: clusterPhases(all.filter(({ component }) => component === "k8s")),
    paced: [each(inFolders(files, "paced"))],
    // Tests with long slots are mostly idle, so two can run beside a paced test. Those with containers are costly to
    // start, and share one queue.
    longSlots: [each(longSlots.filter(usesEngine)), each(longSlots.filter((file) => !usesEngine(file)))],
    computed: [...together(inFolders(files, "unit"), processors), ...each(inFolders(files, "batch")).groups],
    fillers: together(inFolders(files, "simulated", "long"), longGroups),
    // Run the short test files last, so that they fill the gaps.
    waiting: [
      { ...each(inFolders(own, "runs", "process"), processors), spare: 2 * processors + 1 },
      each(inFolders(needing, "runs")),
    ],
    busy: [
      // Run the many short test files with containers last, so that they fill the gaps.
      [each(containersLast, processors + 1)],
      [each(withComponent.filter(usesBrowser), processors)],
      [each(inFolders(files, "alone", "thorough"))],
    ],
  };
}

function clusterPhases(files: readonly TestFile[]): Schedule["inCluster"] {
  if (files.length === 0) return null;
  // Run only two files at a time, because the cluster itself needs much processor time.
  return {
    busy: [each(inFolders(files, "process", "batch", "unit", "long", "simulated"), 2)],
    paced: [
      [each(inFolders(files, "long-slots"), 2)],
      [each(inFolders(files, "paced")), each(inFolders(files, "runs"))],
      // Run these tests last, because the cluster may need minutes to recover from one of them.
      [each(inFolders(files, "thorough", "alone"))],
    ],
  };
}
