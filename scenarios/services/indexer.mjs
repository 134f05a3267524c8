/**
 * Follows a node's chain into the Redis list `blocks`, and serves that list at `GET /blocks`.
 * It keeps nothing else, so it goes on from the database after a crash.
 */
import { once } from "node:events";
import { createServer } from "node:http";
import { connect } from "node:net";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

const [LISTEN, PORT, NODE_URL] = process.argv.slice(2);
const { REDIS_HOST, REDIS_PORT } = process.env;

/** Runs commands as one transaction, and returns the block ids in their answers. */
async function redis(...commands) {
  const socket = connect(Number(REDIS_PORT), REDIS_HOST);
  await once(socket, "connect");
  socket.write(["MULTI", ...commands, "EXEC", "QUIT", ""].join("\r\n"));
  const lines = [];
  for await (const line of createInterface({ input: socket, crlfDelay: Number.POSITIVE_INFINITY })) lines.push(line);
  const error = lines.find((line) => line.startsWith("-"));
  if (error || lines.at(-1) !== "+OK") throw new Error(`Redis: ${error ?? "the connection broke"}`);
  return lines.filter((line) => /^[0-9a-f]{64}$/.test(line));
}

const indexed = () => redis("LRANGE blocks 0 -1");

async function ask(path, body) {
  const post = body && { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(body) };
  const answer = await fetch(NODE_URL + path, { ...post, signal: AbortSignal.timeout(5_000) });
  if (!answer.ok) throw new Error(`${path} has the status ${answer.status}`);
  return await answer.json();
}

/** Walks back from the node's tip to a block that the index has, and replaces everything above that block. */
async function catchUp() {
  const known = await indexed();
  const info = await ask("/cryptarchia/info");
  // Logos nodes wrap this answer, and have another route for blocks.
  const block = (id) => (info.cryptarchia_info ? ask(`/cryptarchia/blocks/${id}`) : ask("/storage/block", id));
  let { tip: id, height } = info.cryptarchia_info ?? info;
  const added = [];
  for (; height > 0 && known[height - 1] !== id; height--) {
    added.unshift(id);
    id = (await block(id)).header.parent_block;
  }
  if (added.length === 0) return;
  await redis(
    height === 0 ? "DEL blocks" : `LTRIM blocks 0 ${height - 1}`,
    ...added.map((one) => `RPUSH blocks ${one}`),
  );
  if (height < known.length) console.log(`rolled back from height ${known.length} to ${height}`);
  console.log(`indexed height ${height + added.length}`);
}

createServer((_request, response) => {
  indexed().then(
    (blocks) => response.end(JSON.stringify(blocks)),
    (error) => response.writeHead(503).end(error.message),
  );
}).listen(Number(PORT), LISTEN);
// The first process of a container ignores this signal unless it handles it.
process.on("SIGTERM", () => process.exit(0));

for (;;) {
  await catchUp().catch((error) => console.log(`waiting: ${error.message}`));
  await sleep(200);
}
