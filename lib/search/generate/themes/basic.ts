/** The themes of steady traffic, and of faults at drawn times. */

import { DISK_FAULTS } from "../../../model/backend/capability.ts";
import type { FaultEffect } from "../../../workloads/faults/kind.ts";
import { faultsThat } from "../../../workloads/faults/kinds.ts";
import { chaosOf, faultsOf, withFaults } from "../document.ts";
import { type Theme, withWallets, withWorkload } from "./theme.ts";

export const TRANSFER_WALLETS = 24;

export const transfers: Theme = {
  name: "transfers",
  about: "steady transfers between wallets",
  add(document, { random, isSimulated }) {
    const rate = random.pick([0.5, 1, 2]);
    // Vary the transfers only in a simulation, because a trial in real time sends too few of them.
    const varied = isSimulated && { othersPercent: random.pick([0, 50]), invalid: { percent: random.pick([0, 10]) } };
    return withWorkload(withWallets(document, TRANSFER_WALLETS), "transactions", { rate, ...varied });
  },
};

export const messages: Theme = {
  name: "messages",
  about: "steady messages to channels",
  needsFeeNotes: true,
  add: (document, { random }) =>
    withWorkload(document, "inscriptions", { rate: random.pick([0.5, 1]), size: random.pick([1, 100, 10_000]) }),
};

/** Themes choose their faults by effect, so that a search draws a newly added kind of fault automatically. */
const faultsWith = (...effects: readonly FaultEffect[]) =>
  effects.flatMap((wanted) => faultsThat(({ effect }) => effect === wanted));

export const restarts: Theme = {
  name: "restarts",
  about: "nodes stop, die and start again",
  faults: faultsThat(({ effect, needs }) => effect === "down" && !needs.some((need) => DISK_FAULTS.includes(need))),
  *cut(document) {
    const { maxUnavailable, allowsQuorumLoss } = chaosOf(document);
    if (allowsQuorumLoss) yield ["keep a quorum", withFaults(document, faultsOf(document), maxUnavailable, false)];
  },
};

export const newcomers: Theme = {
  name: "newcomers",
  about: "nodes join late, or lose their state",
  faults: faultsWith("joining", "wiped"),
};

export const partitions: Theme = {
  name: "partitions",
  about: "links are cut, once or again and again",
  faults: faultsWith("cut"),
};

export const badLinks: Theme = {
  name: "bad-links",
  about: "links are slow, narrow or lossy",
  faults: faultsWith("delay", "loss", "bandwidth"),
};

export const badTime: Theme = {
  name: "bad-time",
  about: "nodes freeze, or their clocks are wrong",
  faults: faultsWith("paused", "clock"),
};
