import * as v from "valibot";
import { counted } from "../../evidence/text.ts";
import type { Objection } from "../../model/objection.ts";
import { kindName } from "../../model/traits.ts";
import type { WorkloadKind } from "../../model/workload.ts";
import { available } from "../../plan/nearest.ts";
import { figure, shown } from "../../plan/shown.ts";
import { missingWallets, onlyOwnNodes } from "../own-wallets.ts";
import { type OddRequestsOptions, OddRequestsOptionsSchema, REQUEST_WALLET, routeName, routesOf } from "./options.ts";
import { OddRequestsWorkload } from "./workload.ts";

/** Sends requests with odd values to every route of the nodes. */
export const oddRequests: WorkloadKind<OddRequestsOptions> = {
  kind: "odd-requests",
  options: OddRequestsOptionsSchema,
  wallets: [REQUEST_WALLET],
  reads: [],
  needs: () => [],
  usesChain: () => [{ path: "", message: "the workload odd-requests needs" }],
  checkWritten: () => [],

  check({ routes }, plan, nodeKind) {
    const known = nodeKind.chain?.routes?.().map(routeName);
    if (!known) {
      const message = `nomos-run doesn't know all routes of ${kindName(plan.nodeKind)} nodes, so it can't send them odd requests`;
      return [{ code: "NR-PLAN-NODE-KIND", path: "", message, hint: "Use embedded or logos nodes." }];
    }
    const unknown = (routes ?? []).filter((route) => !known.includes(route));
    return [
      ...unknown.map((route): Objection => {
        const message = `${kindName(plan.nodeKind)} nodes have no route ${shown(route)}`;
        return { code: "NR-PLAN-NODE-KIND", path: "options.routes", message, hint: available(route, known) };
      }),
      ...missingWallets(plan, [REQUEST_WALLET], "odd-requests"),
    ];
  },

  attach: () => onlyOwnNodes("odd-requests"),

  describe(options, _plan, _forecast, { chain }) {
    const routes = routesOf(options, chain?.routes?.() ?? []);
    const hasFatal = routes.some(({ isFatal }) => isFatal);
    return [
      `${figure(options.rate)} odd ${options.rate === 1 ? "request" : "requests"} per second to ${counted(routes.length, "route")}`,
      ...(hasFatal ? ["after the drive, requests that are known to end a node, which is then started again"] : []),
    ];
  },

  expectations: () => [{ kind: "odd-requests", name: "odd-requests", options: {} }],
  create: ({ name, options }) => new OddRequestsWorkload(name, v.parse(OddRequestsOptionsSchema, options)),
};
