/** The framing of libp2p's streams, and the messages of the node's gossip and downloads. */

import protobuf from "protobufjs/minimal.js";
import { concatBytes } from "../../../core/bytes.ts";
import { CodedError } from "../../../core/errors.ts";
import { decode } from "../../../model/chain/binary.ts";
import { Writer } from "../../../model/chain/encoding.ts";
import type { HeaderId } from "../../../model/chain/types.ts";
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
const FIELD = { subscription: 1, subscribedTopic: 2, publish: 2, data: 2, topic: 4, protocols: 3 } as const;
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

/** Returns the protocols that a node lists when it identifies itself. */
export function protocolsIn(message: Uint8Array): string[] {
  return fieldsOf(message, FIELD.protocols).map((protocol) => new TextDecoder().decode(protocol));
}

/** The variants of the node's enums, which bincode writes as 32 bits. */
const REQUEST = { blocks: 0, tip: 1 } as const;
const RESPONSE = { block: 0, end: 1, failure: 2 } as const;
const BLOCK_NOT_FOUND = 0;
const TIP_FAILURE = 1;

function packed(write: (out: Writer) => Writer): Uint8Array {
  const body = write(new Writer()).finish();
  return new Writer().u32(body.length).bytes(body).finish();
}

export const tipRequest = () => packed((out) => out.u32(REQUEST.tip));
export const noTip = () => packed((out) => out.u32(TIP_FAILURE).u64(0));
export const blockResponse = (block: Uint8Array) =>
  packed((out) => out.u32(RESPONSE.block).u64(block.length).bytes(block));
export const endResponse = () => packed((out) => out.u32(RESPONSE.end));
export const notFound = (id: HeaderId) => packed((out) => out.u32(RESPONSE.failure).u32(BLOCK_NOT_FOUND).id(id));

/** The request uses the first known block as both the tip and the last final block. */
export function blocksRequest(want: HeaderId, [first = want, ...others]: readonly HeaderId[]): Uint8Array {
  return packed((out) => {
    out.u32(REQUEST.blocks).id(want).id(first).id(first).u64(others.length);
    for (const id of others) out.id(id);
    return out;
  });
}

/** Returns the block that a request asks for, or null if it asks for the tip. */
export function wantedIn(request: Uint8Array): HeaderId | null {
  return decode(request, "request", (input) => {
    const want = input.u32() === REQUEST.blocks ? input.id() : null;
    input.bytes(input.left);
    return want;
  });
}

export function readResponse(response: Uint8Array): Uint8Array | "end" | "failure" {
  return decode(response, "response", (input) => {
    const variant = input.u32();
    if (variant === RESPONSE.block) return input.bytes(input.safeInteger());
    input.bytes(input.left);
    return variant === RESPONSE.end ? "end" : "failure";
  });
}
