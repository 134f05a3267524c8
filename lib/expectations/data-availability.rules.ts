import { type Rules, rule } from "../model/rule.ts";

const TOO_FEW = {
  explanation: "The chain has too few of the blobs, or too few of the inscriptions that open their channels.",
  fields: "`percent` (how many are in the chain)",
};

export const DATA_AVAILABILITY_RULES = {
  "inscriptions-not-included": rule.plain("the first messages of channels don't get into the chain", TOO_FEW),
  "blobs-not-included": rule.plain("blobs don't get into the chain", { ...TOO_FEW, metric: "includedPercent" }),
  "blobs-not-read": rule.plain("blobs of the chain can't be read back at the end", {
    explanation: "Blobs couldn't be read back at the end of the run.",
    fields: "`percent` (how many were read back)",
    metric: "readPercent",
  }),
  "blobs-not-returned": rule.plain("nodes don't return a blob although they hold enough shares", {
    explanation: "Blobs couldn't be read back while traffic was running.",
    fields: "`blobs` (how many)",
  }),
  "bad-shares": rule.plain("nodes serve corrupt shares of blobs, or lack them", {
    explanation: "Too many shares of blobs were corrupt, or were missing although no fault explains the loss.",
    fields: "`percent` (how many shares), `holders` (the names of all their nodes, as one text)",
  }),
} satisfies Rules;
