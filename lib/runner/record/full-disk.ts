import { errorText } from "../../core/errors.ts";
import type { LineWriter } from "../../host/run-folder/line-writer.ts";
import { hasCode } from "../coded.ts";

/**
 * Decides what a full disk does to a run. It ends a run of real processes, because they need the disk. A simulation
 * keeps its nodes and its evidence in memory, so it goes on to its verdict.
 */
export class FullDisk {
  readonly #isSimulated: boolean;
  /** Set once a write has been given up. */
  warning: string | undefined;

  constructor(isSimulated: boolean) {
    this.#isSimulated = isSimulated;
  }

  /** Handles the error of a write. It throws the error again, unless the run can go on. */
  readonly survive = (thrown: unknown): undefined => {
    if (!this.#isSimulated || !hasCode(thrown, "NR-HOST-DISK-FULL")) throw thrown;
    this.warning ??= `${errorText(thrown)}. The verdict holds, but the run's folder is incomplete`;
  };

  /** Returns a writer that drops its lines once the disk is full. */
  lines(writer: LineWriter | undefined): LineWriter {
    return {
      append: (line) => {
        try {
          writer?.append(line);
        } catch (thrown) {
          this.survive(thrown);
        }
      },
      close: async () => await writer?.close().catch(this.survive),
    };
  }
}
