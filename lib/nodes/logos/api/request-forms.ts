/** An unknown API format isn't a failure of the node. A run that can't talk to the node ends with an error instead. */

import { CodedError } from "../../../core/errors.ts";
import type { NodeResponse, Transport } from "../../../model/node/node-client.ts";
import type { BindContext } from "../../../model/node/node-program.ts";
import { overlaid } from "../files/overlaid.ts";

/** Returns true if the node has no such route. An existing route that finds nothing says so in its response body. */
export function lacksRoute({ status, text }: NodeResponse): boolean {
  return status === 405 || (status === 404 && text === "");
}

/**
 * Matches the node's parse errors for a wrong request format. It excludes "floating point", which means a too large
 * number.
 */
const OTHER_FORM =
  /(?:(?:missing|unknown) field|unknown variant) `[^`]{1,80}`|invalid type: (?!floating).{1,120}|Invalid character '.'/;

/** Describes a refusal that is caused by a missing route or a wrong request format. Returns null for any other. */
export function refusedForm(response: NodeResponse): string | null {
  if (lacksRoute(response)) return `the node has no such route (status ${response.status})`;
  if (response.status === 415) return "it takes no JSON (status 415)";
  const words = [400, 422].includes(response.status) && OTHER_FORM.exec(response.text);
  return words ? `it can't read our request: ${words[0]}` : null;
}

/**
 * The routes that a run needs to send transactions. If a node lacks one, the run ends with an error, because it would
 * otherwise wrongly count transactions as refused.
 */
const PAYING = new Set([
  "POST /wallet/transactions/transfer-funds",
  "POST /wallet/fund",
  "POST /wallet/sign/zk",
  "POST /wallet/notes/import",
  "POST /mempool/add/tx",
]);
/**
 * The routes that a run needs to read the chain. If a node lacks one, the run ends with an error, because it would
 * otherwise wrongly count blocks, rewards, notes and messages as lost.
 */
const READING = new Set([
  "GET /cryptarchia/blocks/{id}",
  "GET /cryptarchia/blocks/{id}/events",
  "GET /wallet/{pk}/balance",
  "GET /channel/{id}",
]);

interface Speaker {
  /** The program and its version. */
  readonly label: string;
  /**
   * True if the node's 404 for a missing item has a body, which distinguishes it from the 404 for a missing route. Old
   * releases send an empty body for both.
   */
  readonly explains404: boolean;
}

/**
 * Returns a function that wraps the transports of one run. Such a transport ends the run on an answer in an unknown
 * format, or on a refusal that would mislead a check. It records the first unknown value of each route.
 */
export function watchForms({ giveUp, events }: Pick<BindContext, "giveUp" | "events">) {
  const unreadRoutes = new Set<string>();
  return (transport: Transport, node: string, speaker: () => Speaker): Transport => {
    const onUnknownForm = (route: string, difference: string) => {
      const message = `${speaker().label} answers ${route} in an unknown form: ${difference} (asked of ${node})`;
      const hint = "This says nothing about the node. nomos-run doctor --node-bin FILE shows all that differs.";
      giveUp?.(new CodedError("NR-NODE-FORM", message, { hint }));
    };
    return overlaid(transport, {
      onUnknownForm,
      onUnknownValue(route, difference) {
        if (!unreadRoutes.has(route)) events?.emit("answer.unread", { node, route, difference });
        unreadRoutes.add(route);
      },
      onRefusal(route, response) {
        const misleads = PAYING.has(route) || (READING.has(route) && speaker().explains404);
        const difference = misleads && refusedForm(response);
        if (difference) onUnknownForm(route, difference);
      },
    });
  };
}
