import { must } from "../core/errors.ts";
import { systemClock } from "../host/machine/system-clock.ts";
import type { EventSink } from "../model/events/events.ts";
import type { Plan } from "../model/plan.ts";
import type { TaskEvent } from "../model/task.ts";
import { runTasks } from "../tasks/run-tasks.ts";
import type { TaskRunner } from "../tasks/task-context.ts";

/** Minimum interval between a task's progress events. */
const PROGRESS_EVERY_MS = 2_000;

/**
 * Runs the tasks that a plan needs.
 * @param events null in a simulation, whose event stream must be reproducible
 * @param onNote gets the tasks' notes instead
 * @throws CodedError NR-TASK-*, NR-HOST-*; the signal's reason when it aborts
 */
export async function runSetup(
  setup: NonNullable<Plan["setup"]>,
  runner: Omit<TaskRunner, "clock" | "force" | "report">,
  events: EventSink | null,
  onNote?: (text: string) => void,
): Promise<void> {
  const asked = setup.map(({ task, options }) => ({ task: must(runner.known.get(task), `task ${task}`), options }));
  const showNote = (event: TaskEvent) => event.type === "note" && onNote?.(`${event.task}: ${event.text}`);
  const report = events ? recorderOf(events) : showNote;
  await runTasks(asked, { ...runner, clock: systemClock, force: false, report });
}

/** Returns a function that turns the tasks' events into events of the run. */
function recorderOf(events: EventSink): (event: TaskEvent) => void {
  let nextAt = 0;
  return (event) => {
    const { task } = event;
    switch (event.type) {
      case "started":
        nextAt = systemClock.now() + PROGRESS_EVERY_MS;
        return events.emit("task.started", { task, options: { ...event.options } });
      case "note":
        return events.emit("task.note", { task, text: event.text });
      case "ended":
        return events.emit("task.ended", { task, outcome: event.outcome, why: event.why, ms: event.ms });
      default:
        if (systemClock.now() < nextAt) return;
        nextAt = systemClock.now() + PROGRESS_EVERY_MS;
        return events.emit("task.progress", { task, text: event.text });
    }
  };
}
