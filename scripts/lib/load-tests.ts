/**
 * Loads the test files in its arguments into one process. `node --test --test-isolation=none` does that too, but it
 * reports success for a file that throws after declaring a test.
 */
import { pathToFileURL } from "node:url";

// Static imports load all files before the first test starts, and keep their order.
const imports = process.argv.slice(2).map((file) => `import ${JSON.stringify(pathToFileURL(file))};`);
await import(`data:text/javascript,${encodeURIComponent(imports.join(""))}`);
