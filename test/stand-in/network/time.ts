import { createSocket } from "node:dgram";
import type { Rules } from "../chain/rules.ts";
import { orSeconds } from "../config/common.ts";
import type { UserConfig } from "../config/user.ts";

const SECONDS_TO_1970 = 2_208_988_800;
/** Smaller clock offsets are ignored: they come from the reply's travel time, which is long on a busy machine. */
const LEAST_OFFSET_MS = 900;

/** Sets the node's clock by its time server. Only asks servers that are given as an IPv4 address. */
export function followTimeServer({ time }: UserConfig, rules: Rules): void {
  const { server, update_interval, client = {} } = (time["backend"] ?? {}) as Record<string, unknown>;
  const [, host, port] = /^([\d.]+):(\d+)$/.exec(String(server)) ?? [];
  if (!host) return;
  const { listening_interface: own = "0.0.0.0" } = client as Record<string, string>;
  const socket = createSocket("udp4")
    .on("error", () => {})
    .bind(0, own);
  socket.on("message", (reply) => {
    if (reply.length < 48) return;
    const told = (at: number) =>
      (reply.readUInt32BE(at) - SECONDS_TO_1970 + reply.readUInt32BE(at + 4) / 2 ** 32) * 1_000;
    // The reply echoes the time at which the request was sent. The offset is 0 if the server's time lies between that
    // time and now.
    const offset = Math.min(told(32) - reply.readDoubleBE(24), Math.max(0, told(40) - Date.now()));
    rules.offsetMs = Math.abs(offset) < LEAST_OFFSET_MS ? 0 : offset;
  });
  const ask = () => {
    const request = Buffer.alloc(48);
    request[0] = (4 << 3) | 3;
    request.writeDoubleBE(Date.now(), 40);
    socket.send(request, Number(port), host);
  };
  ask();
  setInterval(ask, orSeconds(15).decode(update_interval, { path: "time.backend.update_interval", unknown: [] }));
}
