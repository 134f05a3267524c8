import { existsSync, mkdirSync } from "node:fs";
import { dirname } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { bytesToHex, hexToBytes } from "../../../core/bytes.ts";
import { CodedError, errorText } from "../../../core/errors.ts";
import { decodeBlock, decodeShare, encodeBlock, encodeShare } from "../../../model/chain/binary.ts";
import type { LinkConditions } from "../../../model/chain/http/link-conditions.ts";
import type { HeaderId } from "../../../model/chain/types.ts";
import type { PersistRecord, Snapshot } from "../machine/types.ts";

/** "NRun" in ASCII. Identifies the file as a nomos-run store in SQLite's header. */
const APPLICATION_ID = 0x4e52_756e;
/** Increment this whenever the tables change. Files with a different version are rejected. */
const SCHEMA_VERSION = 1;

const SCHEMA = `
  CREATE TABLE owner (name TEXT NOT NULL, genesis BLOB NOT NULL);
  CREATE TABLE blocks (id BLOB PRIMARY KEY, height INTEGER NOT NULL, bytes BLOB NOT NULL);
  CREATE INDEX blocks_by_height ON blocks (height);
  CREATE TABLE proposed (slot INTEGER PRIMARY KEY);
  CREATE TABLE chain (one INTEGER PRIMARY KEY CHECK (one = 1), tip BLOB NOT NULL, lib BLOB NOT NULL);
  CREATE TABLE shares (blob BLOB NOT NULL, share INTEGER NOT NULL, bytes BLOB NOT NULL, PRIMARY KEY (blob, share));
  CREATE TABLE sampled (blob BLOB PRIMARY KEY) WITHOUT ROWID;
  CREATE TABLE links (one INTEGER PRIMARY KEY CHECK (one = 1), conditions TEXT NOT NULL);
`;

/** The node and network that a store belongs to. No other node may open it. */
export interface StoreOwner {
  readonly name: string;
  readonly genesis: HeaderId;
}

/**
 * The node's state on disk: an SQLite file with a write-ahead log. Commits aren't synced to disk. That is safe even
 * with kill -9, because the data has reached the kernel when COMMIT returns. Only a crash of the whole machine can lose
 * data, and that ends the testnet anyway.
 */
export class Store {
  readonly #database: DatabaseSync;
  readonly #write: (record: PersistRecord) => void;

  private constructor(database: DatabaseSync) {
    this.#database = database;
    this.#write = prepareWriter(database);
  }

  /**
   * Opens the file, or creates it.
   * @throws CodedError NR-NODE-STORE for a file that isn't a store, has another schema version, or belongs to another
   *   node or network
   */
  static open(path: string, owner: StoreOwner): Store {
    let database: DatabaseSync | undefined;
    try {
      mkdirSync(dirname(path), { recursive: true });
      database = new DatabaseSync(path);
      database.exec("PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF; PRAGMA cache_size = -512;");
      prepareSchema(database, path, owner);
      return new Store(database);
    } catch (error) {
      database?.close();
      throw error instanceof CodedError ? error : unusable(path, errorText(error));
    }
  }

  /** Writes all records in one transaction. */
  commit(records: readonly PersistRecord[]): void {
    this.#database.exec("BEGIN IMMEDIATE");
    try {
      for (const record of records) this.#write(record);
      this.#database.exec("COMMIT");
    } catch (error) {
      this.#database.exec("ROLLBACK");
      throw error;
    }
  }

  /** Reads everything that was committed. */
  snapshot(): Snapshot {
    const all = (sql: string) => this.#database.prepare(sql).all() as Record<string, unknown>[];
    const [chain] = all("SELECT tip, lib FROM chain");
    const [proposed] = all("SELECT max(slot) AS slot FROM proposed");
    return {
      lastProposedSlot: (proposed?.slot as number | null) ?? -1,
      blocks: all("SELECT bytes FROM blocks ORDER BY height, rowid").map((row) => decodeBlock(blobOf(row.bytes))),
      tip: chain ? bytesToHex(blobOf(chain.tip)) : null,
      lib: chain ? bytesToHex(blobOf(chain.lib)) : null,
      shares: all("SELECT bytes FROM shares").map((row) => decodeShare(blobOf(row.bytes))),
      sampled: all("SELECT blob FROM sampled").map((row) => bytesToHex(blobOf(row.blob))),
    };
  }

  /** Returns a stored block's height; 0 for any other id, since genesis isn't stored. */
  heightOf(id: HeaderId): number {
    const row = this.#database.prepare("SELECT height FROM blocks WHERE id = ?").get(hexToBytes(id));
    return (row?.height as number | undefined) ?? 0;
  }

