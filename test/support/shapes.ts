import type { Exchange } from "../../lib/nodes/logos/assumptions/answers.ts";

/** Returns the method, the path without ids and query, and the status of an exchange. */
export const routeOf = ({ method, path, status }: Exchange): string =>
  `${method} ${path.replace(/\?.*/, "").replace(/\b[\da-f]{64}\b/, ":id")} ${status}`;

/**
 * Maps each place in a set of answers to the forms that it has there: an object's keys, an enumeration's value, or a
 * type. Each kind of operation, proof and event is a place of its own.
 */
export function shapesOf(exchanges: readonly Exchange[]): Map<string, Set<string>> {
  const shapes = new Map<string, Set<string>>();
  const note = (place: string, form: string) => void shapes.set(place, (shapes.get(place) ?? new Set()).add(form));
  function visit(value: unknown, place: string): void {
    if (typeof value !== "object" || value === null) {
      const isWord = typeof value === "string" && /^[A-Z][A-Za-z]+$/.test(value);
      return note(place, value === null ? "null" : isWord ? `"${value}"` : typeof value);
    }
    if (Array.isArray(value)) {
      note(place, "list");
      for (const item of value) visit(item, `${place}[]`);
      return;
    }
    const keys = Object.keys(value);
    const isMap = keys.every((key) => /^(\d+|[\da-f]{64})$/.test(key));
    const isVariant = keys.length === 1 && /^[A-Z]/.test(keys.join());
    const own = "opcode" in value ? `${place}(${value.opcode})` : place;
    note(own, isMap ? "map" : isVariant ? "variant" : `{${keys.sort().join(" ")}}`);
    for (const [key, item] of Object.entries(value)) visit(item, `${own}.${isMap ? "*" : key}`);
  }
  for (const exchange of exchanges) visit(JSON.parse(exchange.answer), `${routeOf(exchange)} `);
  return shapes;
}
