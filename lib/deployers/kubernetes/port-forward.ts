import { Agent, type ClientRequestArgs } from "node:http";
import { Duplex } from "node:stream";
import { WebSocketHandler } from "@kubernetes/client-node/dist/web-socket-handler.js";
import type { KubeApi } from "./client/api.ts";
import { objectPath } from "./client/resources.ts";

/**
 * The first byte of each WebSocket message is its channel. This channel carries data; the other channel carries errors.
 */
const DATA_CHANNEL = 0;
/** The first message of each channel holds the number of the port. */
const PORT_BYTES = 2;

/** The part of the library's WebSocket that is used here. */
interface ChannelSocket {
  send(data: Buffer, done: (error?: Error) => void): void;
  once(event: "close", listener: () => void): void;
  terminate(): void;
}

/** Connects to the ports of one pod through its kubelet, as `kubectl port-forward` does. */
export class PortForwardAgent extends Agent {
  readonly #api: KubeApi;
  readonly #path: string;

  constructor(api: KubeApi, namespace: string, pod: string) {
    super({ keepAlive: true, maxFreeSockets: 8 });
    this.#api = api;
    this.#path = `${objectPath("Pod", namespace, pod)}/portforward`;
  }

  override createConnection({ port }: ClientRequestArgs): Duplex {
    const greeted = new Set<number>();
    const receive = (channel: number, message: Buffer) => {
      const bytes = greeted.has(channel) ? message : message.subarray(PORT_BYTES);
      greeted.add(channel);
      if (channel === DATA_CHANNEL) stream.push(bytes);
      else if (bytes.length > 0) stream.destroy(new Error(bytes.toString()));
      return true;
    };
    const opening = new WebSocketHandler(this.#api.context.config).connect(
      `${this.#path}?ports=${port}`,
      null,
      receive,
    );
    const opened = opening.then(
      (socket: ChannelSocket) => socket,
      // The Kubernetes library rejects with a WebSocket event instead of an Error, so convert it.
      ({ message }: { message: string }) => void stream.destroy(new Error(message)),
    );
    const stream: Duplex = new Duplex({
      allowHalfOpen: false,
      read: () => undefined,
      write: (bytes: Buffer, _encoding, done) =>
        void opened.then((socket) => socket?.send(Buffer.concat([Buffer.of(DATA_CHANNEL), bytes]), done)),
      final: () => void stream.destroy(),
      destroy(error, done) {
        void opened.then((socket) => socket?.terminate());
        done(error);
      },
    });
    void opened.then((socket) => socket?.once("close", () => stream.push(null)));
    // Add the socket methods that Node's HTTP agent calls. They do nothing here.
    const same = () => stream;
    return Object.assign(stream, { setKeepAlive: same, setTimeout: same, ref: same, unref: same });
  }
}
