import { type Phrase, skipping } from "../phrase.ts";

const ZONES = "it needs the node's zone library, which only Rust can call";
const PUBLIC = "it needs a public network";
const BY_HAND = "it needs a person who writes commands for the node's Rust harness";

/** Step definitions that begin an unsupported kind of test. The remaining steps of such a scenario aren't read. */
export const UNSUPPORTED_PHRASES: readonly Phrase[] = [
  skipping("I start nodes with wallet and sequencer resources:", ZONES),
  skipping("I start zone sequencer {string}( with indexer)", ZONES),
  skipping("I start zone sequencers:", ZONES),
  skipping("I have a devnet cluster with capacity of {int} nodes", PUBLIC),
  skipping("we join an external network", PUBLIC),
  skipping("I have a faucet with URL {string}", PUBLIC),
  skipping("I have initial/IBD peers:", PUBLIC),
  skipping("I have public cryptarchia endpoint peers:", PUBLIC),
  skipping("I perform manual control of transactions for all wallets for {int} seconds", BY_HAND),
  skipping("I perform manual control of transactions for all wallets no time-out", BY_HAND),
  skipping(
    "Blend provider endpoints use controllable test relays",
    "it needs the Blend relays of the node's Rust harness",
  ),
  skipping("I will have tokio console profile nodes:", "it needs a build of the node for the Tokio profiler"),
];
