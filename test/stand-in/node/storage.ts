import { createHash } from "node:crypto";
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { Chain } from "../chain/chain.ts";
import { fork } from "../chain/fork.ts";
import type { Mempool } from "../chain/mempool.ts";
import type { Rules } from "../chain/rules.ts";
import type { Block, Transaction } from "../chain/types.ts";
import { isChanged, STATE_FORMAT } from "../command/formats.ts";
import { hasForks } from "../command/version.ts";
import type { UserConfig } from "../config/user.ts";

/** Thrown if the node can't use its state folder. */
export class StorageError extends Error {}

/** A block, or the id of one that became final. */
type Line = { block: Block } | { final: string };

/** Stores blocks in an append-only file, so that a kill loses at most the last line. */
export class Storage {
  private readonly folder: string;
  private readonly file: string;
  /** When the last block was stored, or 0 if this is a new folder. */
  readonly lastWrite: number;

  constructor({ state, storage }: UserConfig) {
    // The real node spells the path this way, including in its messages.
    this.folder = `${state.base_folder}/${storage.backend.folder_name}`;
    this.file = join(this.folder, "blocks.ndjson");
    if (existsSync(this.folder) && !statSync(this.folder).isDirectory()) {
      const reason = '`Os { code: 17, kind: AlreadyExists, message: "File exists" }`';
      throw new StorageError(`Failed to create RocksDB directory: ${reason}.`);
    }
    if (isChanged("forgets-state")) rmSync(this.folder, { recursive: true, force: true });
    mkdirSync(this.folder, { recursive: true });
    const mark = join(this.folder, "FORMAT");
    const format = existsSync(mark) && readFileSync(mark, "utf8");
    if (!format) writeFileSync(mark, STATE_FORMAT);
    else if (format !== STATE_FORMAT) throw new StorageError(`the state has format ${format}, not ${STATE_FORMAT}`);
    const applied = join(this.folder, "FORK");
    if (hasForks() && !existsSync(applied)) writeFileSync(applied, fork.digest);
    if (hasForks() && readFileSync(applied, "utf8") !== fork.digest) {
      throw new StorageError(`the tip was applied under fork ${readFileSync(applied, "utf8")}, not ${fork.digest}`);
    }
    this.lastWrite = existsSync(this.file) ? statSync(this.file).mtimeMs : 0;
  }

  /** Takes a lock that is released when the process exits, even if it is killed. */
  async lock(): Promise<void> {
    const path = `${this.folder}/LOCK`;
    writeFileSync(path, "");
    const name = createHash("sha256").update(realpathSync(path)).digest("hex");
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    // An abstract socket name isn't a file, so Linux frees it as soon as the process exits.
    const server = createServer().once("error", reject).listen(`\0stand-in-${name}`, resolve);
    server.unref();
    await promise.catch(() => {
      throw new StorageError(`IO error: While lock file: ${path}: Resource temporarily unavailable`);
    });
  }

  /** Resumes the stored chain, even if its genesis differs. If nothing is stored, starts from this genesis. */
  load(genesis: Block, rules: Rules): Chain {
    const lines = this.read();
    const [first, ...rest] = lines;
    if (!first || !("block" in first)) this.append({ block: genesis });
    const chain = new Chain(first && "block" in first ? first.block : genesis, rules);
    for (const line of rest) {
      if ("block" in line) chain.add(line.block);
      else {
        const entry = chain.entries.get(line.final);
        if (entry && entry.height > chain.final.height) chain.finaliseUpTo(entry);
      }
    }
    if (isChanged("forgets-epoch-bytes")) forgetBytes(chain);
    chain.on("block", ({ block }) => this.append({ block }));
    chain.on("final", ({ id }) => this.append({ final: id }));
    return chain;
  }

  /** Restores the mempool that was saved at the last clean stop, and saves the mempool again at the next clean stop. */
  keep(mempool: Mempool): void {
    const file = join(this.folder, "mempool.json");
    const saved = existsSync(file) && !isChanged("forgets-mempool") ? readFileSync(file, "utf8") : "[]";
    rmSync(file, { force: true });
    for (const transaction of JSON.parse(saved) as Transaction[]) mempool.add(transaction);
    process.once("exit", () => {
      try {
        if (mempool.waiting.size > 0) writeFileSync(file, JSON.stringify([...mempool.waiting.values()]));
      } catch {
        // The disk may be full or gone, and half a file must not break the next start.
        rmSync(file, { force: true });
      }
    });
  }

  private read(): Line[] {
    if (!existsSync(this.file)) return [];
    const content = readFileSync(this.file, "utf8");
    const whole = content.slice(0, content.lastIndexOf("\n") + 1);
    if (whole.length < content.length) truncateSync(this.file, Buffer.byteLength(whole));
    return whole
      .split("\n")
      .filter(Boolean)
      .map((line) => JSON.parse(line) as Line);
  }

  private append(line: Line): void {
    appendFileSync(this.file, `${JSON.stringify(line)}\n`);
  }
}

/**
 * Makes the epoch's count of stored bytes restart from 0 at the final block, as if the saved ledger lacked that count.
 */
function forgetBytes({ entries, final }: Chain): void {
  const { epoch, epochBytes, height } = final;
  for (const entry of entries.values())
    if (entry.epoch === epoch && entry.height >= height) entry.epochBytes -= epochBytes;
}
