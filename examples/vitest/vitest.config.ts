import { fileURLToPath } from "node:url";
import { defineConfig } from "vitest/config";

export default defineConfig({
  test: {
    // A network boots in seconds, but blocks are produced at random intervals.
    testTimeout: 120_000,
    // Parallel test files would boot parallel networks, with four processes each.
    maxWorkers: 1,
    // Node loads the checkout faster than Vite does. Omit this line if nomos-run is installed.
    server: { deps: { external: [/\/lib\/index\.ts$/] } },
  },
  // This example uses the checkout that it is in. Omit this line if nomos-run is installed.
  resolve: { alias: { "nomos-run": fileURLToPath(new URL("../../lib/index.ts", import.meta.url)) } },
});
