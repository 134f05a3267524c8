import { CodedError } from "../../core/errors.ts";
import type { BoundNode } from "../../model/backend/binding.ts";
import type { PeerLink, PeerRules } from "../../model/peer.ts";
import { type JoinCall, type LinkCall, PEER, type PeerResult } from "../../nodes/peer/calls.ts";
import { type HelperContext, HelperProcess } from "../managed/helper-process.ts";

const NAMES = { name: "test peer", subject: "the test peer", code: "NR-HOST-PEER" } as const;

/**
 * The process of the test peer, a fake node that talks to real ones over their peer protocol. It starts with the first
 * connection, and is given only the addresses of this run's nodes.
 */
export class PeerProcess {
  readonly #process: HelperProcess;
  #started: Promise<void> | undefined;
  #links = 0;

  constructor(context: HelperContext, onLost: (error: CodedError) => void) {
    this.#process = new HelperProcess(context, { ...PEER, ...NAMES }, onLost);
  }

  async join(rules: PeerRules, node: BoundNode, signal: AbortSignal): Promise<PeerLink> {
    const contact = rules.contactOf(node);
    this.#started ??= this.#process.start(signal);
    await this.#started;
    const call = async (name: string, body: JoinCall | LinkCall, until?: AbortSignal) => {
      const result = (await this.#process.call(name, body, until)) as PeerResult;
      if (!("broken" in result)) return result.value as never;
      throw new CodedError("NR-PEER-LINK", `the test peer's link to ${node.name} failed: ${result.broken}`);
    };
    const link = this.#links++;
    await call("join", { link, contact }, signal);
    const remote =
      (method: keyof PeerLink) =>
      (...args: unknown[]) =>
        call("use", { link, method, args }, method === "close" ? undefined : signal);
    return {
      publish: remote("publish"),
      download: remote("download"),
      prepare: remote("prepare"),
      fateOf: remote("fateOf"),
      flush: remote("flush"),
      close: remote("close"),
    };
  }

  remove(): Promise<void> {
    return this.#process.remove();
  }
}
