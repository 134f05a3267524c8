import { extname } from "node:path";
import { Worker } from "node:worker_threads";
import { CodedError, errorText } from "../../core/errors.ts";
import { sumBy } from "../../core/statistics/sum.ts";
import { EncodedTx } from "../../model/chain/encoded-tx.ts";
import type { SignAhead, SignedAhead, SigningRow } from "../../model/sign-ahead.ts";
import { keepYoungGenerationSmall } from "../runtime/lean-heap.ts";
import { embeddedFile, insideExecutable } from "../runtime/self.ts";

/** The number of transfers that are signed in advance for each wallet. */
const AHEAD = 2;

/**
 * Signs transfers in a worker thread, so that the main thread is free to send them. Each row (a wallet's chain of
 * transfers) is signed at most `ahead` transfers in advance.
 */
export function startSigningAhead(rows: readonly SigningRow[], ahead = AHEAD): SignAhead {
  // Keep V8's young generation small. Signed transfers survive many garbage collections, and copying megabytes of them
  // would delay sending by 20 ms.
  keepYoungGenerationSmall();
  return new SigningThread(rows, ahead);
}

/** A reference to a transfer in a batch. It is kept small because the garbage collector copies it. */
interface Waiting {
  readonly index: number;
  readonly batch: Pick<SigningBatch, "ids" | "bytes" | "ends">;
  /** The transfer's position in the batch. */
  readonly at: number;
}

class SigningThread implements SignAhead {
  readonly #queues: Waiting[][];
  /**
   * For each wallet, the index of the next transfer to be requested. The last element is a counter that wakes the
   * worker.
   */
  readonly #wanted: Int32Array;
  readonly #wakeAfter: number;
  readonly #worker: Worker;
  readonly #failure = new AbortController();
  #asked = 0;
  #closed = false;

  constructor(rows: readonly SigningRow[], ahead: number) {
    this.#queues = rows.map(() => []);
    this.#wanted = new Int32Array(new SharedArrayBuffer(4 * (rows.length + 1)));
    // Wake the worker only when half of the presigned transfers are used, or it would constantly compete for a core.
    this.#wakeAfter = Math.ceil((rows.length * ahead) / 2);
    this.#worker = startWorker({ rows, ahead, wanted: this.#wanted });
    this.#worker.on("message", (batch: SigningBatch) => this.#receive(batch));
    this.#worker.on("error", (error) => this.#fail(errorText(error), error));
    this.#worker.on("exit", (code) => this.#fail(`it exited with code ${code}`));
  }

  get failed(): AbortSignal {
    return this.#failure.signal;
  }

  take(row: number, index: number): SignedAhead | undefined {
    const queue = this.#queues[row] ?? [];
    // Drop transfers that arrived too late: the caller has already signed them itself.
    while (queue[0] && queue[0].index < index) queue.shift();
    if (index >= Atomics.load(this.#wanted, row)) this.#passed(row, index);
    const [first] = queue;
    if (first?.index !== index) return undefined;
    queue.shift();
    return transferOf(first);
  }

  get waiting(): number {
    return sumBy(this.#queues, (queue) => queue.length);
  }

  async close(): Promise<void> {
    this.#closed = true;
    await this.#worker.terminate();
  }

  #passed(row: number, index: number): void {
    Atomics.store(this.#wanted, row, index + 1);
    if (++this.#asked % this.#wakeAfter > 0) return;
    const wakes = this.#wanted.length - 1;
    Atomics.add(this.#wanted, wakes, 1);
    Atomics.notify(this.#wanted, wakes);
  }

  #receive({ rows, indexes, ids, bytes, ends }: SigningBatch): void {
    // Convert to a Buffer once here, or the socket would convert each transfer separately.
    const batch = { ids, ends, bytes: Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length) };
    for (let at = 0; at < rows.length; at++) {
      this.#queues[rows[at] as number]?.push({ index: indexes[at] as number, batch, at });
    }
  }

  #fail(why: string, cause?: unknown): void {
    if (this.#closed || this.#failure.signal.aborted) return;
    const message = `the thread that signs transactions in advance has stopped: ${why}`;
    this.#failure.abort(
      new CodedError("NR-HOST-SIGNER", message, {
        hint: "Try the run again. This thread is used only at 200 transactions per second or more.",
        cause,
      }),
    );
  }
}

function transferOf({ batch: { ids, ends, bytes }, at }: Waiting): SignedAhead {
  const from = 2 * ID_LENGTH * at;
  return {
    tx: ids.slice(from, from + ID_LENGTH),
    note: ids.slice(from + ID_LENGTH, from + 2 * ID_LENGTH),
    signed: new EncodedTx(bytes.subarray(ends[at - 1] ?? 0, ends[at])),
  };
}

function startWorker(workerData: SigningJob): Worker {
  if (insideExecutable()) {
    // The executable stores each bundle as a function that takes the CommonJS variables.
    const part = Buffer.from(embeddedFile("signer.js") ?? []).toString("utf8");
    return new Worker(`${part}({}, require, {}, "")`, { eval: true, workerData });
  }
  // The worker has the same extension as this module: `.ts` in a checkout, `.js` in a built package.
  return new Worker(new URL(`./worker${extname(import.meta.url)}`, import.meta.url), { workerData });
}

/** The input of the signing thread. */
export interface SigningJob {
  readonly rows: readonly SigningRow[];
  /** The number of transfers that are signed in advance for each wallet. */
  readonly ahead: number;
  /** For each wallet, the index of the next transfer to be requested. The last element changes to wake the worker. */
  readonly wanted: Int32Array;
}

/** Length of a transaction id or note id in hexadecimal. */
const ID_LENGTH = 64;

/** Signed transfers from the worker, packed into a few arrays so that the message is cheap to pass. */
export interface SigningBatch {
  /** For each transfer, the index of the wallet's chain of transfers that it belongs to. */
  readonly rows: Int32Array;
  /** The position of each transfer in its wallet's chain of transfers. */
  readonly indexes: Int32Array;
  /** The ids of each transaction and of the note that it creates, concatenated. */
  readonly ids: string;
  /** The JSON of all transfers, concatenated. */
  readonly bytes: Uint8Array;
  /** The end offset of each transfer in `bytes`. */
  readonly ends: Int32Array;
}
