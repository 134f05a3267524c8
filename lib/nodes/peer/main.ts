import { CodedError, errorText, must } from "../../core/errors.ts";
import { withDeadline } from "../../core/wait.ts";
import { type HelperSetting, serveCalls } from "../../host/helper/serve-calls.ts";
import { systemClock as clock } from "../../host/machine/system-clock.ts";
import { type PeerLink, TEST_PEER } from "../../model/peer.ts";
import { type JoinCall, type LinkCall, PEER, type PeerResult } from "./calls.ts";

const NODE_ANSWERS_MS = 20_000;
const LOOPBACK = /^127(?:\.\d{1,3}){3}$/;

/**
 * Runs `nomos-run test-peer` until it is terminated. The peer has its own process, so that the timers of its QUIC
 * library follow the run's clock, and so that no other process loads that library.
 * @returns the exit code
 */
export function runTestPeer(setting: HelperSetting): Promise<number> {
  const links = new Map<number, PeerLink>();
  const join = async ({ link, contact }: JoinCall) => {
    if (!LOOPBACK.test(contact.host)) throw new Error(`${contact.host} is no loopback address of a run's own node`);
    const open = await opener({ link, contact }, setting.folder);
    return await resultOf(async () => void links.set(link, await open()));
  };
  const use = ({ link, method, args }: LinkCall) => {
    const open = must(links.get(link), `link ${link}`);
    if (method === "close") links.delete(link);
    return resultOf(async () => await Reflect.apply(open[method], open, args));
  };
  return serveCalls(PEER, { join, use }, setting);
}

/** Loads the code of a protocol. A failure here is the peer's own, and not the node's. */
async function opener({ link, contact }: JoinCall, folder: string): Promise<() => Promise<PeerLink>> {
  if (contact.protocol === "embedded") {
    const { joinEmbedded } = await import("../embedded/peer/socket.ts");
    return () => joinEmbedded(contact, `${TEST_PEER}-${link}`, clock);
  }
  const { dialler } = await import("../logos/peer/quic.ts");
  const { Libp2pLink } = await import("../logos/peer/link.ts");
  const dial = dialler(folder);
  return async () => Libp2pLink.open(await dial(contact), clock, contact.encoding);
}

async function resultOf(work: () => Promise<unknown>): Promise<PeerResult> {
  try {
    const limit = { clock, what: "the node's answer", timeoutMs: NODE_ANSWERS_MS };
    return { value: await withDeadline(limit, work) };
  } catch (thrown) {
    return { broken: thrown instanceof CodedError ? thrown.message : errorText(thrown) };
  }
}
