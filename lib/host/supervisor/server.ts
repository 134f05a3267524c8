import { randomUUID, timingSafeEqual } from "node:crypto";
import { once } from "node:events";
import {
  appendFileSync,
  createReadStream,
  existsSync,
  mkdirSync,
  readdirSync,
  rmSync,
  statSync,
  truncateSync,
} from "node:fs";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { connect } from "node:net";
import { dirname, join, relative } from "node:path";
import { json } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { errorText } from "../../core/errors.ts";
import { systemClock } from "../machine/system-clock.ts";
import { askPeer } from "./peers.ts";
import {
  type CallBody,
  type CallName,
  type CallResult,
  type OutputPlace,
  TOKEN_HEADER,
  type Update,
} from "./protocol.ts";
import type { SupervisedProgram } from "./supervised-program.ts";

/** Heartbeats keep load balancers from closing an idle connection. */
const HEARTBEAT_MS = 15_000;
/** This delay batches the output of a busy program into fewer messages. */
const GATHER_MS = 20;

type Handlers = { readonly [Name in CallName]: (body: CallBody<Name>) => CallResult<Name> | Promise<CallResult<Name>> };

interface Served {
  readonly program: SupervisedProgram;
  readonly folder: string;
  /** Without a token, nobody can control the program. */
  readonly token: Buffer | null;
  /** The port that shows whether the program is ready. */
  readonly port: number | undefined;
}

/** Creates a supervisor's server. Anybody may ask `/there`, `/started` and `/ready`; everything else needs the token. */
export function supervisorServer({ program, folder, token, port }: Served): Server {
  const id = randomUUID();
  const handlers = handlersOf(program, folder);
  let readyStart = 0;
  const isReady = async () => {
    const { start } = program.state;
    if (readyStart !== start && (port === undefined || (await accepts(port)))) readyStart = start;
    return program.isRunning && readyStart === start;
  };

  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<unknown> => {
    const { pathname, searchParams: query } = new URL(request.url ?? "/", "http://supervisor");
    const name = pathname.slice(1);
    if (name === "there") return response.end();
    if (name === "started") return response.writeHead(program.state.start > 0 ? 200 : 503).end();
    if (name === "ready") return response.writeHead((await isReady()) ? 200 : 503).end();
    const given = Buffer.from(String(request.headers[TOKEN_HEADER]));
    if (given.length !== token?.length || !timingSafeEqual(given, token)) throw new Error("the token is wrong");
    if (name === "follow")
      return follow(program, { id, offset: query.get("id") === id ? Number(query.get("offset")) : 0 }, response);
    // Send everything as binary, because the API server's proxy rewrites links in HTML such as the report.
    response.setHeader("content-type", "application/octet-stream");
    if (name === "file") return pipeline(createReadStream(join(folder, query.get("path") ?? "")), response);
    if (!Object.hasOwn(handlers, name)) throw new Error(`unknown call ${name}`);
    return response.end(JSON.stringify(await handlers[name as keyof Handlers]((await json(request)) as never)));
  };

  // Keep idle connections open for longer than the API server does (90 s), so that it never reuses a closed one.
  return createServer({ keepAliveTimeout: 120_000 }, (request, response) => {
    answer(request, response).catch((thrown: unknown) => {
      if (response.headersSent) response.destroy();
      else response.writeHead(422).end(errorText(thrown));
    });
  });
}

function handlersOf(program: SupervisedProgram, folder: string): Handlers {
  return {
    async start({ start, launch }) {
      await program.prepare(launch);
      program.start(start, launch);
      return null;
    },
    signal: ({ start, signal }) => start === program.state.start && program.signal(signal),
    look: () => program.look(),
    input: ({ start, serial, text }) => start === program.state.start && program.input(serial, text),
    listens: ({ port }) => accepts(port),
    has: ({ paths }) => paths.some((path) => existsSync(join(folder, path))),
    wipe() {
      // `lost+found` belongs to the volume's file system.
      const names = readdirSync(folder).filter((name) => name !== "lost+found");
      for (const name of names) rmSync(join(folder, name), { recursive: true });
      return null;
    },
    list({ path }) {
      const root = join(folder, path);
      if (statSync(root, { throwIfNoEntry: false })?.isFile()) return [""];
      const entries = existsSync(root) ? readdirSync(root, { recursive: true, withFileTypes: true }) : [];
      return entries
        .filter((entry) => entry.isFile())
        .map(({ parentPath, name }) => relative(root, join(parentPath, name)));
    },
    write({ path, offset, base64 }) {
      const file = join(folder, path);
      mkdirSync(dirname(file), { recursive: true });
      // A repeated request replaces what the first one wrote.
      if (existsSync(file)) truncateSync(file, offset);
      appendFileSync(file, base64, "base64");
      return null;
    },
    reach: ({ host, connection }) => askPeer(host, "there", connection),
    relay(faults) {
      program.relay.set(faults);
      return null;
    },
    relayed: ({ node }) => program.relay.counts(node),
  };
}

/** Streams output and state changes until the client disconnects. */
async function follow(program: SupervisedProgram, from: OutputPlace, response: ServerResponse): Promise<void> {
  const { output, changes } = program;
  response.writeHead(200, { "content-type": "application/x-ndjson" });
  for (let { offset } = from; !response.destroyed; ) {
    const { state } = program;
    const update: Update = {
      base64: output.from(offset).toString("base64"),
      place: { id: from.id, offset: output.end },
      state,
    };
    offset = output.end;
    await new Promise((written) => response.write(`${JSON.stringify(update)}\n`, written));
    await systemClock.sleep(GATHER_MS);
    const hasUpdate = () => output.end > offset || program.state !== state;
    await changes.until(hasUpdate, AbortSignal.timeout(HEARTBEAT_MS)).catch(() => undefined); // A heartbeat is due.
  }
}

async function accepts(port: number): Promise<boolean> {
  const socket = connect(port, "127.0.0.1");
  const isOpen = await once(socket, "connect").then(
    () => true,
    () => false,
  );
  socket.destroy();
  return isOpen;
}
