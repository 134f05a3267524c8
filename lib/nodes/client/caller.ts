import { CodedError, errorText } from "../../core/errors.ts";
import { type Route, readAnswer, writeRequest } from "../../model/chain/http/route.ts";
import type { HeaderId } from "../../model/chain/types.ts";
import type { CallOptions, NodeResponse, Transport } from "../../model/node/node-client.ts";
import { StatusError } from "../../model/node/status-error.ts";
import { type AnswerForm, readKnownParts, unknownForm } from "./unknown-form.ts";

export const DEFAULT_TIMEOUT_MS = 5_000;

/** Error messages quote at most this many characters of a response. */
const QUOTED = 300;

type RouteLine = Pick<Route<unknown, unknown>, "method" | "path">;

/** Sends typed requests to one node and validates its responses. */
export class Caller {
  /** The node's name, for messages. */
  readonly node: string;
  readonly transport: Transport;

  constructor(node: string, transport: Transport) {
    this.node = node;
    this.transport = transport;
  }

  /**
   * Sends a request and returns its validated answer.
   * @throws CodedError NR-NODE-UNREACHABLE, NR-NODE-TIMEOUT, NR-NODE-STATUS or NR-NODE-ANSWER
   */
  async call<Q, A>(route: Route<Q, A>, request: Q, options: CallOptions = {}): Promise<A> {
    const answer = await this.tryCall(route, request, options);
    if ("value" in answer) return answer.value;
    throw this.refusal(route, answer.refused);
  }

  /** Like {@link call}, but returns null for status 404. */
  async find<Q, A>(route: Route<Q, A>, request: Q, options?: CallOptions): Promise<A | null> {
    const answer = await this.tryCall(route, request, options);
    if ("value" in answer) return answer.value;
    if (answer.refused.status === 404) return null;
    throw this.refusal(route, answer.refused);
  }

  /** Fetches a block, and checks that the node returned the requested one. */
  async block<B extends { readonly id: HeaderId }>(
    route: Route<HeaderId, B | null>,
    id: HeaderId,
    options?: CallOptions,
  ): Promise<B | null> {
    const block = await this.call(route, id, options);
    if (block === null || block.id === id) return block;
    throw this.malformed(route, `block ${block.id} instead of ${id}`);
  }

  /** Like {@link call}, but returns HTTP errors instead of throwing them. On some routes they are normal results. */
  async tryCall<Q, A>(
    route: Route<Q, A>,
    request: Q,
    options: CallOptions = {},
  ): Promise<{ readonly value: A } | { readonly refused: NodeResponse }> {
    const { method, target, body } = writeRequest(route, request);
    const sent = {
      server: route.port,
      method,
      path: target,
      body: body ?? undefined,
      timeoutMs: options.timeoutMs ?? DEFAULT_TIMEOUT_MS,
      signal: options.signal,
      watchMs: options.watchMs,
    };
    const response = await (this.transport.requestValue?.(sent, route) ?? this.transport.request(sent));
    if ("value" in response) return response;
    if (response.status < 200 || response.status > 299) {
      this.transport.onRefusal?.(`${method} ${route.path}`, response);
      return { refused: response };
    }
    try {
      return { value: readAnswer(route, response.text) };
    } catch (error) {
      const known = this.transport.onUnknownValue && readKnownParts(route, response.text);
      if (known) {
        this.transport.onUnknownValue?.(
          `${method} ${route.path}`,
          unknownForm(route, response.text) ?? errorText(error),
        );
        return { value: known.value as A };
      }
      const difference = this.tellForm(route, response.text);
      // If a route has several response formats, the schema's error doesn't name a field. Report how the response
      // differs from the closest format instead.
      const problem =
        route.answer.type === "json" && route.answer.codec.schema.type === "union" && difference
          ? difference
          : errorText(error);
      throw this.malformed(route, `${problem}; received ${quote(response.text)}`);
    }
  }

  /**
   * Notifies the transport if an answer or a stream's line has an unknown format. Returns how the format differs, or
   * null if it is known.
   */
  tellForm(route: AnswerForm, text: string): string | null {
    const difference = unknownForm(route, text);
    if (difference) this.transport.onUnknownForm?.(`${route.method} ${route.path}`, difference);
    return difference;
  }

  /** Creates the error for a response whose status isn't 2xx. */
  refusal({ method, path }: RouteLine, { status, text }: NodeResponse): CodedError {
    return new StatusError(this.node, { route: `${method} ${path}`, status, text: quote(text) });
  }

  /** Creates the error for a response that doesn't match the API. */
  malformed({ method, path }: RouteLine, what: string): CodedError {
    return new CodedError("NR-NODE-ANSWER", `${this.node} sent an invalid answer to ${method} ${path}: ${what}`, {
      hint: "Either nomos-run doesn't support this node version, or the server at this address is not a node.",
    });
  }
}

function quote(text: string): string {
  if (text === "") return "an empty body";
  return JSON.stringify(text.length > QUOTED ? `${text.slice(0, QUOTED)}...` : text);
}
