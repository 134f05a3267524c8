import type { Transport } from "../../../model/node/node-client.ts";

/** Returns a transport that has these members, and otherwise those of the given one. */
export function overlaid(transport: Transport, members: Partial<Transport>): Transport {
  return new Proxy(transport, {
    get(target, key) {
      const member: unknown = Reflect.get(Object.hasOwn(members, key) ? members : target, key);
      return typeof member === "function" ? member.bind(target) : member;
    },
  });
}
