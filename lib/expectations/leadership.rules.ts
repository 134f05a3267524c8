import { type Rules, rule } from "../model/rule.ts";

export const LEADERSHIP_RULES = {
  "stopped-leading": rule.plain("a node with stake follows the chain but makes no blocks", {
    explanation: "A node with stake followed the chain, but made no blocks.",
    showsIdleService: true,
    lead: "chance",
  }),
  "leads-too-rarely": rule.plain("a node makes far fewer blocks than its stake should win", {
    explanation: "A node made far fewer blocks than its stake should win.",
    lead: "chance",
  }),
  "led-while-bootstrapping": rule.plain("a node makes a block while it is still bootstrapping", {
    explanation: "A node made a block while it reported that it was still bootstrapping.",
  }),
  "kept-bootstrapping": rule.warning({
    explanation: "A node followed the chain, but never finished bootstrapping.",
    lead: "warning",
  }),
} satisfies Rules;
