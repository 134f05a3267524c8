/** Decides which test files may run beside each other. */
import type { Folder, TestFile } from "./test-folders.ts";

/** Test files that run in one process. */
export type Group = readonly TestFile[];

/** Groups that run in their order, this many at a time. */
export interface Lane {
  readonly groups: readonly Group[];
  readonly atOnce: number;
  /** This many more may start while the machine is mostly idle. */
  readonly spare?: number;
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
  /** These keep only virtual time, so they can wait for whatever processor time is left, until `waiting` has ended. */
  readonly fillers: readonly Group[];
  /** Tests of processes, which spend much of their time waiting. They start when `computed` has ended. */
  readonly waiting: Phase;
  /** These need the whole machine, and come last. */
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
  // At low priority, a group with half of the long tests would come close to the time limit of one process.
  const longGroups = (runsAll ? 4 : 2) * processors;
  return {
    inCluster: clusterPhases(all.filter(({ component }) => component === "k8s")),
    paced: [each(inFolders(files, "paced"))],
    // These files are mostly idle, so two fit beside a paced one. Containers are costly to start, and share one lane.
    longSlots: [each(longSlots.filter(usesEngine)), each(longSlots.filter((file) => !usesEngine(file)))],
    computed: [...together(inFolders(files, "unit"), processors), ...each(inFolders(files, "batch")).groups],
    fillers: together(inFolders(files, "simulated", "long"), longGroups),
    // The short files come last, and fill the gaps.
    waiting: [
      { ...each(inFolders(own, "runs", "process"), 2 * processors + 1), spare: processors },
      each(inFolders(needing, "runs")),
    ],
    busy: [
      // The many short files with containers come last, and fill the gaps.
      [each(containersLast, processors + 1)],
      [each(withComponent.filter(usesBrowser), processors)],
      [each(inFolders(files, "alone", "thorough"))],
    ],
  };
}

function clusterPhases(files: readonly TestFile[]): Schedule["inCluster"] {
  if (files.length === 0) return null;
  // The cluster itself needs much processor time, so a third run would starve the others.
  return {
    busy: [each(inFolders(files, "process", "batch", "unit", "long", "simulated"), 2)],
    paced: [
      [each(inFolders(files, "long-slots"), 2)],
      [each(inFolders(files, "paced")), each(inFolders(files, "runs"))],
      // The cluster may need minutes to recover from a test that runs alone.
      [each(inFolders(files, "thorough", "alone"))],
    ],
  };
}
