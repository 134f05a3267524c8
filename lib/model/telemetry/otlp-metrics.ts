import protobuf from "protobufjs";

/** The fields of an export request that are read here, with their numbers in the OTLP specification. */
const SCHEMA = `syntax = "proto2";
message Request { repeated Resource resources = 1; }
message Resource { repeated Scope scopes = 2; }
message Scope { repeated Metric metrics = 2; }
message Metric { optional string name = 1; optional Numbers gauge = 5; optional Numbers sum = 7; optional Histogram histogram = 9; }
message Numbers { repeated NumberPoint points = 1; }
message NumberPoint { optional double real = 4; optional sfixed64 whole = 6; repeated Label labels = 7; optional uint32 flags = 8; }
message Histogram { repeated HistogramPoint points = 1; }
message HistogramPoint { optional fixed64 count = 4; optional double sum = 5; repeated Label labels = 9; optional uint32 flags = 10; }
message Label { optional string key = 1; optional Value value = 2; }
message Value { optional string text = 1; optional bool flag = 2; optional int64 whole = 3; }`;

const REQUEST = protobuf.parse(SCHEMA).root.lookupType("Request");

/** The flag of a point that only says that its series has ended. */
const NO_RECORDED_VALUE = 1;

interface Point extends Partial<Readonly<Record<"real" | "whole" | "count" | "sum" | "flags", number>>> {
  readonly labels: readonly { readonly key?: string; readonly value?: object }[];
}
interface Metric
  extends Partial<Readonly<Record<"gauge" | "sum" | "histogram", { readonly points: readonly Point[] }>>> {
  readonly name?: string;
}
interface Request {
  readonly resources: readonly { readonly scopes: readonly { readonly metrics: readonly Metric[] }[] }[];
}

/**
 * Decodes an OTLP protobuf metrics request. Returns each metric's total under `NAME`, and its total for each label
 * value under `NAME{LABEL="VALUE"}`. A histogram yields `NAME_count` and `NAME_sum`.
 * @throws Error if the bytes aren't a valid request
 */
export function readOtlpMetrics(bytes: Uint8Array): Record<string, number> {
  const { resources } = REQUEST.toObject(REQUEST.decode(bytes), { arrays: true, longs: Number }) as Request;
  const sums = new Map<string, number>();
  const add = (name: string, { labels, flags = 0 }: Point, amount = 0) => {
    if ((flags & NO_RECORDED_VALUE) !== 0) return;
    const selectors = labels.map(
      ({ key = "", value = {} }) => `{${plain(key)}=${JSON.stringify(Object.values(value).join())}}`,
    );
    for (const key of ["", ...selectors].map((selector) => plain(name) + selector))
      sums.set(key, (sums.get(key) ?? 0) + amount);
  };
  for (const { name = "", gauge, sum, histogram } of resources.flatMap(({ scopes }) =>
    scopes.flatMap(({ metrics }) => metrics),
  )) {
    for (const point of (gauge ?? sum)?.points ?? []) {
      const value = point.real ?? point.whole;
      if (value !== undefined) add(name, point, value);
    }
    for (const point of histogram?.points ?? []) {
      add(`${name}_count`, point, point.count);
      add(`${name}_sum`, point, point.sum);
    }
  }
  return Object.fromEntries([...sums].filter(([, value]) => Number.isFinite(value)));
}

/** Converts a name to its Prometheus form, so that thresholds can refer to it. */
function plain(name: string): string {
  return name.replaceAll(/[^\w:]/g, "_");
}
