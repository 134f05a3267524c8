import { getOrMake } from "../../../core/get-or-make.ts";
import type { Engine } from "../engine/engine.ts";
import { shapingOf, tableOf } from "./rules.ts";
import { runTools, type ToolsOptions, TRY } from "./tools-run.ts";
import { NO_FAULTS, type ShapedPeer, type Traffic } from "./traffic.ts";

/** The network faults that an engine's kernel supports, and the tools that work with it. */
export interface Kernel {
  /** True if it can block all packets to or from a peer. */
  readonly cut: boolean;
  /** True if it can drop packets at random. */
  readonly loss: boolean;
  readonly delay: boolean;
  readonly bandwidth: boolean;
  /** The variant of iptables that works. */
  readonly program: string;
  /** The Linux capabilities that this variant of iptables needs. */
  readonly capabilities: readonly string[];
  /** True if the kernel supports the NFQUEUE target. */
  readonly hasQueue: boolean;
  /** The kernel's error messages for unsupported features. */
  readonly refusals: string;
}

type Tool = Pick<Kernel, "program" | "capabilities">;

const NFTABLES: Tool = { program: "xtables-nft-multi", capabilities: ["NET_ADMIN"] };
/** The legacy iptables, used as a fallback. It talks to the kernel through a raw socket. */
const LEGACY: Tool = { program: "xtables-legacy-multi", capabilities: ["NET_ADMIN", "NET_RAW"] };

const WORKS = "works";

const known = new WeakMap<Engine, Promise<Kernel>>();

/**
 * Finds out what an engine's kernel supports by trying each feature in a separate network namespace, since the engine
 * may be on another machine. Tries only once per engine.
 * @throws CodedError NR-DOCKER-*
 */
export function kernelCan(engine: Engine, options: ToolsOptions): Promise<Kernel> {
  return getOrMake(known, engine, () => {
    const kernel = tryAll(engine, options);
    // Don't cache a failure, which may be transient.
    kernel.catch(() => known.delete(engine));
    return kernel;
  });
}

async function tryAll(engine: Engine, options: ToolsOptions): Promise<Kernel> {
  const kernel = await tryWith(NFTABLES, engine, options);
  return kernel.cut ? kernel : await tryWith(LEGACY, engine, options);
}

async function tryWith({ program, capabilities }: Tool, engine: Engine, options: ToolsOptions): Promise<Kernel> {
  const args = [program, ...TRIALS.flat()];
  const { said: output } = await runTools(engine, options, { network: "none", capabilities, script: TRY, args });
  const answers = [...output.matchAll(/^(\w+): (.*)$/gm)].map(([, name = "", answer = ""]) => ({ name, answer }));
  const can = (name: string) => answers.some((each) => each.name === name && each.answer === WORKS);
  const refused = answers.filter(({ answer }) => answer !== WORKS);
  return {
    program,
    capabilities,
    cut: can("cut"),
    hasQueue: can("queue"),
    loss: can("loss"),
    delay: can("delay"),
    bandwidth: can("bandwidth"),
    refusals: refused.map(({ name, answer }) => `${name}: ${answer}`).join("; "),
  };
}

const ANY: ShapedPeer = { to: "127.0.0.2", cut: false, delayMs: 0, jitterMs: 0 };
/** A sample fault for checking that the kernel can limit bandwidth. */
export const NARROW_LINK: Traffic = { ...NO_FAULTS, outgoing: [{ ...ANY, bandwidthKbit: 1_000 }] };

/** Each test uses the same kind of rules as real faults, so a success means that real faults work too. */
const TRIALS: readonly (readonly [name: string, how: "filter" | "shape", what: string])[] = [
  ["cut", "filter", tableOf({ ...NO_FAULTS, incoming: [{ from: ANY.to, loss: 1 }] }, false)],
  ["queue", "filter", tableOf({ ...NO_FAULTS, outgoing: [{ ...ANY, cut: true }] }, true)],
  ["loss", "filter", tableOf({ ...NO_FAULTS, incoming: [{ from: ANY.to, loss: 0.5 }] }, false)],
  ["bandwidth", "shape", shapingOf(NARROW_LINK)],
  ["delay", "shape", shapingOf({ ...NO_FAULTS, outgoing: [{ ...ANY, delayMs: 1, jitterMs: 1 }] })],
];
