import { type Rules, rule } from "../model/rule.ts";

export const TEST_PEER_RULES = {
  "invalid-block-taken": rule.plain((fields) => `a node takes an invalid block (${fields["case"]})`, {
    explanation: "A node stored an invalid block, on any branch.",
  }),
  "true-block-refused": rule.plain(
    (fields) => `a node doesn't take a true block (${fields["case"] ?? "after invalid ones"})`,
    { explanation: "A node didn't accept a valid block from the test peer within 12 s." },
  ),
  "rule-skipped": rule.plain((fields) => `a node overlooks the flaw of a block (${fields["case"]})`, {
    explanation:
      "A node's log shows that it overlooked the flaw under test, and refused the block only because of the block's proof.",
  }),
  "limit-ignored": rule.plain((fields) => `a node ignores a limit of downloads (${fields["case"]})`, {
    explanation: "A node read a message that is too long, or served an invalid request.",
  }),
  "download-wrong": rule.plain((fields) => `a node serves a download of blocks wrongly (${fields["case"]})`, {
    explanation:
      "A node refused a valid request for blocks of its chain, or its answer omitted, repeated or misordered blocks.",
  }),
  "foreign-block": rule.plain("a node has a block that no node of the run made", {
    explanation:
      "A node has a block whose header shows that none of the run's nodes made it. With `logos` nodes, only the first two epochs are checked.",
  }),
  "memory-grew": rule.plain("a node's memory use grows with invalid blocks", {
    explanation: "A node's resident memory grew by more than 256 MiB while the test peer ran its cases.",
  }),
  "untested-case": rule.warning({ explanation: "One of the test peer's cases couldn't be tested.", lead: "warning" }),
} satisfies Rules;
