import { execFile } from "node:child_process";
import test from "node:test";
import { promisify } from "node:util";
import { UNDER_DENO } from "../../support/deno.ts";

test("under Deno, random TCP exchanges end the same way through the proxy as over a direct connection", async () => {
  const module = new URL("../../process/host/exchanges/compare.ts", import.meta.url);
  const code = `await (await import(${JSON.stringify(module)})).compareExchanges()`;
  await promisify(execFile)(UNDER_DENO[0], ["eval", code], { timeout: 180_000 });
});
