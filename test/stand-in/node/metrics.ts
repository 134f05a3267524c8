import { text, u64 } from "../crypto/bytes.ts";
import type { Node } from "./node.ts";

/** Encodes a length-delimited field of a protobuf message: a string, or a nested message. */
function field(number: number, ...parts: Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  const length: number[] = [];
  let rest = content.length;
  for (; rest >= 128; rest >>= 7) length.push((rest & 127) | 128);
  return Buffer.concat([Buffer.from([(number << 3) | 2, ...length, rest]), content]);
}

const fixed64 = (number: number, value: number) => Buffer.concat([Buffer.from([(number << 3) | 1]), u64(value)]);

/** Encodes gauges as an export request of OTLP. */
function request(service: string, gauges: Record<string, number>): Buffer {
  const name = field(1, field(1, text("service.name")), field(2, field(1, text(service))));
  const metrics = Object.entries(gauges).map(([metric, value]) =>
    field(2, field(1, text(metric)), field(5, field(1, fixed64(3, Date.now() * 1e6), fixed64(6, value)))),
  );
  return field(1, field(1, name), field(2, ...metrics));
}

/** Pushes a few of the real node's gauges, if the configuration names a receiver. */
export function pushMetrics({ user, chain, mempool }: Node): void {
  const target = user.tracing.metrics;
  if (!target) return;
  const push = async () => {
    const gauges = {
      consensus_tip_height: chain.tip.height,
      consensus_finalized_height: chain.final.height,
      mempool_transactions_pending: mempool.waiting.size,
    };
    const body = new Uint8Array(request(target.service_name, gauges));
    const headers = { "content-type": "application/x-protobuf" };
    const answer = await fetch(target.endpoint, { method: "POST", headers, body, signal: AbortSignal.timeout(10_000) });
    await answer.arrayBuffer();
  };
  // The real node carries on if nobody receives them.
  setInterval(() => void push().catch(() => undefined), Number(process.env["OTEL_METRIC_EXPORT_INTERVAL"] ?? 60_000));
}
