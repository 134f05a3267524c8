import { isChanged } from "../command/formats.ts";
import type { Deployment } from "../config/deployment.ts";
import { epochSlotsOf, genesisTime } from "../config/deployment.ts";

/** How far off the genesis time was, in ms, when release 0.2.2 misread letters of the chain's name as the time. */
const MISREAD_MS = 835_550_149_000;

/** The chain's parameters, and the values derived from the current time. */
export class Rules {
  readonly finalDepth: number;
  /** The probability that a slot has a block when all stake is online. */
  readonly chance: number;
  readonly slotMs: number;
  readonly startMs: number;
  readonly epochSlots: number;
  readonly faucet: string | null;
  /** How far the time server is ahead of this machine. */
  offsetMs = 0;

  constructor({ cryptarchia, time }: Deployment) {
    const { numerator, denominator } = cryptarchia.slot_activation_coeff;
    this.finalDepth = cryptarchia.security_param;
    this.chance = numerator / denominator;
    this.slotMs = time.slot_duration;
    this.startMs = genesisTime(cryptarchia.genesis_block) - (isChanged("genesis-time") ? MISREAD_MS : 0);
    this.epochSlots = epochSlotsOf(cryptarchia);
    this.faucet = cryptarchia.faucet_pk;
  }

  slotAt(now: number): number {
    return Math.max(0, Math.floor((now + this.offsetMs - this.startMs) / this.slotMs));
  }

  epochOf(slot: number): number {
    return Math.floor(slot / this.epochSlots);
  }
}
