import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { entriesOf, type ImageRecipe } from "../../../../lib/host/docker/images/image.ts";
import { librariesOf } from "../../../../lib/host/docker/images/root-files.ts";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import { findTool } from "../../../../lib/host/programs/find-tool.ts";
import { scratch } from "../../../support/program.ts";

test("an image has exactly one /tmp entry, which is writable even if a library lies below /tmp", async () => {
  const recipe: Pick<ImageRecipe, "files"> = { files: [{ path: "/tmp/libs/a.so", mode: 0o755, content: "" }] };
  const modes: number[] = [];
  for await (const { path, mode } of entriesOf(recipe as ImageRecipe)) if (path === "tmp/") modes.push(mode);
  assert.deepEqual(modes, [0o1777]);
});

const skip = (process.platform !== "linux" || !findTool("cc", process.env)) && "it needs Linux and a C compiler";

test("an image gets a library with a space in its path", { skip }, async (t) => {
  const cwd = join(scratch(t), "my libs");
  mkdirSync(cwd);
  const compile = (input: string, ...args: string[]) => execFileSync("cc", ["-xc", "-", ...args], { cwd, input });
  compile("int f(void) { return 0; }", "-shared", "-o", "libf.so");
  compile("int f(void); int main(void) { return f(); }", "-L.", "-lf", `-Wl,-rpath,${cwd}`, "-o", "main");
  const paths = (await librariesOf([join(cwd, "main")], systemClock)).map(({ path }) => path);
  assert.ok(paths.includes(join(cwd, "libf.so")), paths.join());
});
