import * as v from "valibot";
import { ZERO_ID } from "../../../model/chain/types.ts";
import { counted } from "../../../model/evidence/text.ts";
import type { RequestMaterial, RouteSample } from "../../../model/odd-requests.ts";
import { kindName } from "../../../model/traits.ts";
import type { ValidationError } from "../../../model/validation-error.ts";
import type { WorkloadKind } from "../../../model/workload.ts";
import { available } from "../../../plan/nearest.ts";
import { metric, shown } from "../../../plan/shown.ts";
import { checkList, checkTimes, describeList } from "../actions.ts";
import { missingWallets, onlyOwnNodes } from "../own-wallets.ts";
import { findRequest, oddRequestsTo } from "./oddities.ts";
import {
  type OddRequestsOptions,
  OddRequestsOptionsSchema,
  REQUEST_WALLET,
  type RequestAction,
  requestInWords,
  routeName,
  routesOf,
  UNCHANGED,
  USUAL_RATE,
} from "./options.ts";
import { OddRequestsWorkload } from "./workload.ts";

/** The workload that sends requests with edge-case and invalid values to every route of the nodes' API. */
export const oddRequests: WorkloadKind<OddRequestsOptions> = {
  kind: "odd-requests",
  options: OddRequestsOptionsSchema,
  wallets: [REQUEST_WALLET],
  reads: ["workloads.odd-requests", "topology"],
  needs: () => [],
  usesChain: () => [{ path: "", message: "the workload odd-requests needs" }],
  checkWritten: ({ actions, rate, routes }, network) =>
    checkList(actions, { rate: rate !== USUAL_RATE, routes: routes !== null }, network),

  check({ routes, actions = [] }, plan, nodeKind) {
    const samples = nodeKind.chain?.routes?.();
    if (!samples) {
      const message = `nomos-run doesn't know all routes of ${kindName(plan.nodeKind)} nodes, so it can't send them odd requests`;
      return [{ code: "NR-PLAN-NODE-KIND", path: "", message, hint: "Use embedded or logos nodes." }];
    }
    const known = samples.map(routeName);
    const unknownRoute = (route: string, path: string): ValidationError[] => {
      if (known.includes(route)) return [];
      const message = `${kindName(plan.nodeKind)} nodes have no route ${shown(route)}`;
      return [{ code: "NR-PLAN-NODE-KIND", path, message, hint: available(route, known) }];
    };
    return [
      ...(routes ?? []).flatMap((route) => unknownRoute(route, "options.routes")),
      ...actions.flatMap((action, i) => {
        const sample = samples[known.indexOf(action.route)];
        const path = `options.actions.${i}`;
        return sample ? unknownOddity(sample, action, path) : unknownRoute(action.route, path);
      }),
      ...checkTimes(actions, plan),
      ...missingWallets(plan, [REQUEST_WALLET], "odd-requests"),
    ];
  },

  attach: () => onlyOwnNodes("odd-requests"),

  describe(options, _plan, _forecast, { chain }) {
    if (options.actions) return describeList(options.actions, requestInWords);
    const routes = routesOf(options, chain?.routes?.() ?? []);
    const hasFatal = routes.some(({ isFatal }) => isFatal);
    return [
      `${metric(options.rate)} odd ${options.rate === 1 ? "request" : "requests"} per second to ${counted(routes.length, "route")}`,
      ...(hasFatal ? ["after the drive, requests that are known to end a node, which is then started again"] : []),
    ];
  },

  expectations: () => [{ kind: "odd-requests", name: "odd-requests", options: {} }],
  create: ({ name, options }) => new OddRequestsWorkload(name, v.parse(OddRequestsOptionsSchema, options)),
};

/** Dummy values for listing the fields of a route. They are never sent. */
const PLACEHOLDERS: RequestMaterial = {
  node: { bound: { host: "127.0.0.1", testingPort: 0 } },
  tip: ZERO_ID,
  slot: 0,
  tx: ZERO_ID,
  key: ZERO_ID,
  unknown: ZERO_ID,
  forkDigest: ZERO_ID,
};

/** Caches each route's requests, because shrinking validates long lists often and some samples must be signed. */
const REQUESTS = new WeakMap<RouteSample, ReturnType<typeof oddRequestsTo>>();

function unknownOddity(route: RouteSample, action: RequestAction, path: string): ValidationError[] {
  const all = REQUESTS.get(route) ?? oddRequestsTo(route, PLACEHOLDERS);
  REQUESTS.set(route, all);
  if (findRequest(all, action)) return [];
  const { field = "", oddity = UNCHANGED } = action;
  const oddities = all.filter((one) => one.field === field).map((one) => one.oddity);
  if (oddities.length === 0) {
    const fields = [...new Set(all.flatMap((one) => one.field || []))];
    const hint = fields.length > 0 ? available(field, fields) : "Leave the field out.";
    return [{ code: "NR-PLAN-UNKNOWN", path, message: `${action.route} has no field ${shown(field)}`, hint }];
  }
  const changed = field === "" ? action.route : `the field ${field} of ${action.route}`;
  const message = `the option oddity is ${shown(oddity)}, which is not a known way to change ${changed}`;
  return [{ code: "NR-PLAN-UNKNOWN", path, message, hint: available(oddity, oddities) }];
}
