import { defineConfig } from "vitest/config";

export default defineConfig({
  test: {
    // A network boots in seconds, but blocks are produced at random intervals.
    testTimeout: 120_000,
    // Parallel test files would boot parallel networks, with four processes each.
    maxWorkers: 1,
  },
});
