import { cleanStop } from "../../expectations/clean-stop.ts";
import { logErrors } from "../../expectations/log-errors.ts";
import type { SelftestCase } from "./case.ts";

/** Nodes that follow the chain normally, and whose defects show only in their logs or when they stop. */
export const HEALTH_CASES: readonly SelftestCase[] = [
  {
    name: "panic-in-task",
    what: "a task of one node panics, and the process lives on",
    caught: { expectation: logErrors.kind, names: [/validator-2 panicked at \S+ in metrics/] },
    misbehaviour: { kind: "panic-in-task", fromSlot: 20 },
    nodes: [2],
  },
  {
    name: "keep-logging-errors",
    what: "one node keeps logging an error that healthy nodes don't log",
    caught: { expectation: logErrors.kind, names: [/\d+ errors of validator-2, .*could not compact the store/] },
    misbehaviour: { kind: "keep-logging-errors" },
    nodes: [2],
    extend: (it) => it.expect("log-errors", { failOnUnusual: true }),
  },
  {
    name: "hang-at-stop",
    what: "one node runs on when it is asked to stop at the end",
    caught: { expectation: cleanStop.kind, names: [/validator-2 was still running \S+ after SIGTERM at the end/] },
    misbehaviour: { kind: "hang-at-stop" },
    nodes: [2],
  },
  {
    name: "crash-at-stop",
    what: "one node exits with an error when it is stopped for a restart",
    caught: { expectation: cleanStop.kind, names: [/validator-2 ended with exit code 70 after SIGTERM at \d/] },
    misbehaviour: { kind: "crash-at-stop" },
    nodes: [2],
    extend: (it) => it.enableNodeControl().chaosWith((chaos) => chaos.restart({ at: "20s", targets: "validator-2" })),
  },
];
