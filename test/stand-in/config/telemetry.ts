import { isSince } from "../command/version.ts";
import { any, choice, type Decoder, float, optional, or, string, struct, Tagged, wrongType } from "./decode.ts";

/** Where a node pushes its metrics over HTTP. */
export interface MetricsTarget {
  endpoint: string;
  service_name: string;
}

const server = { endpoint: string, authorization_header: or(optional(string), null) };
const protocol = choice("Grpc", "Http");

/** Decodes a layer that is `None` or has the tag `!Otlp`. */
const layer =
  <T>(otlp: Decoder<T>): Decoder<T | null> =>
  (value, place) => {
    if (value === null || value === "None") return null;
    if (!(value instanceof Tagged)) return wrongType(value, "a Value::Tagged enum", place);
    return choice("Otlp", "None")(value.tag, place) === "None" ? null : otlp(value.value, place);
  };

/** Release 0.2.0 has no choice of protocol: it knows only gRPC. */
export const traces: Decoder<unknown> = (value, place) => {
  const fields = { ...server, service_name: string, sample_ratio: or(float, 0.5) };
  return layer(struct({ ...fields, ...(isSince("0.2.1") && { protocol }) }))(value, place);
};

const exporter = struct({ ...server, service_name: string, protocol });
const exporters = struct({ otlp: or(optional(exporter), null), open_metrics: or(any, null) });

/** Since 0.3.2 this setting is a mapping. The node ignores a tag on it, and treats the older form's keys as unknown. */
export const metrics: Decoder<MetricsTarget | null> = (value, place) => {
  if (!isSince("0.2.1")) {
    layer(struct({ ...server, host_identifier: string }))(value, place);
    return null;
  }
  const otlp = isSince("0.3.2")
    ? exporters(value instanceof Tagged ? value.value : (value ?? {}), place).otlp
    : layer(exporter)(value, place);
  return otlp?.protocol === "Http" ? otlp : null;
};
