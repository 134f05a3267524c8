import { BlockList, isIP } from "node:net";

/** Returns true if `host` is an IP address in a range such as `10.0.0.0/8`. A malformed range contains nothing. */
export function isInRange(host: string, range: string): boolean {
  const [, address = "", bits] = /^(.+)\/(\d+)$/.exec(range) ?? [];
  const version = isIP(host);
  if (version === 0 || isIP(address) !== version || Number(bits) > (version === 6 ? 128 : 32)) return false;
  const family = version === 6 ? "ipv6" : "ipv4";
  const list = new BlockList();
  list.addSubnet(address, Number(bits), family);
  return list.check(host, family);
}
