import type { NodeRequest, NodeResponse, Transport } from "../../../model/node/node-client.ts";
import { Caller } from "../../client/caller.ts";
import type { KeptTransport, NoteKeeper } from "../note-scheme.ts";

/** Returns a transport that behaves like `transport`, except that `members` override its own. */
export function overlaid(transport: Transport, members: Partial<KeptTransport>): Transport {
  return new Proxy(transport, {
    get(target, key) {
      const member: unknown = Reflect.get(Object.hasOwn(members, key) ? members : target, key);
      return typeof member === "function" ? member.bind(target) : member;
    },
  });
}

/** Returns a transport whose clients use the keeper of private notes, if the network has one. */
export function keptBy(keeper: NoteKeeper | undefined, node: string, transport: Transport): Transport {
  keeper?.connect(new Caller(node, transport));
  return keeper ? overlaid(transport, { keeper }) : transport;
}

/** Returns a transport that passes each request and its response to `tell`. */
export function observed(transport: Transport, tell: (sent: NodeRequest, response: NodeResponse) => void): Transport {
  return overlaid(transport, {
    async request(sent) {
      const response = await transport.request(sent);
      tell(sent, response);
      return response;
    },
  });
}
