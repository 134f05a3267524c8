import type { LedgerReader, Operation } from "../../../model/node/chain-ledger.ts";
import type { CallOptions } from "../../../model/node/node-client.ts";
import type { Caller } from "../../client/caller.ts";
import { idOfDeclaration } from "../declarations.ts";
import { DECLARATIONS } from "../services.ts";

/**
 * Translates a build's ids of declarations into those that the model derives from their fields.
 * @param aliases maps the build's ids to the model's. All nodes share the map, and entries outlast their declarations.
 */
export function withOwnIds(reader: LedgerReader, caller: Caller, aliases: Map<string, string>): LedgerReader {
  async function learn(ids: readonly string[], options: CallOptions): Promise<void> {
    if (ids.every((id) => aliases.has(id))) return;
    for (const [id, fields] of Object.entries((await caller.find(DECLARATIONS, {}, options)) ?? {})) {
      aliases.set(id, idOfDeclaration({ ...fields, locators: [fields.locators[0] ?? ""] }));
    }
  }
  const own = (id: string) => aliases.get(id) ?? id;
  const renews = (one: Operation): one is Extract<Operation, { type: "activity" | "withdraw" }> =>
    one.type === "activity" || one.type === "withdraw";
  return {
    ...reader,

    async block(id, isLive, options) {
      const block = await reader.block(id, isLive, options);
      if (!block) return null;
      noteAliases(
        block.txs.flatMap(({ operations }) => operations),
        aliases,
      );
      const renewals = block.txs.flatMap(({ operations }) => operations.filter(renews));
      await learn(
        renewals.map(({ declaration }) => declaration),
        options,
      );
      const translated = (one: Operation) => (renews(one) ? { ...one, declaration: own(one.declaration) } : one);
      return { ...block, txs: block.txs.map((tx) => ({ ...tx, operations: tx.operations.map(translated) })) };
    },

    async declarations(options) {
      const listed = await reader.declarations?.(options);
      if (!listed) return null;
      await learn([...listed.keys()], options);
      return new Map([...listed].map(([id, standing]) => [own(id), standing]));
    },
  };
}

/**
 * Records the ids that nodes probably give to declarations, because a node doesn't list declarations that have ended or
 * are on other branches.
 */
export function noteAliases(operations: readonly Operation[], aliases: Map<string, string>): void {
  for (const { declaration, aliases: ids = [] } of operations.filter((one) => one.type === "declare")) {
    for (const id of ids) aliases.set(id, declaration);
  }
}
