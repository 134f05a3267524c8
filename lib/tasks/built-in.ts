import { resolve } from "node:path";
import { CodedError } from "../core/errors.ts";
import { leftOf, presentRuns, removalText, removeRun } from "../deployers/present-runs.ts";
import type { Task } from "../model/task.ts";
import { task } from "../plan/task.ts";
import { buildBundle } from "./bundle/build-bundle.ts";
import { setupCircuits } from "./circuits/setup-circuits.ts";
import { BACKEND_NAMES, BACKENDS, doctorName } from "./doctor/check.ts";
import { buildImageTask } from "./image/build-image.ts";
import { loadImageTask } from "./image/load-image.ts";
import { pushImageTask } from "./image/push-image.ts";
import { k8sRbac } from "./kubernetes/k8s-rbac.ts";
import { setupNode } from "./node/setup-node.ts";
import { testCopy } from "./node/test-copy.ts";
import { setupObservability } from "./observability/setup-observability.ts";
import { writeDashboards } from "./observability/write-dashboards.ts";
import { oneOf, yesOrNo } from "./option-checks.ts";

/** Runs `nomos-run doctor` as a task, so that a scenario can check the machine before it deploys. */
const doctor = task("doctor", {
  description: "Check that this machine is ready for a backend",
  options: {
    backend: {
      summary: `one of ${BACKEND_NAMES.join(", ")}`,
      default: "local",
      check: (value) => (BACKENDS.some((one) => one === value) ? undefined : oneOf(BACKEND_NAMES)(value)),
    },
  },
  steps: ({ options }) => [`check what the backend ${options["backend"]} needs`],
  recipe: "1",
  async run({ env, folder, clock, options, note }) {
    // Imported lazily: every plan loads this task, but few run it.
    const { diagnose } = await import("./doctor/doctor.ts");
    const place = { env, folder, out: resolve(folder, ".nomos-run/runs"), clock };
    const [asked] = await diagnose(place, doctorName(options["backend"]));
    const lacking = (asked?.findings ?? []).filter(({ found }) => !found);
    for (const { what, detail } of lacking) note(`${what}: ${detail}`);
    if (asked?.canRun) return;
    const needed = lacking.filter((finding) => finding.needed).map(({ what, detail }) => `${what}: ${detail}`);
    throw new CodedError("NR-TASK-FAILED", `${options["backend"]} can't run here: ${needed.join("; ")}`, {
      hint: `nomos-run doctor ${options["backend"]} shows how to fix these problems.`,
    });
  },
});

/** Runs `nomos-run clean` as a task. */
const clean = task("clean", {
  description: "Remove the processes and containers left behind by finished runs and tasks",
  options: {
    all: {
      summary: "yes: also remove runs that were kept on purpose",
      default: "no",
      check: yesOrNo,
    },
  },
  steps: ({ options }) => [
    `remove processes, containers and networks of ${options["all"] === "yes" ? "kept runs and leftovers" : "leftovers"}`,
  ],
  recipe: "1",
  async run({ clock, env, options, note, progress }) {
    const { runs, engine, unreachable, noCluster } = await presentRuns(env, clock);
    if (unreachable) note(`can't check containers: ${unreachable.message}`);
    if (noCluster) note(`can't check pods: ${noCluster.message}`);
    const chosen = runs.filter(({ state }) => state === "leftover" || (options["all"] === "yes" && state === "kept"));
    for (const { runId, inCluster } of chosen) {
      progress(`removing ${runId}`);
      const removal = await removeRun(runId, engine, clock, { inCluster });
      note(`${runId}: ${removalText(removal) ?? "nothing was left"}`);
      const left = leftOf(removal);
      if (left.length === 0) continue;
      const rest = left.map(({ what }) => what).join(", ");
      throw new CodedError("NR-TASK-FAILED", `${runId} could not be removed completely; remaining: ${rest}`, {
        hint: `Remove the rest with: ${left.map(({ remove }) => remove).join("; ")}`,
      });
    }
    if (chosen.length === 0) note("nothing to remove");
  },
});

/** The built-in tasks by name. */
export const BUILT_IN_TASKS: ReadonlyMap<string, Task> = new Map(
  [
    setupNode,
    testCopy,
    setupCircuits,
    buildBundle,
    buildImageTask,
    loadImageTask,
    pushImageTask,
    k8sRbac,
    setupObservability,
    writeDashboards,
    doctor,
    clean,
  ].map((task) => [task.name, task]),
);
