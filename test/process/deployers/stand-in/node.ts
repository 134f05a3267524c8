/**
 * The smallest program that a backend can run as a node: `node node.ts CONFIG`. It listens on three ports, answers GET
 * with the number of its starts, and ends on SIGTERM unless the configuration says `stubborn`. A POST makes it use more
 * and more memory, and `/bulk` returns a long answer. It logs its peers and further arguments, and refuses the
 * argument `--unknown`.
 */
import { appendFileSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import process from "node:process";

/** More bytes than a bandwidth-limited connection can transfer during a test. */
const BULK_BYTES = 20_000_000;

const { host, ports, stubborn, peers } = JSON.parse(readFileSync(process.argv[2] ?? "", "utf8")) as {
  host: string;
  ports: number[];
  stubborn: boolean;
  peers?: string[];
};
const args = process.argv.slice(3);
if (args.includes("--unknown")) {
  console.log("unknown argument");
  process.exit(2);
}
const hoard: Buffer[] = [];
appendFileSync("starts", "x");
const starts = readFileSync("starts", "utf8").length;

process.on("SIGTERM", () => {
  console.log(stubborn ? "ignored SIGTERM" : "ended in order");
  if (!stubborn) process.exit(0);
});
for (const port of ports) {
  createServer((request, response) => {
    response.end(request.url === "/bulk" ? Buffer.alloc(BULK_BYTES) : String(starts));
    if (request.method === "POST") setInterval(() => hoard.push(Buffer.alloc(2 ** 24, 1)), 1);
  })
    .on("error", (error) => {
      console.log(`NR-NODE-PORT ${error.message}`);
      process.exit(3);
    })
    .listen(port, host);
}
console.log([`start ${starts}`, ...(peers ?? []), ...args].join(" "));
