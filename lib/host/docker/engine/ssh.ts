import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync } from "node:fs";
import { Agent, get } from "node:http";
import { connect, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Duplex, PassThrough, type Readable } from "node:stream";
import { promisify } from "node:util";
import { errorText, systemCode } from "../../../core/errors.ts";
import { lineSplitter } from "../../guardian/protocol.ts";
import { systemClock } from "../../machine/system-clock.ts";
import { type EngineAddress, engineHost, sshPlace } from "./address.ts";

const run = promisify(execFile);

/** Settings of every ssh connection to an engine: never ask for a password, and detect a broken connection. */
const SETTINGS = ["BatchMode=yes", "ConnectTimeout=10", "ServerAliveInterval=15", "ServerAliveCountMax=3"];

/** Returns the arguments with which ssh runs a command on an engine's machine. */
function sshArguments(url: string, options: readonly string[], command: string): readonly string[] {
  return ["-T", ...SETTINGS.flatMap((each) => ["-o", each]), ...options, ...sshPlace(url).destination, command];
}

/** Spawns in a separate session, so that Ctrl-C in the terminal doesn't kill ssh before the run is removed. */
function spawnSsh(command: string, args: readonly string[]) {
  const child = spawn(command, args, { detached: true, stdio: ["pipe", "pipe", "pipe"] });
  let stderr = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    stderr = (stderr + text).slice(-2_000);
  });
  return { child, stderr: () => stderr };
}

function sshFailure(code: number | null, stderr: string): Error {
  const last = stderr.trim().split("\n").slice(-3).join("; ");
  return new Error(`ssh exited with code ${code}: ${last || "no message"}`);
}

/**
 * Returns the host on which an engine publishes ports. The name in an `ssh://` address may be known only to the user's
 * ssh configuration, so this looks it up there, without connecting.
 */
export async function publishedHost(address: EngineAddress): Promise<string> {
  const named = engineHost(address);
  if (!address.url.startsWith("ssh://")) return named;
  const settings = await run("ssh", ["-G", ...sshPlace(address.url).destination]);
  return /^hostname (\S+)$/m.exec(settings.stdout)?.[1] ?? named;
}

/** Maximum number of concurrent logins. By default, sshd starts dropping them above 10 (MaxStartups). */
const LOGINS = 4;

/**
 * Connections to an engine on another machine through the user's own ssh, with its keys, jump hosts and known hosts.
 * They share one ssh connection. If that fails, for example because sshd doesn't forward sockets, each uses its own
 * ssh, like Docker's own client.
 */
export class SshConnections {
  readonly #url: string;
  /** The local path of the engine's forwarded socket, while the shared connection is open. */
  #tunnel: Promise<string> | undefined;
  /** True if the connections can share one ssh process; undefined until the first connection. */
  #canShare: boolean | undefined;
  #loggingIn = 0;
  readonly #waiting: (() => void)[] = [];

  constructor(url: string) {
    this.#url = url;
  }

  /** A note for the user if connections to the engine are slow. */
  get remark(): string | undefined {
    return this.#canShare === false
      ? "its sshd doesn't forward sockets, so each connection needs its own login"
      : undefined;
  }

  async open(): Promise<Duplex> {
    if (this.#canShare !== false) {
      try {
        const socket = await this.#tunnelled();
        this.#canShare = true;
        return connect(socket);
      } catch (thrown) {
        if (this.#canShare) throw thrown;
        this.#canShare = false;
      }
    }
    return await this.#dialled();
  }

  /** Opens the shared connection if necessary, also after it was lost. */
  #tunnelled(): Promise<string> {
    this.#tunnel ??= openTunnel(this.#url, () => {
      this.#tunnel = undefined;
    });
    return this.#tunnel;
  }

  async #dialled(): Promise<Duplex> {
    while (this.#loggingIn >= LOGINS) await new Promise<void>((resolve) => this.#waiting.push(resolve));
    this.#loggingIn++;
    return dialThrough(this.#url, () => {
      this.#loggingIn--;
      this.#waiting.shift()?.();
    });
  }
}

/** The remote socket to use unless the remote Docker CLI reports another one. */
const DEFAULT_SOCKET = "/var/run/docker.sock";
/** Marks the end of the remote command's output. */
const END_MARK = "nomos-run: that is all";
/** Prints the address that the remote Docker CLI uses, then blocks until this process exits. */
const PRINT_ADDRESS = `docker context inspect --format '{{.Endpoints.docker.Host}}'; echo '${END_MARK}'; cat`;
/** Runs ssh, then removes its sockets, even if this program was killed. */
const SSH_WRAPPER = 'ssh "$@"; code=$?; rm -rf -- "$0"; exit $code';
/** Overrides user settings that would share the connection, keep it open, or forward ports that are in use. */
const OVERRIDES = ["ControlMaster=yes", "ControlPersist=no", "ClearAllForwardings=yes", "PermitLocalCommand=no"];

