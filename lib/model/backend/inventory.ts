/**
 * The creator of a resource: the run, one of its faults, the guardian (the run's clean-up process) or something outside
 * the run.
 */
export type MadeBy = "run" | "fault" | "guardian" | "foreign";

export interface InventoryItem {
  readonly kind: "process" | "container" | "network" | "volume" | "kubernetes" | "filter" | "socket" | "file";
  /** An id that is unique within the run, such as `pid 4711 @ 123456` for a process. */
  readonly id: string;
  /** A human-readable name, such as `validator-0, start 2`. */
  readonly name: string;
  readonly by: MadeBy;
}

/** Records everything that a run creates outside its own process, with one item for each start of a process. */
export interface Inventory {
  /** Adds an item as soon as it has an id. `gone` must check the real resource, not a cached record. */
  add(item: InventoryItem, gone: () => Promise<boolean>): void;
  /** Notes that something outside the run removed this item. */
  removedByOthers(id: string): void;
}

/** The inventory in `run.json`. `removed` counts items that no longer exist. */
export interface InventorySummary {
  readonly created: number;
  readonly removed: number;
  readonly items: readonly (InventoryItem & {
    readonly removed: boolean;
    /** Set only if something outside the run removed the resource. */
    readonly removedBy?: "foreign";
  })[];
}
