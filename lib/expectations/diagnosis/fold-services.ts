import type { RunEvent } from "../../model/events/events.ts";
import type { Absence } from "../../model/evidence/folds/timeline.ts";
import type { ServiceHistory } from "./history.ts";

type ServiceEvent = Extract<RunEvent, { readonly type: `service.${string}` }>;

/** Builds the history of each service, up to the time `end`. */
export function foldServices(
  events: readonly RunEvent[],
  names: readonly string[],
  end: number,
): readonly ServiceHistory[] {
  const all = events.filter((event): event is ServiceEvent => event.type.startsWith("service.") && event.t <= end);
  return names.map((name) => {
    const own = all.filter(({ service }) => service === name);
    const crashes = own.filter((event) => event.type === "service.ended" && !event.expected);
    return {
      name,
      starts: own.filter(({ type }) => type === "service.started").length,
      steps: own.map((event) => ({ t: event.t, text: textOf(event) })),
      absences: absencesOf(own, end),
      offences: crashes.map(({ t }) => ({ t, cause: "exited" as const })),
    };
  });
}

function absencesOf(events: readonly ServiceEvent[], end: number): readonly Absence[] {
  const absences: Absence[] = [];
  let open: Omit<Absence, "to"> | null = { cause: "ended", from: 0 };
  for (const event of events) {
    if (event.type === "service.started") continue;
    const isResumed = event.type === "service.paused" && !event.paused;
    // Ignore a resume if the service isn't paused. Stopping a paused service records the stop first, and then a resume.
    if (isResumed && open?.cause !== "paused") continue;
    if (open) absences.push({ ...open, to: event.t });
    open = isResumed || event.type === "service.ready" ? null : { cause: CAUSES[event.type], from: event.t };
  }
  return open ? [...absences, { ...open, to: end }] : absences;
}

const CAUSES = { "service.ended": "ended", "service.paused": "paused" } as const;

function textOf(event: ServiceEvent): string {
  switch (event.type) {
    case "service.started":
      return `started (${event.handle})`;
    case "service.ready":
      return "was ready";
    case "service.ended":
      return `ended: ${event.why}`;
    case "service.paused":
      return event.paused ? "was paused" : "was resumed";
  }
}
