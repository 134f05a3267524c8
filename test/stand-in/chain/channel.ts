import { isSince, thresholdField } from "../command/version.ts";
import { hash, ZERO } from "../crypto/bytes.ts";
import { payloadBytes } from "./hashes.ts";
import type { Configuration } from "./types.ts";

export interface Channel {
  keys: string[];
  configurationThreshold: number;
  transferThreshold: number;
  /** The message that the next inscription must use as its parent. */
  message: string;
  /** The id of the channel's last configuration. Since 0.3.0, configurations are chained separately from messages. */
  configuration: string;
  slot: number;
  /** The index of the key whose turn it is, and the first slot of that turn. */
  writer: number;
  startingSlot: number;
  /** A writer's turn ends after `timeframe` slots, or after `timeout` slots without a message. 0 means never. */
  timeframe: number;
  timeout: number;
  /** In 0.2.0, a channel holds a sum instead of notes, and counts its withdrawals. */
  balance: number;
  withdrawals: number;
}

export const newChannel = (keys: string[], slot: number): Channel => ({
  keys,
  configurationThreshold: 1,
  transferThreshold: 1,
  message: ZERO,
  configuration: ZERO,
  slot,
  writer: 0,
  startingSlot: slot,
  timeframe: 0,
  timeout: 0,
  balance: 0,
  withdrawals: 0,
});

export function configured(before: Channel | undefined, op: Configuration, slot: number): Channel {
  const { payload } = op;
  return {
    ...(before ?? newChannel(payload.keys, slot)),
    keys: payload.keys,
    configurationThreshold: payload.configuration_threshold,
    transferThreshold: payload[thresholdField()] ?? 0,
    [isSince("0.3.0") ? "configuration" : "message"]: hash(payloadBytes(op)),
    slot,
    writer: 0,
    startingSlot: slot,
    timeframe: payload.posting_timeframe,
    timeout: payload.posting_timeout,
  };
}

export function turnAt(channel: Channel, slot: number): Pick<Channel, "writer" | "startingSlot"> {
  const isSilent = channel.timeout > 0 && slot - channel.slot >= channel.timeout;
  const [since, length] = isSilent ? [channel.slot, channel.timeout] : [channel.startingSlot, channel.timeframe];
  const turns = length === 0 ? 0 : Math.floor((slot - since) / length);
  return { writer: (channel.writer + turns) % channel.keys.length, startingSlot: since + turns * length };
}
