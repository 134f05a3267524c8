import type { Transport } from "../../../model/node/node-client.ts";

/** Returns a transport that behaves like `transport`, except that `members` override its own. */
export function overlaid(transport: Transport, members: Partial<Transport>): Transport {
  return new Proxy(transport, {
    get(target, key) {
      const member: unknown = Reflect.get(Object.hasOwn(members, key) ? members : target, key);
      return typeof member === "function" ? member.bind(target) : member;
    },
  });
}
