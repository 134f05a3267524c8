import { type Rules, rule } from "../model/rule.ts";

export const CONSERVATION_RULES = {
  "invalid-transfer": rule.wholeCheck({
    explanation: "The chain has a transfer that breaks a rule of the ledger.",
    fields: "`problem` (the text of the violation)",
  }),
  "balance-mismatch": rule.wholeCheck({
    explanation: "A node reported a balance that doesn't follow from the transfers in its chain.",
    fields: "`node`, `wallet`, `excess` (by how many tokens the balance is too high)",
  }),
  "mempool-not-empty": rule.wholeCheck({
    explanation: "A node still had valid transactions in its mempool at the end.",
    fields: "`node`, `pending` (how many)",
  }),
} satisfies Rules;
