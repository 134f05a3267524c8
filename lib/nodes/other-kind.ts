import * as v from "valibot";
import { nodeKindHas } from "../model/traits.ts";

const json = v.pipe(v.string(), v.parseJson());
const NESTED = v.pipe(json, v.object({ cryptarchia_info: v.object({ tip: v.string() }) }));
const FLAT = v.pipe(json, v.object({ tip: v.string() }));

/**
 * Detects a wrong node kind from the node's response to `/cryptarchia/info`.
 * @returns the kind to use instead; null if the expected kind matches or the response is not from any known node
 */
export function otherKind(expected: string, text: string): string | null {
  const isNested = nodeKindHas(expected, "nestsChainInfo");
  if (v.safeParse(NESTED, text).success) return isNested ? null : "logos";
  return v.safeParse(FLAT, text).success && isNested ? "reference" : null;
}