/**
 * Forwards an engine's socket to this machine through one ssh connection; the socket accepts any number of connections.
 * The remote command reads this program's pipe, so the tunnel closes when this program exits or is killed.
 * @param ended called when the connection has ended or failed
 * @returns the path of the socket here, which only this user can open
 */
async function openTunnel(url: string, ended: () => void): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), "nomos-run-ssh-"));
  const [control, socket] = [join(folder, "control"), join(folder, "engine")];
  const options = ["-S", control, ...OVERRIDES.flatMap((each) => ["-o", each])];
  const args = ["-c", SSH_WRAPPER, folder, ...sshArguments(url, options, PRINT_ADDRESS)];
  const { child, stderr } = spawnSsh("/bin/sh", args);
  // The tunnel doesn't keep this program running.
  child.unref();
  for (const pipe of [child.stdin, child.stdout, child.stderr]) (pipe as Socket).unref();
  const failed = once(child, "close").then(([code]: (number | null)[]) => {
    ended();
    throw sshFailure(code ?? null, stderr());
  });
  failed.catch(() => undefined); // Ignore the error here. The races below report it, or later the connections that break.
  try {
    const there = await Promise.race([remoteSocket(url, child.stdout), failed]);
    const forward = ["-S", control, "-O", "forward", "-L", `${socket}:${there}`, "engine"];
    // Ignore the user's ssh configuration, which could alter this request to the control socket.
    await Promise.race([run("ssh", ["-F", "/dev/null", ...forward]), failed]);
    await Promise.race([ping(socket), failed]);
  } catch (thrown) {
    child.stdin.end();
    throw new Error(`${errorText(thrown)}: ${stderr().trim()}`, { cause: thrown });
  }
  return socket;
}

/** Returns the path of the engine's socket on the remote machine. */
async function remoteSocket(url: string, stdout: Readable): Promise<string> {
  const lines: string[] = [];
  const printed = Promise.withResolvers<void>();
  const split = lineSplitter((line) => (line === END_MARK ? printed.resolve() : lines.push(line)));
  stdout.setEncoding("utf8").on("data", split);
  await printed.promise;
  const { socket } = sshPlace(url);
  if (socket !== null) return socket;
  const named = lines.findLast((line) => /^[a-z]+:\/\//.test(line));
  if (named === undefined) return DEFAULT_SOCKET;
  if (named.startsWith("unix://")) return named.slice("unix://".length);
  throw new Error(`the remote engine is at ${named}, which is not a socket`);
}

/** Tests the tunnel. Only a real request shows whether sshd forwards sockets and the remote socket exists. */
async function ping(socket: string): Promise<void> {
  const request = get({ socketPath: socket, path: "/_ping", agent: new Agent() }, (response) => response.resume());
  await once(request, "response");
}

/**
 * Assume that ssh has logged in after this time, even if there is no output yet. The engine's response may just be
 * slow.
 */
const LOGIN_MS = 5_000;

/**
 * Opens one connection to an engine with a separate ssh process, as the Docker CLI does: `ssh HOST docker system
 * dial-stdio`.
 * @param loggedIn called once, when ssh has logged in or ended
 */
function dialThrough(url: string, loggedIn: () => void): Duplex {
  const { socket } = sshPlace(url);
  const command = `docker ${socket === null ? "" : `--host unix://${socket} `}system dial-stdio`;
  const { child, stderr } = spawnSsh("ssh", sshArguments(url, [], command));
  const over = new AbortController();
  const endLogin = () => over.abort("it has logged in, or ended");
  systemClock.sleep(LOGIN_MS, over.signal).then(loggedIn, loggedIn);
  // End the connection only after ssh has exited, so that the error can quote ssh's message.
  const [incoming, outgoing] = [new PassThrough(), new PassThrough()];
  child.stdout.once("data", endLogin).pipe(incoming, { end: false });
  outgoing.pipe(child.stdin.on("error", () => undefined));
  const connection = Duplex.from({ readable: incoming, writable: outgoing });
  child.once("error", (error) => {
    endLogin();
    connection.destroy(systemCode(error) === "ENOENT" ? new Error("ssh is not on the PATH") : error);
  });
  child.once("close", (code) => {
    endLogin();
    if (code) connection.destroy(sshFailure(code, stderr()));
    else incoming.end();
  });
  connection.once("close", () => child.kill());
  return asSocket(connection, child);
}

/** Adds the socket methods that Node's HTTP client calls. An idle connection doesn't keep this program running. */
function asSocket(connection: Duplex, child: ChildProcess): Duplex {
  const held = [child, ...child.stdio] as (ChildProcess | Socket)[];
  const each = (act: "ref" | "unref") => () => {
    for (const one of held) one[act]();
    return connection;
  };
  const nothing = () => connection;
  const rest = { setTimeout: nothing, setNoDelay: nothing, setKeepAlive: nothing };
  return Object.assign(connection, { ...rest, ref: each("ref"), unref: each("unref") });
}
