/** The parameters of the public testnets. The option `publicNetwork` of `chainWith` makes them the defaults. */
import { TESTNETS, testnetName } from "../model/node/chain-definition.ts";
import type { NodeSettings } from "../model/node/node-settings.ts";
import type { WrittenDocument } from "./written.ts";

/** The consensus of testnet 0.2. That of testnet 0.3 differs only in k. */
export const PUBLIC_CONSENSUS = { slotMs: 1_000, k: TESTNETS["testnet-0.2"].k, f: 1 / 30 };

const PUBLIC_SETTINGS: NodeSettings = {
  bootstrapPeriodMs: 3_600_000,
  peerSearchMs: 300_000,
  timeRequestMs: 15_000,
  uncleWindow: 12,
  learningRate: 1,
};

/** Fills in the public testnet's parameters if the scenario asks for them. Values that the scenario sets are kept. */
export function withPublicValues(document: WrittenDocument): WrittenDocument {
  const { chain, consensus, topology } = document;
  if (!chain?.publicNetwork) return document;
  // If steps start the nodes, leave the initial block download off, because the steps choose whom to download from.
  const downloads = chain.settings?.initialDownload ?? !topology.startedBySteps;
  const settings = { ...PUBLIC_SETTINGS, initialDownload: downloads, downloadGivesUp: downloads, ...chain.settings };
  const { k } = TESTNETS[testnetName(chain.publicNetwork)];
  return { ...document, consensus: { ...PUBLIC_CONSENSUS, k, ...consensus }, chain: { ...chain, settings } };
}
