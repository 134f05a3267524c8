import { CodedError } from "../../../core/errors.ts";
import { lineSplitter } from "../../guardian/protocol.ts";
import type { Engine } from "../engine/engine.ts";
import { NODE_LABEL, RUN_LABEL } from "./labels.ts";

export interface RemovalListener {
  /** Called when any program has removed a node's container. */
  removed(id: string, name: string): void;
  /** Called when the engine has stopped or the connection to it is lost. */
  gone(error: CodedError): void;
}

/**
 * Watches for removals of a run's nodes, but not of its other containers, which come and go. Resolves once the engine
 * sends events, with a function that stops watching.
 * @throws CodedError NR-DOCKER-*
 */
export async function watchRemovals(engine: Engine, runId: string, listener: RemovalListener): Promise<() => void> {
  const filters = JSON.stringify({
    type: ["container"],
    event: ["destroy"],
    label: [`${RUN_LABEL}=${runId}`, NODE_LABEL],
  });
  const abort = new AbortController();
  const stream = await engine.does("subscribe to the engine's events", (docker) =>
    docker.getEvents({ filters, abortSignal: abort.signal }),
  );
  let closed = false;
  const split = lineSplitter((line) => {
    const { Actor: actor } = JSON.parse(line) as { Actor: { ID: string; Attributes: { name?: string } } };
    listener.removed(actor.ID, actor.Attributes.name ?? actor.ID);
  });
  stream.setEncoding("utf8");
  stream.on("data", split);
  const ended = () => {
    if (closed) return;
    closed = true;
    const message = `the Docker Engine at ${engine.address.url} has stopped, or the connection to it was lost`;
    const hint =
      "See the engine's log: journalctl -u docker. A restart of the engine stops all containers unless live-restore is on.";
    listener.gone(new CodedError("NR-DOCKER-ENDED", message, { hint }));
  };
  stream.once("error", ended).once("end", ended).once("close", ended);
  return () => {
    closed = true;
    abort.abort();
  };
}
