import type { ServiceOptions } from "nomos-run";

/** Appends each line of its input to a file, and serves that file. The line `exit` ends it with the code 3. */
const SCRIPT = `
const fs = require("node:fs");
const { LISTEN, PORT, NODE_URL } = process.env;
process.on("SIGTERM", () => process.exit(0));
fs.appendFileSync("notes", "");
require("node:readline").createInterface({ input: process.stdin }).on("line", (line) => {
  if (line === "exit") process.exit(3);
  fs.appendFileSync("notes", line + ";");
  console.log("noted " + line);
});
fetch(NODE_URL + "/cryptarchia/info").then(({ status }) => {
  require("node:http").createServer((_, response) => response.end(fs.readFileSync("notes")))
    .listen(PORT, LISTEN, () => console.log("listening", status, process.argv.slice(2).join(" ")));
});
`;

export const notebook: ServiceOptions<"http"> = {
  program: "node",
  files: { "code/notebook.cjs": SCRIPT },
  args: ["code/notebook.cjs"],
  env: ({ listen, ports, node }) => ({ LISTEN: listen, PORT: ports.http, NODE_URL: node("validator-0").url }),
  ports: ["http"],
  state: ["notes"],
  input: true,
};
