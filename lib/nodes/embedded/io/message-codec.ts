import {
  decode,
  decodeBlock,
  decodeShare,
  decodeSignedTx,
  encodeBlock,
  encodeShare,
  encodeSignedTx,
  type Reader,
} from "../../../model/chain/binary.ts";
import { Writer } from "../../../model/chain/encoding.ts";
import type { Message } from "../machine/types.ts";
import { type Frame, MAX_FRAME } from "./transport/framing.ts";

/** The frame type of each message. Types 0 to 15 are reserved for the transport. */
const TYPE = {
  hello: 16,
  block: 17,
  tx: 18,
  "sync-request": 19,
  "sync-reply": 20,
  share: 21,
  "share-ack": 22,
  "sample-request": 23,
  "sample-reply": 24,
} as const satisfies Record<Message["type"], number>;

/**
 * Encodes a message as a frame: the type, then the fields in the chain's binary encoding. Lists have u16 counts, and
 * nested parts have u32 lengths.
 */
export function writeMessage(message: Message): Frame {
  return { type: TYPE[message.type], body: writeBody(message) };
}

function writeBody(message: Message): Uint8Array {
  const out = new Writer();
  switch (message.type) {
    case "hello":
      return out.id(message.genesis).id(message.tip).u64(message.height).finish();
    case "block":
      return encodeBlock(message.block);
    case "tx":
      return encodeSignedTx(message.tx);
    case "sync-request":
      out.id(message.want).u16(message.have.length);
      for (const id of message.have) out.id(id);
      return out.finish();
    case "sync-reply": {
      const blocks = fitting(message.blocks.map(encodeBlock));
      const more = message.more || blocks.length < message.blocks.length;
      out.id(message.want).u8(Number(more)).u16(blocks.length);
      for (const block of blocks) writePart(out, block);
      return out.finish();
    }
    case "share":
      return encodeShare(message.share);
    case "share-ack":
    case "sample-request":
      return out.id(message.blob).u16(message.index).finish();
    case "sample-reply":
      out.id(message.blob).u16(message.index);
      return writePart(out, message.share ? encodeShare(message.share) : new Uint8Array()).finish();
  }
}

/** Returns as many blocks as fit into one frame, but at least one. */
function fitting(blocks: readonly Uint8Array[]): readonly Uint8Array[] {
  let bytes = 0;
  const over = blocks.findIndex((block, i) => {
    bytes += block.length;
    return i > 0 && bytes > MAX_FRAME / 2;
  });
  return over === -1 ? blocks : blocks.slice(0, over);
}

/** @throws CodedError NR-CHAIN-DECODE unless the frame contains exactly one valid message */
export function readMessage({ type, body }: Frame): Message {
  switch (type) {
    case TYPE.block:
      return { type: "block", block: decodeBlock(body) };
    case TYPE.tx:
      return { type: "tx", tx: decodeSignedTx(body) };
    case TYPE.share:
      return { type: "share", share: decodeShare(body) };
    default:
      return decode(body, "peer message", (input) => readFields(type, input));
  }
}

function readFields(type: number, input: Reader): Message {
  switch (type) {
    case TYPE.hello:
      return { type: "hello", genesis: input.id(), tip: input.id(), height: input.safeInteger() };
    case TYPE["sync-request"]:
      return { type: "sync-request", want: input.id(), have: input.list(input.u16(), () => input.id()) };
    case TYPE["sync-reply"]: {
      const want = input.id();
      const more = readFlag(input);
      return { type: "sync-reply", want, more, blocks: input.list(input.u16(), () => decodeBlock(readPart(input))) };
    }
    case TYPE["share-ack"]:
      return { type: "share-ack", blob: input.id(), index: input.u16() };
    case TYPE["sample-request"]:
      return { type: "sample-request", blob: input.id(), index: input.u16() };
    case TYPE["sample-reply"]: {
      const [blob, index, share] = [input.id(), input.u16(), readPart(input)];
      return { type: "sample-reply", blob, index, share: share.length === 0 ? null : decodeShare(share) };
    }
    default:
      throw input.malformed(`unknown frame type ${type}`);
  }
}

function writePart(out: Writer, bytes: Uint8Array): Writer {
  return out.u32(bytes.length).bytes(bytes);
}

function readPart(input: Reader): Uint8Array {
  return input.bytes(input.u32());
}

function readFlag(input: Reader): boolean {
  const flag = input.u8();
  if (flag > 1) throw input.malformed(`expected a flag of 0 or 1 but found ${flag}`);
  return flag === 1;
}
