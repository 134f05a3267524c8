import { bytesToHex } from "../../../core/bytes.ts";
import { deriveBytes } from "../../../core/random.ts";
import { MAX_COUNT } from "../../../model/chain/encoding.ts";
import type { ChannelId } from "../../../model/chain/types.ts";
import { names } from "../../../model/evidence/text.ts";
import { readWhole } from "../../../plan/read.ts";
import { shown } from "../../../plan/shown.ts";
import { MAX_INSCRIPTION_BYTES } from "../../traffic/inscriptions/options.ts";
import { checkKeys } from "../check.ts";
import { argument, wrongUse } from "../failure.ts";
import type { StepTools } from "../tools.ts";
import { amountOf, HEX_32, NEEDS_LOGOS } from "./arguments.ts";
import type { Batch } from "./batch.ts";
import { total } from "./funding.ts";
import type { Account, Purpose } from "./issue.ts";
import { walletChain } from "./reading.ts";

/** One output stays free for the change. */
const MAX_OUTPUTS = MAX_COUNT - 1;
/** A step makes at most this many notes or payments, so that a wrong number doesn't exhaust the memory. */
const MOST_AT_ONCE = 100_000;
/** Titles count recipients instead of naming them if there are more than this. */
const MOST_NAMED = 3;

export function payment(payments: readonly { readonly to: Account; readonly amount: unknown }[]): Purpose {
  argument(readWhole("the number of outputs of pay", payments.length, 1, MAX_OUTPUTS));
  const outputs = payments.map(({ to, amount }) => ({ pk: to.key, value: argument(readWhole("pay", amount, 1)) }));
  const recipients = [...new Set(payments.map(({ to }) => to.name))];
  const whom = recipients.length > MOST_NAMED ? `${recipients.length} recipients` : names(recipients);
  const what = `${amountOf(total(outputs))}${outputs.length > 1 ? ` in ${outputs.length} notes` : ""} to ${whom}`;
  return { verb: `pay ${what}`, noun: `payment of ${what}`, outputs };
}

export function split({ key }: Account, count: number, value: number): Purpose {
  argument(readWhole("the number of notes of split", count, 1, MOST_AT_ONCE));
  argument(readWhole("the value of split", value, 1));
  const what = `${amountOf(count, "note")} of ${amountOf(value)}`;
  const outputs = Array.from({ length: count }, () => ({ pk: key, value }));
  return { verb: `split off ${what}`, noun: `split into ${what}`, outputs };
}

/** Divides outputs among as few chained transactions as possible. */
export function chainFor({ outputs }: Purpose, maxOutputs: number): Batch {
  const size = maxOutputs - 1;
  const parts = Array.from({ length: Math.ceil(outputs.length / size) }, (_, index) =>
    outputs.slice(index * size, (index + 1) * size),
  );
  return { parts, isChained: true };
}

/** Describes the payments of `payMany`. Each output goes into a transaction of its own. */
export function manyPayments(count: number, to: Account, amount: number, isChained: boolean): Purpose {
  argument(readWhole("the number of payments of payMany", count, 1, MOST_AT_ONCE));
  const output = { pk: to.key, value: argument(readWhole("the amount of payMany", amount, 1)) };
  const noun = `${amountOf(count, isChained ? "chained payment" : "payment")} of ${amountOf(amount)} to ${to.name}`;
  return { verb: `make ${noun}`, noun, outputs: Array.from({ length: count }, () => output) };
}

export function join({ key }: Account): Purpose {
  return { verb: "join its notes", noun: "join of its notes", outputs: [], restTo: key };
}

export function sweep({ name, key }: Account): Purpose {
  return { verb: `sweep its notes to ${name}`, noun: `sweep to ${name}`, outputs: [], restTo: key };
}

/** Text, bytes, or a number of bytes. */
export type Content = string | Uint8Array | { readonly size: number };

export function inscription(tools: StepTools, content: Content, channel: string): Purpose {
  const bytes = bytesOf(content);
  const what = `${amountOf(bytes.length, "byte")} in the channel ${channel}`;
  const message = { channel: channelId(tools, channel), inscription: bytes };
  return { verb: `inscribe ${what}`, noun: `inscription of ${what}`, outputs: [], message };
}

function bytesOf(content: Content): Uint8Array {
  const sized = (size: unknown) => argument(readWhole("the size of an inscription", size, 1, MAX_INSCRIPTION_BYTES));
  if (typeof content === "string") return bytesOf(new TextEncoder().encode(content));
  if (content instanceof Uint8Array) return Uint8Array.from(content.subarray(0, sized(content.length)));
  checkKeys("inscribe", content, ["size"]);
  return new Uint8Array(sized(content.size)).map((_, index) => index);
}

export function deposit(tools: StepTools, value: number, channel: string): Purpose {
  if (!walletChain(tools).hasDeposits) throw wrongUse("the channels of embedded nodes take no deposits", NEEDS_LOGOS);
  const what = `${amountOf(argument(readWhole("deposit", value, 1)))} in the channel ${channel}`;
  const into = { channel: channelId(tools, channel), value };
  return { verb: `deposit ${what}`, noun: `deposit of ${what}`, outputs: [], deposit: into };
}

export function channelId({ ctx }: StepTools, channel: unknown): ChannelId {
  if (typeof channel !== "string" || channel === "") {
    throw wrongUse(`channel: ${shown(channel)} is not a channel`, "Pass any name, or an id of 64 hex digits.");
  }
  return HEX_32.test(channel) ? channel : bytesToHex(deriveBytes(ctx.plan.seed, "named-channel", channel));
}
