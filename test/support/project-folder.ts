import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { TestContext } from "node:test";
import { nomosRun, scratch } from "./program.ts";

/** The first lines of a scenario file. They define `stepped(title, steps)`, which builds a test with one node. */
export const HEAD = `import { scenario } from "nomos-run";
const stepped = (title, steps) => scenario(title).topologyWith((t) => t.validators(1)).steps(steps).build();
`;

/** Creates a project with these files, whose runs are simulated. */
export function projectFolder(t: TestContext, files: Readonly<Record<string, string>>) {
  const cwd = scratch(t);
  const read = (name: string) => readFileSync(join(cwd, name), "utf8");
  const write = (name: string, text: string) => {
    mkdirSync(dirname(join(cwd, name)), { recursive: true });
    writeFileSync(join(cwd, name), text);
  };
  write("nomos.config.ts", 'export default { backend: "sim", seed: "1" };');
  for (const [name, text] of Object.entries(files)) write(name, text);
  return {
    cwd,
    read,
    write,
    edit: (name: string, from: string | RegExp, to: string) => write(name, read(name).replace(from, to)),
    /** Runs a command, and returns `exit CODE` followed by all its output. */
    async say(line: string, { below = ".", env = {} } = {}) {
      const { code, stdout, stderr } = await nomosRun(t, line.split(" "), { cwd: join(cwd, below), env });
      return `exit ${code}\n${stderr}${stdout}`;
    },
  };
}
