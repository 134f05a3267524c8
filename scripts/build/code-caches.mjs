/**
 * Writes V8's compiled code of each text beside it. It includes the functions that run when the parts are loaded and a
 * scenario is planned. The entry is only compiled, since running it would start the program. The build runs this file
 * in a new process, in the folder of the texts. Equal texts give equal code only with the flags that executable.mjs
 * sets.
 *
 * usage: node FLAGS code-caches.mjs '{ "entry": PART, "commandLine": PART, "together": { PART: PART }, "texts": [PART] }' \
 *        SCENARIO
 */
import { readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { Script } from "node:vm";
import { linkParts } from "./parts.mjs";

const [program = "", scenario = ""] = process.argv.slice(2);
/** @type {{entry: string, commandLine: string, together: Record<string, string>, texts: string[]}} */
const { entry, commandLine, together, texts } = JSON.parse(program);
const builtin = createRequire(import.meta.url);
// Makes the program behave as it does in the executable.
builtin("node:sea").isSea = () => true;
const scripts = new Map(
  texts.map((name) => {
    const script = new Script(readFileSync(name, "utf8"), { filename: `nomos-run:${name}` });
    return [name, { script, part: script.runInThisContext() }];
  }),
);

/** @type {Set<string>} */
const ran = new Set();

/** @param {string} name */
function compiled(name) {
  const found = scripts.get(name);
  if (!found) throw new Error(`there is no part ${name}`);
  ran.add(name);
  return found.part;
}
const load = linkParts({ together, compiled, builtin, url: import.meta.url });

const code = await load(commandLine).main(["plan", scenario, "--seed", "0"]);
if (code !== 0) throw new Error(`planning ${scenario} ended with ${code}`);
// Cache the parts that `plan` used before loading the others. That loading compiles more functions in these parts, and
// each extra function in the cache would slow the start of `plan`.
const caches = new Map([...ran].map((name) => [name, scripts.get(name)?.script.createCachedData()]));
for (const name of texts) if (name !== entry) load(name);
for (const [name, { script }] of scripts) writeFileSync(`${name}.cache`, caches.get(name) ?? script.createCachedData());