  /** Returns the link conditions set at run time; null if none were set. */
  links(): Readonly<Record<string, LinkConditions>> | null {
    const row = this.#database.prepare("SELECT conditions FROM links").get();
    return row ? (JSON.parse(row.conditions as string) as Record<string, LinkConditions>) : null;
  }

  setLinks(links: Readonly<Record<string, LinkConditions>>): void {
    this.#database.prepare("INSERT OR REPLACE INTO links (one, conditions) VALUES (1, ?)").run(JSON.stringify(links));
  }

  close(): void {
    this.#database.close();
  }
}

/**
 * Makes the named node the owner of a copied store. Drops the stored link conditions, because they belong to the run
 * that set them.
 * @throws CodedError NR-NODE-STORE
 */
export function handOver(path: string, name: string): void {
  if (!existsSync(path)) throw unusable(path, "it doesn't exist");
  let database: DatabaseSync | undefined;
  try {
    database = new DatabaseSync(path);
    database.prepare("UPDATE owner SET name = ?").run(name);
    database.exec("DELETE FROM links");
  } catch (error) {
    throw unusable(path, errorText(error));
  } finally {
    database?.close();
  }
}

function prepareWriter(database: DatabaseSync) {
  // No OR IGNORE: proposing in the same slot twice must fail here, even if the state machine has a bug.
  const proposed = database.prepare("INSERT INTO proposed (slot) VALUES (?)");
  const block = database.prepare("INSERT OR IGNORE INTO blocks (id, height, bytes) VALUES (?, ?, ?)");
  const tip = database.prepare("INSERT OR REPLACE INTO chain (one, tip, lib) VALUES (1, ?, ?)");
  const share = database.prepare("INSERT OR IGNORE INTO shares (blob, share, bytes) VALUES (?, ?, ?)");
  const sampled = database.prepare("INSERT OR IGNORE INTO sampled (blob) VALUES (?)");
  return (record: PersistRecord) => {
    switch (record.type) {
      case "proposed":
        return proposed.run(record.slot);
      case "block":
        return block.run(hexToBytes(record.block.id), record.height, encodeBlock(record.block));
      case "tip":
        return tip.run(hexToBytes(record.tip), hexToBytes(record.lib));
      case "share":
        return share.run(hexToBytes(record.share.blob), record.share.index, encodeShare(record.share));
      case "sampled":
        return sampled.run(hexToBytes(record.blob));
    }
  };
}

function prepareSchema(database: DatabaseSync, path: string, owner: StoreOwner): void {
  const pragma = (name: string) => Object.values(database.prepare(`PRAGMA ${name}`).get() ?? {})[0] as number;
  const tables = database.prepare("SELECT count(*) AS n FROM sqlite_schema").get()?.n as number;
  if (tables === 0) return createSchema(database, owner);

  if (pragma("application_id") !== APPLICATION_ID) throw unusable(path, "it is another program's SQLite file");
  const version = pragma("user_version");
  if (version !== SCHEMA_VERSION) {
    throw unusable(path, `it has schema ${version}, but this build needs schema ${SCHEMA_VERSION}`);
  }
  const row = database.prepare("SELECT name, genesis FROM owner").get();
  const genesis = bytesToHex(blobOf(row?.genesis));
  if (row?.name !== owner.name) throw unusable(path, `it belongs to ${row?.name}, not to ${owner.name}`);
  if (genesis !== owner.genesis) {
    throw unusable(path, `it belongs to the network with genesis ${genesis}, not ${owner.genesis}`);
  }
}

/** Creates the tables in one transaction, so that a killed process never leaves a partial schema. */
function createSchema(database: DatabaseSync, owner: StoreOwner): void {
  database.exec(`BEGIN IMMEDIATE; ${SCHEMA}
    PRAGMA application_id = ${APPLICATION_ID}; PRAGMA user_version = ${SCHEMA_VERSION};`);
  database.prepare("INSERT INTO owner (name, genesis) VALUES (?, ?)").run(owner.name, hexToBytes(owner.genesis));
  database.exec("COMMIT");
}

function blobOf(value: unknown): Uint8Array {
  if (value instanceof Uint8Array) return value;
  throw new TypeError("the store is corrupt: a BLOB column contains another type");
}

function unusable(path: string, why: string): CodedError {
  return new CodedError("NR-NODE-STORE", `can't use ${path}: ${why}`, {
    hint: "Give the node another state file, or delete this one to start again from genesis.",
  });
}
