import { readFileSync } from "node:fs";
import { parse } from "yaml";
import type { Transaction } from "./transaction.ts";

interface Server {
  backend_settings: { address: string };
}

/** The settings that the stand-in uses. */
export interface Config {
  network: { backend: { swarm: { host: string; port: number }; initial_peers: string[] } };
  deployment: {
    cryptarchia: { consensus_config: { security_param: number } };
    time: { slot_duration: { secs: number } };
  };
  cryptarchia: {
    service: { starting_state: { genesis_tx: Transaction } };
    network: { bootstrap: { ibd: { peers: string[] } } };
    leader: { pk: string };
  };
  time: { chain_start_time: number[] };
  http: Server;
  testing_http: Server;
  da_verifier: { share_verifier_settings: { global_params_path: string } };
}

const SECTIONS =
  "network blend deployment cryptarchia time mempool tracing http testing_http storage sdp wallet key_management da_network da_verifier da_sampling";

/** Tags name variants of Rust enums. Only the values matter here. */
const customTags = ["Genesis", "ZkAndEd25519Sigs"].map((tag) => ({ tag: `!${tag}`, collection: "map" as const }));
const textTags = ["Zk", "Ed25519"].map((tag) => ({ tag: `!${tag}`, resolve: (value: string) => value }));

/**
 * Only checks the names of the sections.
 * @throws Error with the real node's message
 */
export function readConfig(path: string, program: string): Config {
  const config = parse(readFileSync(path, "utf8"), { customTags: [...customTags, ...textTags] });
  const wanted = [...SECTIONS.split(" "), ...(program === "nomos-executor" ? ["da_dispersal"] : [])];
  const missing = wanted.find((name) => !(name in config));
  if (missing !== undefined) throw new Error(`missing field \`${missing}\``);
  const unknown = Object.keys(config).filter((name) => !wanted.includes(name));
  if (unknown.length > 0) throw new Error(`Unrecognized fields in config: ${JSON.stringify(unknown)}`);
  return config;
}
