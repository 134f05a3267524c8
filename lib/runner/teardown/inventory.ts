import { CodedError } from "../../core/errors.ts";
import type { Inventory, InventoryItem, InventorySummary } from "../../model/backend/inventory.ts";
import type { EventSink } from "../../model/events/events.ts";

/** Records what a run creates, and checks that it is gone. */
export class RunInventory implements Inventory {
  readonly #events: EventSink;
  readonly #taken = new Set<string>();
  readonly #entries: { item: InventoryItem; gone: () => Promise<boolean> }[] = [];

  constructor(events: EventSink) {
    this.#events = events;
  }

  add(item: InventoryItem, gone: () => Promise<boolean>): void {
    this.#entries.push({ item, gone });
    this.#events.emit("inventory.created", { ...item });
  }

  removedByOthers(id: string): void {
    this.#taken.add(id);
    this.#events.emit("inventory.removed", { id, removed: true, by: "foreign" });
  }

  /** Lists every item as present. */
  unaudited(): InventorySummary {
    const items = this.#entries.map(({ item }) => ({ ...item, removed: false }));
    return { created: items.length, removed: 0, items };
  }

  /** Checks every item and records whether it is gone. An item that can't be checked counts as a leftover. */
  async audit(): Promise<InventorySummary> {
    const items = await Promise.all(
      this.#entries.map(async ({ item, gone }) => {
        // The check can fail, for example when the Docker Engine is down.
        const removed = await gone().catch(() => false);
        const taken = this.#taken.has(item.id);
        if (!taken) this.#events.emit("inventory.removed", { id: item.id, removed });
        return { ...item, removed, ...(taken && { removedBy: "foreign" as const }) };
      }),
    );
    return { created: items.length, removed: items.filter((item) => item.removed).length, items };
  }
}

/**
 * Returns an error for each resource that wasn't removed. Kubernetes objects share one error, because they share a
 * cause.
 */
export function leftovers({ items }: InventorySummary): CodedError[] {
  const left = items.filter(({ removed }) => !removed);
  const [first, ...others] = left.filter(({ kind }) => kind === "kubernetes");
  const named = left.filter((item) => item.kind !== "kubernetes" || item === first);
  return named.map(({ kind, id, name }) => {
    const verb = kind === "kubernetes" && others.length > 0 ? `and ${others.length} more are` : "is";
    return new CodedError("NR-RUN-LEFTOVER", `${kind} ${id} (${name}) ${verb} still there after the teardown`, {
      hint: "Remove it with: nomos-run clean",
    });
  });
}
