import type { Binding } from "../../../model/backend/binding.ts";
import type { HeaderId } from "../../../model/chain/types.ts";
import type { Json } from "../../../model/json.ts";
import type { RenderedFile } from "../../../model/node/node-program.ts";
import type { NetworkPlan } from "../../real/network.ts";
import type { Dialect, NodeDialect } from "../dialect.ts";

/** The files of one chain, for one program. */
export interface ChainFiles {
  /** The genesis id. Null if only the nodes can compute it. */
  readonly genesisId: HeaderId | null;
  /** The time of slot 0, if the files set their own instead of using the time that the run reserved. */
  readonly startMs?: number;
  /** Set if a provider's configuration contains the id of its declaration. */
  readonly namesDeclarationIds?: true;
  /** The content of the deployment file. */
  readonly deployment: string;
  /** Renders the files of one node. `patch` is merged into its own file. */
  filesOf(node: string, patch?: Json): readonly RenderedFile[];
}

/**
 * One way to produce a program's configuration files: nomos-run writes them, a checkout's genesis tool does, or the
 * user supplies them.
 */
export interface Definition {
  readonly dialect: Dialect | NodeDialect;
  define(plan: NetworkPlan, binding: Binding): Promise<ChainFiles>;
}

/** A checkout or a folder that defines the chain, so that the program's version needn't be known. */
export interface ChainSource {
  /** Names its files in messages. */
  readonly label: string;
  /** A digest of a checkout's genesis tool, its template and its other inputs. */
  readonly digest?: string;
  /** The variants of the configuration files to try on a program, the most likely first. */
  readonly definitions: readonly Definition[];
}
