import { timingSafeEqual } from "node:crypto";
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
import { Readable } from "node:stream";
import { json } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { createGunzip } from "node:zlib";
import { errorText } from "../../../core/errors.ts";
import { wallNow } from "../../../host/machine/system-clock.ts";
import { NodeWatch } from "./node-watch.ts";
import { askPeer } from "./peers.ts";
import { type CallBody, type CallName, type CallResult, TOKEN_HEADER } from "./protocol.ts";
import type { SupervisedProgram } from "./supervised-program.ts";
import { Updates } from "./updates.ts";

type Handlers = { readonly [Name in CallName]: (body: CallBody<Name>) => CallResult<Name> | Promise<CallResult<Name>> };

interface Served {
  readonly program: SupervisedProgram;
  readonly folder: string;
  /** Without a token, nobody can control the program. */
  readonly token: Buffer | null;
  /** The port that shows whether the program is ready. */
  readonly port: number | undefined;
  /** The program is killed if no runner reads its output for this long. By default it keeps running. */
  readonly abandonAfterMs?: number | undefined;
}

/** Creates a supervisor's server. Anybody may ask `/there`, `/started` and `/ready`; everything else needs the token. */
export function supervisorServer({ program, folder, token, port, abandonAfterMs }: Served): Server {
  const watch = new NodeWatch(program);
  const updates = new Updates(program, watch, abandonAfterMs);
  const staged: Buffer[] = [];
  const handlers = handlersOf(program, folder, watch, staged);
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
    if (name === "follow") {
      if (query.has("keep")) updates.abandonAfterMs = undefined;
      return updates.stream({ id: query.get("id") ?? "", offset: Number(query.get("offset")) }, response);
    }
    // Send everything as binary, because the API server's proxy rewrites links in HTML such as the report.
    response.setHeader("content-type", "application/octet-stream");
    if (name === "file") return pipeline(createReadStream(join(folder, query.get("path") ?? "")), response);
    if (!Object.hasOwn(handlers, name)) throw new Error(`unknown call ${name}`);
    const body = await json(query.has("staged") ? Readable.from(staged).pipe(createGunzip()) : request);
    return response.end(JSON.stringify(await handlers[name as keyof Handlers](body as never)));
  };

  // Keep idle connections open for longer than the API server does (90 s), so that it never reuses a closed one.
  return createServer({ keepAliveTimeout: 120_000 }, (request, response) => {
    answer(request, response).catch((thrown: unknown) => {
      if (response.headersSent) response.destroy();
      else response.writeHead(422).end(errorText(thrown));
    });
  });
}

function handlersOf(program: SupervisedProgram, folder: string, watch: NodeWatch, staged: Buffer[]): Handlers {
  return {
    async start({ start, launch }) {
      await program.prepare(launch);
      program.start(start, launch);
      return null;
    },
    signal: ({ start, signal }) => start === program.state.start && program.signal(signal),
    look: () => program.look(),
    watch: (request) => watch.watch(request),
    time: wallNow,
    stage({ index, base64 }) {
      staged.splice(index, staged.length, Buffer.from(base64, "base64"));
      return null;
    },
    input: ({ start, serial, text }) => start === program.state.start && program.input(serial, text),
    listens: ({ port }) => accepts(port),
    has: ({ paths }) => paths.some((path) => existsSync(join(folder, path))),
    wipe() {
      // Skip `lost+found`, which belongs to the volume's file system.
      const names = readdirSync(folder).filter((name) => name !== "lost+found");
      for (const name of names) rmSync(join(folder, name), { recursive: true });
      return null;
    },
    remove({ path }) {
      rmSync(join(folder, path), { recursive: true, force: true });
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
      // Write at the given offset, so that a retried request overwrites its own data instead of appending it twice.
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

async function accepts(port: number): Promise<boolean> {
  const socket = connect(port, "127.0.0.1");
  const isOpen = await once(socket, "connect").then(
    () => true,
    () => false,
  );
  socket.destroy();
  return isOpen;
}
