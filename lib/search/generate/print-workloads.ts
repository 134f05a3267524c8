import * as v from "valibot";
import { listedActions } from "../../model/actions.ts";
import type { Json } from "../../model/plan.ts";
import type { JsonObject } from "../../plan/written.ts";
import { TIMES } from "../../workloads/faults/fields.ts";
import type { Field } from "../../workloads/faults/kind.ts";
import { faultMethod, kindOf } from "../../workloads/faults/kinds.ts";
import { ChaosOptionsSchema, type FaultOptions } from "../../workloads/faults/options.ts";
import { OperationsOptionsSchema } from "../../workloads/traffic/operations/options.ts";
import {
  LimitOptionsSchema,
  type TransactionsOptions,
  TransactionsOptionsSchema,
} from "../../workloads/traffic/transactions/options.ts";
import { changed, defaultsOf, isEqual } from "./document.ts";
import { call, durationText, withDurations } from "./source-text.ts";

export function setters(options: JsonObject): string[] {
  return Object.entries(options).map(([method, value]) => call(method, value));
}

export function rateName(per: Json | undefined): string {
  return per === "second" ? "ratePerSecond" : "rate";
}

export function transactionCalls(written: JsonObject): string[] {
  const options = v.parse(TransactionsOptionsSchema, written);
  const { users, othersPercent, groups, invalid } = options;
  const shares = (others: number) => ({ self: 100 - others, others });
  return [
    loadCall(options),
    ...(users === null ? [] : [call("users", users)]),
    ...(othersPercent === 0 ? [] : [call("mix", shares(othersPercent))]),
    ...(groups.length === 0
      ? []
      : [
          call(
            "mix",
            groups.map((one) => ({ users: one.users, ...shares(one.othersPercent) })),
          ),
        ]),
    ...("invalid" in written ? [call("invalid", invalid)] : []),
  ];
}

export function operationCalls({ idle, actions, uneven, ...others }: JsonObject): string[] {
  const times = v
    .parse(OperationsOptionsSchema.entries.idle, idle)
    .map(({ atMs, forMs }) => call("idle", { ...(atMs > 0 && { at: durationText(atMs) }), for: durationText(forMs) }));
  return [...setters(others), ...(uneven ? [call("uneven")] : []), ...times, ...sendCalls({ actions }, "kind")];
}

export function requestCalls({ rate, actions, ...others }: JsonObject): string[] {
  return [
    ...setters({ ...(rate !== undefined && { ratePerSecond: rate }), ...others }),
    ...sendCalls({ actions }, "route"),
  ];
}

/**
 * Returns a `send` call for each listed action.
 * @param first the field that is the call's first argument
 */
export function sendCalls(options: object, first: string): string[] {
  return (listedActions(options) ?? []).map(({ [first]: name = "", ...others }) => {
    const written = withDurations(others as JsonObject);
    return Object.keys(written).length === 0 ? call("send", name) : call("send", name, written);
  });
}

function loadCall({ rate, per, stages, limit }: TransactionsOptions): string {
  if (limit) return call("findLimit", { ...withDurations(changed(limit, defaultsOf(LimitOptionsSchema))), per });
  if (stages.length === 0) return call(rateName(per), rate);
  const written = stages.map((stage) => ({
    for: durationText(stage.forMs),
    [rateName(stage.per)]: stage.rate,
    ...(stage.to !== null && { to: stage.to }),
  }));
  return call("stages", written);
}

export function chaosCalls(written: JsonObject): string[] {
  const { faults, maxUnavailable, allowsQuorumLoss } = v.parse(ChaosOptionsSchema, written);
  return [
    ...(maxUnavailable === 1 ? [] : [call("maxUnavailable", maxUnavailable)]),
    ...(allowsQuorumLoss ? [call("allowQuorumLoss")] : []),
    ...faults.map(faultCall),
  ];
}

function faultCall(fault: FaultOptions): string {
  const fields: Readonly<Record<string, Field>> = { ...TIMES, ...kindOf(fault).fields };
  const written = Object.entries(fields).flatMap(([name, field]) => {
    const value: Json = Reflect.get(fault, field.key) ?? null;
    // Always print a fault's duration, even the default, so that a reader of the scenario needn't look it up.
    const isImplied = value === null || (name !== "for" && isEqual(value, v.getDefault(field.schema)));
    return isImplied ? [] : [[name, asWritten(field, value)]];
  });
  return call(faultMethod(fault.kind), Object.fromEntries(written));
}

function asWritten(field: Field, value: Json): Json {
  if (field.write) return field.write(value);
  if (field.key.endsWith("Ms")) return durationText(Number(value));
  return field.key === "targets" && Array.isArray(value) && value.length === 1 ? value[0] : value;
}
