import type { RunContext } from "../../model/run-context.ts";

/** A node may still work on the test peer's last message this long after it, in ms. */
const LINGERS_MS = 15_000;

/** Returns a predicate for the errors that nodes log when they refuse the test peer's messages during its visits. */
export function provokedErrors({ nodeKind, plan, recorded = [] }: RunContext): (message: string, t: number) => boolean {
  const joins = recorded.filter((event) => event.type === "peer.joined" && event.source !== undefined);
  const pattern = joins.length > 0 ? nodeKind.peer?.(plan).provoked : undefined;
  if (!pattern) return () => false;
  const heals = recorded.filter((event) => event.type === "links.set" && event.conditions.length === 0);
  const visits = joins.map(({ t, seq }) => ({ from: t, to: heals.find((heal) => heal.seq > seq)?.t ?? Infinity }));
  return (message, t) => pattern.test(message) && visits.some(({ from, to }) => from <= t && t <= to + LINGERS_MS);
}
