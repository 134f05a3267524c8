import { badLinks, badTime, messages, newcomers, partitions, restarts, transfers } from "./basic.ts";
import { blobs } from "./blobs.ts";
import { eras } from "./eras.ts";
import { longChain } from "./long-chain.ts";
import { crowd, lowLimits, unevenStakes } from "./network.ts";
import {
  badDisks,
  badMoments,
  blackout,
  bootstrap,
  initialDownload,
  loneStart,
  longAbsence,
  providers,
  troubledDownload,
} from "./outages.ts";
import { invalidBlocks } from "./peer.ts";
import { publicNetwork } from "./public-network.ts";
import { blend, oddGenesis, otherSettings, shortEpochs } from "./settings.ts";
import type { Theme } from "./theme.ts";
import {
  bursts,
  channels,
  fundingAcrossCuts,
  idleTimes,
  largeMessages,
  nodeWallets,
  oddRequests,
  payments,
  rivalsAcrossCuts,
  savedState,
  wrongTransactions,
} from "./traffic.ts";

/** All themes, in the order in which they are applied to a trial. `theme.ts` explains how to add a theme. */
export const THEMES: readonly Theme[] = [
  // Settings of the chain and the nodes come first, because rates and times depend on them.
  publicNetwork,
  unevenStakes,
  shortEpochs,
  blend,
  oddGenesis,
  otherSettings,
  longChain,
  crowd,

  // Traffic.
  transfers,
  messages,
  blobs,
  payments,
  rivalsAcrossCuts,
  channels,
  nodeWallets,
  fundingAcrossCuts,
  largeMessages,
  bursts,
  idleTimes,
  savedState,
  wrongTransactions,
  oddRequests,
  invalidBlocks,

  // Faults. Each kind of fault belongs to a theme.
  restarts,
  newcomers,
  partitions,
  badLinks,
  badTime,
  badDisks,
  providers,
  eras,
  initialDownload,
  bootstrap,
  longAbsence,
  loneStart,
  troubledDownload,
  blackout,
  badMoments,
  lowLimits,
];
