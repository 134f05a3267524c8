import type { PlannedTask } from "../../model/plan.ts";
import type { Task } from "../../model/task.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import { didYouMean } from "../nearest.ts";
import { isSecret, meaningOf, validationError, withoutSecrets } from "../task.ts";
import type { Customs, WrittenDocument } from "../written.ts";
import type { CheckContext } from "./context.ts";

/** Returns the tasks of a scenario in the plan's format. */
export function plannedSetup({ setup }: WrittenDocument, customs: Customs): PlannedTask[] {
  return setup.map(({ task: name, options }) => {
    const task = customs.tasks.get(name);
    // The builder can't look up a task that is given by name, so replace its secret options with placeholders here.
    return { task: name, options: task ? withoutSecrets(task, options) : { ...options }, custom: task !== undefined };
  });
}

/** Checks the names of tasks that run before deployment, and the options that are given. */
export function checkSetup({ plan: { setup = [] }, customs, registry }: CheckContext): readonly ValidationError[] {
  if (setup.length === 0) return [];
  const known = new Map([...registry.tasks(), ...customs.tasks]);
  return setup.flatMap(({ task: name, options }, i) => {
    const task = known.get(name);
    if (task) return optionValidationErrors(task, options, `setup.${i}`);
    const hint = `${didYouMean(name, [...known.keys()])}This file, or nomos.tasks.ts next to it, can export custom tasks.`;
    return [{ code: "NR-TASK-UNKNOWN" as const, path: `setup.${i}`, message: `there is no task ${name}`, hint }];
  });
}

function optionValidationErrors(task: Task, options: PlannedTask["options"], path: string): ValidationError[] {
  const names = Object.keys(task.options);
  return Object.entries(options).flatMap(([name, written]) => {
    const refuse = (message: string, hint: string, at = path): ValidationError[] => [
      { code: "NR-TASK-OPTION", path: at, message, hint },
    ];
    const option = names.includes(name) ? task.options[name] : undefined;
    if (!option) {
      const hint =
        names.length === 0 ? "It has no options." : `${didYouMean(name, names)}Options: ${names.join(", ")}.`;
      return refuse(`task ${task.name} has no option ${name}`, hint);
    }
    const value = meaningOf(task, name, written);
    const secret = isSecret(name, option);
    if (secret && value === written && value !== "") {
      const message = `the option ${name} of task ${task.name} is secret, but plans are recorded`;
      const hint = `Set ${option.variable ?? "the variable that the scenario reads"} instead.`;
      return refuse(message, hint, `${path}.options.${name}`);
    }
    const wrong = value === null ? undefined : validationError(option, value);
    if (wrong === undefined) return [];
    const shown = secret ? "with this value" : JSON.stringify(value);
    return refuse(`task ${task.name} can't use ${name} ${shown}: it ${wrong}`, `${name} is: ${option.summary}.`);
  });
}
