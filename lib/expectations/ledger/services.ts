import type { ChannelId } from "../../model/chain/types.ts";
import { blockText, type ModelDeclaration } from "./state.ts";
import { type Doubt, findingOn, type Visit } from "./visit.ts";

/** Returns up to `count` channels whose tips the model knows, with the most recently written channel first. */
export function chooseChannels({ state }: Visit, count: number): ChannelId[] {
  if (state.unknown.has("channels")) return [];
  const written = [...state.channels].filter(([, { tip, changedIn }]) => tip !== null && changedIn.height > 0);
  return written
    .sort(([, a], [, b]) => b.changedIn.height - a.changedIn.height)
    .slice(0, count)
    .map(([id]) => id);
}

/** Compares a channel's latest message on a node with the model. Returns null if either of them doesn't know it. */
export async function compareChannel(visit: Visit, channel: ChannelId): Promise<Doubt[] | null> {
  const model = visit.state.channels.get(channel);
  const said = model?.tip ? await visit.reader.channelTip?.(channel, visit.options) : null;
  if (!model || !said) return null;
  if (said === model.tip) return [];
  const text = `says that the tip of channel ${channel} is ${said}, but ${blockText(model.changedIn)} made it ${model.tip}`;
  const fields = { channel, said, model: model.tip };
  return [{ subject: channel, finding: findingOn(visit, "wrong-channel-tip", text, model.changedIn, fields) }];
}

export async function compareDeclarations(visit: Visit): Promise<{ asked: number; doubts: Doubt[] }> {
  const { state, reader, options, ledger } = visit;
  const listed = state.unknown.has("declarations") ? null : await reader.declarations?.(options);
  if (!listed) return { asked: 0, doubts: [] };
  const ids = new Set([...listed.keys(), ...state.declarations.keys()]);
  const doubts = [...ids].flatMap((id): Doubt[] => {
    const own = state.declarations.get(id);
    const its = listed.get(id);
    // A missing declaration is fine if it was withdrawn or can lapse, because nodes remove it some epochs later.
    if (!its && (own?.isWithdrawn || ledger.declarationsLapse)) return [];
    // The state is unknown if the node reports it in a newer form.
    const isWithdrawn = its?.isWithdrawn ?? own?.isWithdrawn ?? false;
    const said = standingOf(its && { isWithdrawn, nonce: own?.nonce === null ? null : its.nonce });
    const model = standingOf(own);
    if (said === model) return [];
    const block = own?.changedIn ?? state.block;
    const text = `shows declaration ${id} as ${said}, but its chain has it as ${model} at ${blockText(block)}`;
    const fields = { declaration: id, said, model };
    return [{ subject: id, finding: findingOn(visit, "wrong-declaration", text, block, fields) }];
  });
  return { asked: ids.size, doubts };
}

function standingOf(declaration: Pick<ModelDeclaration, "nonce" | "isWithdrawn"> | undefined): string {
  if (!declaration) return "absent";
  const { isWithdrawn, nonce } = declaration;
  return `${isWithdrawn ? "withdrawn" : "declared"}${nonce === null ? "" : ` with nonce ${nonce}`}`;
}
