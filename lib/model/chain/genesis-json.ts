import * as v from "valibot";
import { getOrMake } from "../../core/get-or-make.ts";
import { genesisOf } from "./genesis.ts";
import { hex32Schema, readJson, signedTxSchema, signedTxToJson } from "./json.ts";
import type { Genesis, Hex32 } from "./types.ts";

/** The genesis in a node's configuration file. Its ids aren't stored, but computed on loading. */
const schema = v.object({ tx: signedTxSchema, leader_keys: v.array(hex32Schema) });

export interface GenesisJson {
  readonly tx: ReturnType<typeof signedTxToJson>;
  readonly leader_keys: readonly Hex32[];
}

const rendered = new WeakMap<Genesis, GenesisJson>();

/** Cached for each genesis object, because every node of a network gets the same one. */
export function genesisToJson(genesis: Genesis): GenesisJson {
  return getOrMake(rendered, genesis, ({ tx, leaders }) => ({
    tx: signedTxToJson(tx),
    leader_keys: leaders.map((leader) => leader.key),
  }));
}

/** @throws CodedError NR-CHAIN-JSON for malformed JSON, NR-CHAIN-GENESIS if no network can start from this genesis */
export function genesisFromJson(json: unknown): Genesis {
  const { tx, leader_keys } = readJson(schema, json, "genesis");
  return genesisOf(tx, leader_keys);
}
