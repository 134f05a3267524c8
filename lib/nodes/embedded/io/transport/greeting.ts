import { decode } from "../../../../model/chain/binary.ts";
import { Writer } from "../../../../model/chain/encoding.ts";
import type { HeaderId } from "../../../../model/chain/types.ts";
import type { Frame } from "./framing.ts";

/** The transport's own frame types. Those of the state machine's messages are in `message-codec.ts`. */
export const FRAME = { greeting: 0, refusal: 1, ping: 2, probe: 3, echo: 4 } as const;

/**
 * Increment this whenever a frame's layout changes, so that incompatible nodes reject each other with a clear error.
 */
const PROTOCOL = 1;

/** The first frame that each end of a connection sends. */
export interface Greeting {
  readonly name: string;
  readonly genesis: HeaderId;
  /** A random id for the process (32 bytes in hex). It distinguishes a restarted peer from a duplicate connection. */
  readonly instance: string;
}

const text = new TextEncoder();

export function writeGreeting(greeting: Greeting): Frame {
  const name = text.encode(greeting.name);
  const out = new Writer().u8(PROTOCOL).id(greeting.genesis).id(greeting.instance).u8(name.length).bytes(name);
  return { type: FRAME.greeting, body: out.finish() };
}

/** @throws Error when the frame isn't a greeting in this protocol */
export function readGreeting(frame: Frame): Greeting {
  if (frame.type !== FRAME.greeting) throw new TypeError(`expected a greeting, not frame type ${frame.type}`);
  return decode(frame.body, "greeting", (input) => {
    const protocol = input.u8();
    if (protocol !== PROTOCOL) throw input.malformed(`protocol ${protocol} instead of ${PROTOCOL}`);
    const [genesis, instance, name] = [input.id(), input.id(), input.bytes(input.u8())];
    return { name: new TextDecoder("utf-8", { fatal: true }).decode(name), genesis, instance };
  });
}

/** Encodes a round-trip probe or its echo. `number` matches the echo to its probe. */
export function writeProbe(type: typeof FRAME.probe | typeof FRAME.echo, number: number): Frame {
  return { type, body: new Writer().u32(number).finish() };
}

/** Returns the number of a probe. @throws CodedError NR-CHAIN-DECODE for a frame of another length */
export function readProbe(frame: Frame): number {
  return decode(frame.body, "probe", (input) => input.u32());
}

/** Encodes the reason for rejecting a peer. */
export function writeRefusal(reason: string): Frame {
  return { type: FRAME.refusal, body: text.encode(reason).subarray(0, 500) };
}

export function readRefusal(frame: Frame): string {
  return new TextDecoder().decode(frame.body.subarray(0, 500));
}
