import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** Creates a folder that is deleted, with its contents, at the end of the `using` scope. */
export function temporaryFolder(prefix: string, parent = tmpdir()): Disposable & { readonly path: string } {
  const path = mkdtempSync(join(parent, prefix));
  return { path, [Symbol.dispose]: () => rmSync(path, { recursive: true, force: true }) };
}
