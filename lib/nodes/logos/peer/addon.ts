import { createRequire } from "node:module";
import { attempt } from "../../../host/files/attempt.ts";
import { embeddedFile, insideExecutable } from "../../../host/runtime/self.ts";

/** The package with the native part of `@chainsafe/libp2p-quic` for this system. */
const PACKAGE = `@chainsafe/libp2p-quic-${process.platform}-${process.arch}${process.platform === "linux" ? "-gnu" : ""}`;

/** Finds the add-on without loading it: its compressed bytes in the executable, its path in a package, or null. */
export function findAddon(): Uint8Array | string | null {
  if (insideExecutable()) return attempt(() => embeddedFile("quic.node.br"));
  return attempt(() => createRequire(import.meta.url).resolve(PACKAGE));
}

export function whyNoAddon(): string | null {
  return findAddon() === null ? `the optional package ${PACKAGE} isn't installed` : null;
}
