import { type Rules, rule } from "../model/rule.ts";
import { answerText } from "./titles.ts";

const UNANSWERED = {
  explanation:
    "A node didn't answer a request within 20 s or dropped the connection, although it answered other requests.",
  isUnanswered: true,
} as const;

export const ODD_REQUESTS_RULES = {
  "exit-on-request": rule.attack(({ route }) => `a request to ${route} ends a node`, {
    explanation: "A node exited instead of answering a request.",
    isUnanswered: true,
  }),
  "no-answer": rule.plain(({ route }) => `a node doesn't answer a request to ${route}`, {
    ...UNANSWERED,
    waitsForService: true,
  }),
  "connection-dropped": rule.plain(({ route }) => `a node drops the connection on a request to ${route}`, UNANSWERED),
  "silent-after-request": rule.attack(({ route }) => `a request to ${route} leaves a node running but silent`, {
    explanation: "After an unusual request, a running node no longer answered normal requests either.",
    isUnanswered: true,
  }),
  "status-5xx": rule.plain(
    (fields) => `a node answers ${fields["route"] ?? "a transaction"} with ${answerText(fields)}`,
    { explanation: "A node answered a request with a 5xx status." },
  ),
  "malformed-accepted": rule.plain(({ route }) => `a node accepts a malformed request to ${route}`, {
    explanation: "A node answered a malformed request with a success status.",
  }),
} satisfies Rules;
