/** The framing of libp2p's streams, and the messages of the node's gossip and downloads. */

import protobuf from "protobufjs/minimal.js";
import { concatBytes } from "../../../core/bytes.ts";
import { CodedError } from "../../../core/errors.ts";
import { decode, type Reader } from "../../../model/chain/binary.ts";
import { Writer } from "../../../model/chain/encoding.ts";
import type { HeaderId } from "../../../model/chain/types.ts";
import type { DownloadEncoding } from "../../../model/peer.ts";
import type { QuicStream } from "./quic.ts";

/** The node's limit for a message of either protocol. */
export const MAX_MESSAGE = 16 * 1024 * 1024;
const CHUNK = 65_536;

export function brokenLink(why: string): CodedError {
  return new CodedError("NR-PEER-LINK", why);
}

/** Reads the messages of a stream. It holds at most one, and refuses an overlong one by its length alone. */
export class MessageReader {
  readonly #stream: Pick<QuicStream, "read">;
  #held: Uint8Array = new Uint8Array();

  constructor(stream: Pick<QuicStream, "read">) {
    this.#stream = stream;
  }

  /** Reads a message whose length is a varint, as in libp2p's own protocols. */
  async delimited(): Promise<Uint8Array> {
    let length = 0;
    for (let shift = 0; shift < 28; shift += 7) {
      const [byte = 0] = await this.#take(1);
      length += (byte & 127) << shift;
      if (byte < 128) return await this.#take(length);
    }
    throw brokenLink("the length of a message has more than four bytes");
  }

  /** Reads a message of a download, whose length has 32 bits. */
  async packed(): Promise<Uint8Array> {
    return await this.#take(decode(await this.#take(4), "length", (input) => input.u32()));
  }

  async line(): Promise<string> {
    return new TextDecoder().decode(await this.delimited()).trimEnd();
  }

  async #take(count: number): Promise<Uint8Array> {
    if (count > MAX_MESSAGE) throw brokenLink(`a message has ${count} bytes, but the limit is ${MAX_MESSAGE}`);
    const chunks = [this.#held];
    for (let length = this.#held.length; length < count; ) {
      const chunk = await this.#stream.read(CHUNK);
      if (!chunk) throw brokenLink(`the stream ended after ${length} of ${count} bytes`);
      chunks.push(chunk);
      length += chunk.length;
    }
    const all = chunks.length === 1 ? this.#held : Buffer.concat(chunks);
    this.#held = all.subarray(count);
    return all.subarray(0, count);
  }
}

const delimited = (bytes: Uint8Array) => protobuf.Writer.create().bytes(bytes).finish();
const utf8 = (text: string) => new TextEncoder().encode(text);
export const line = (text: string) => delimited(utf8(`${text}\n`));

/** The protobuf field numbers in gossipsub's messages, and in the message with which a node identifies itself. */
const FIELD = { subscription: 1, subscribedTopic: 2, publish: 2, data: 2, topic: 4, key: 1, protocols: 3 } as const;
const BYTES = 2;

function field(number: number, bytes: Uint8Array): Uint8Array {
  return concatBytes(Uint8Array.of((number << 3) | BYTES), delimited(bytes));
}

function fieldsOf(message: Uint8Array, number: number): Uint8Array[] {
  const input = protobuf.Reader.create(message);
  const found: Uint8Array[] = [];
  try {
    while (input.pos < input.len) {
      const tag = input.uint32();
      if (tag === ((number << 3) | BYTES)) found.push(input.bytes());
      else input.skipType(tag & 7);
    }
  } catch {
    throw brokenLink("a message of libp2p is malformed");
  }
  return found;
}

export function publication(topic: string, data: Uint8Array): Uint8Array {
  return delimited(field(FIELD.publish, concatBytes(field(FIELD.data, data), field(FIELD.topic, utf8(topic)))));
}

/** Returns the topics to which the sender of a gossipsub message subscribes in that message. */
export function topicsIn(message: Uint8Array): string[] {
  return fieldsOf(message, FIELD.subscription)
    .flatMap((subscription) => fieldsOf(subscription, FIELD.subscribedTopic))
    .map((topic) => new TextDecoder().decode(topic));
}

export function identification(publicKey: Uint8Array, protocols: readonly string[]): Uint8Array {
  return delimited(
    concatBytes(field(FIELD.key, publicKey), ...protocols.map((name) => field(FIELD.protocols, utf8(name)))),
  );
}

/** Returns the protocols that a node lists when it identifies itself. */
export function protocolsIn(message: Uint8Array): string[] {
  return fieldsOf(message, FIELD.protocols).map((protocol) => new TextDecoder().decode(protocol));
}

const REQUEST = { blocks: 0, tip: 1 } as const;
const RESPONSE = { block: 0, end: 1, failure: 2 } as const;
const BLOCK_NOT_FOUND = 0;
const TIP_FAILURE = 1;

function packed(write: (out: Writer) => Writer): Uint8Array {
  const body = write(new Writer()).finish();
  return new Writer().u32(body.length).bytes(body).finish();
}

/**
 * Returns the messages of a download. Bincode writes a variant in 32 bits and a length in 64. The canonical encoding
 * writes each in a byte, and lets a block take the rest of its message.
 */
export function downloadMessages(encoding: DownloadEncoding) {
  const isBincode = encoding === "bincode";
  const variant = (out: Writer, value: number) => (isBincode ? out.u32(value) : out.u8(value));
  const length = (out: Writer, value: number) => (isBincode ? out.u64(value) : out.u8(value));
  const variantIn = (input: Reader) => (isBincode ? input.u32() : input.u8());
  return {
    tipRequest: () => packed((out) => variant(out, REQUEST.tip)),
    noTip: () => packed((out) => length(variant(out, TIP_FAILURE), 0)),
    blockResponse: (block: Uint8Array) =>
      packed((out) => (isBincode ? out.u32(RESPONSE.block).u64(block.length) : out.u8(RESPONSE.block)).bytes(block)),
    endResponse: () => packed((out) => variant(out, RESPONSE.end)),
    notFound: (id: HeaderId) => packed((out) => variant(variant(out, RESPONSE.failure), BLOCK_NOT_FOUND).id(id)),

    /** The request uses the first known block as both the tip and the last final block. */
    blocksRequest: (want: HeaderId, [first = want, ...others]: readonly HeaderId[]) =>
      packed((out) => {
        length(variant(out, REQUEST.blocks).id(want).id(first).id(first), others.length);
        for (const id of isBincode ? others : others.toSorted()) out.id(id);
        return out;
      }),

    /** Returns the block that a request asks for, or null if it asks for the tip. */
    wantedIn: (request: Uint8Array): HeaderId | null =>
      decode(request, "request", (input) => {
        const want = variantIn(input) === REQUEST.blocks ? input.id() : null;
        input.bytes(input.left);
        return want;
      }),

    readResponse: (response: Uint8Array): Uint8Array | "end" | "failure" =>
      decode(response, "response", (input) => {
        const kind = variantIn(input);
        if (kind === RESPONSE.block) return input.bytes(isBincode ? input.safeInteger() : input.left);
        input.bytes(input.left);
        return kind === RESPONSE.end ? "end" : "failure";
      }),
  };
}
