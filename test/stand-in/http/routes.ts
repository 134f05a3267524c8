import type { Node } from "../node/node.ts";
import type { Answer } from "./answer.ts";
import type { Request } from "./input.ts";

/** Handlers by method and path. A path may contain one `:id` segment. */
export type Routes = Record<string, (node: Node, request: Request) => Answer | Promise<Answer>>;
