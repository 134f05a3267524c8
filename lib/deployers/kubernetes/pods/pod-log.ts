import { NodeLog } from "../../../host/docker/logs/node-log.ts";
import { cutWarning } from "../../../model/logs/log-limit.ts";
import { nodeLog } from "../../managed/node-files.ts";

/** A node's log in the run folder. */
export class PodLog {
  readonly #log: NodeLog;

  /** @param onCut called the first time the log is truncated */
  constructor(
    folder: string,
    node: string,
    onCut: (warning: string) => void,
    onError: (error: Error) => void,
    { isOneOfMany = false } = {},
  ) {
    let cuts = 0;
    this.#log = new NodeLog(nodeLog(folder, node), () => cuts++ === 0 && onCut(cutWarning(node))).on("error", onError);
    this.#log.writesAtOnce = isOneOfMany;
  }

  /** Resolves when the bytes are in the file, so that an error can quote a node's last lines. */
  readonly write = (bytes: Buffer): Promise<void> => new Promise((done) => this.#log.write(bytes, () => done()));

  close(): Promise<void> {
    return new Promise((done) => this.#log.end(() => done()));
  }
}
