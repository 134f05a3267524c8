import { execFileSync, spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { chmodSync, copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { release } from "node:os";
import { join } from "node:path";
import { type Duplex, PassThrough, Transform } from "node:stream";
import type { TestContext } from "node:test";
import { createServer as createSecureServer } from "node:tls";
import { waitFor } from "../../../lib/core/wait.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { freePort } from "../../support/free-port.ts";
import { scratch } from "../../support/program.ts";

/** Socket of this machine's engine. */
const SOCKET = "/var/run/docker.sock";

/** Starts a server and returns its port. @param path of a socket; a loopback port if absent */
async function listening(t: TestContext, server: Server, path?: string): Promise<number> {
  const open = new Set<Socket>();
  server.on("connection", (socket: Socket) => open.add(socket));
  if (path === undefined) server.listen(0, "127.0.0.1");
  else server.listen(path);
  await once(server, "listening");
  t.after(() => {
    for (const socket of open) socket.destroy();
    server.close();
  });
  return path === undefined ? (server.address() as AddressInfo).port : 0;
}

/** Forwards a connection to this machine's engine. */
function carry(from: Socket, answers: Duplex = new PassThrough()): void {
  const to = connect(SOCKET);
  from.pipe(to).pipe(answers).pipe(from);
  from.on("error", () => undefined).once("close", () => to.destroy());
  to.on("error", () => undefined).once("close", () => from.destroy());
}

/** Makes this machine's engine available on a port without TLS. */
export async function plainEngine(t: TestContext): Promise<string> {
  return `tcp://127.0.0.1:${await listening(
    t,
    createServer((from) => carry(from)),
  )}`;
}

/** Makes this machine's engine available on a socket, as if it ran in a virtual machine. */
export async function virtualEngine(t: TestContext): Promise<string> {
  const socket = join(scratch(t), "socket");
  const disguise = () =>
    new Transform({
      transform: (chunk: Buffer, _encoding, done) =>
        // The fake kernel version must be as long as the real one, because the response's Content-Length is unchanged.
        done(null, Buffer.from(chunk.toString("latin1").replaceAll(release(), "9".repeat(release().length)), "latin1")),
    });
  await listening(
    t,
    createServer((from) => carry(from, disguise())),
    socket,
  );
  return `unix://${socket}`;
}

/** This machine's engine on a port that requires TLS and a client certificate. */
export interface SecureEngine {
  readonly url: string;
  /** Folder with `ca.pem`, `cert.pem` and `key.pem`. */
  readonly certificates: string;
}

export async function secureEngine(t: TestContext): Promise<SecureEngine> {
  const certificates = scratch(t);
  const at = (name: string) => join(certificates, name);
  const make = (name: string, subject: string, ...more: readonly string[]) => {
    const key = [
      "-newkey",
      "ec",
      "-pkeyopt",
      "ec_paramgen_curve:prime256v1",
      "-nodes",
      "-keyout",
      at(`${name}key.pem`),
    ];
    const to = ["-out", at(name === "ca-" ? "ca.pem" : `${name}cert.pem`), "-subj", `/CN=${subject}`, "-days", "2"];
    execFileSync("/usr/bin/openssl", ["req", "-x509", ...key, ...to, ...more], { stdio: "pipe" });
  };
  const signed = ["-CA", at("ca.pem"), "-CAkey", at("ca-key.pem")];
  make("ca-", "the tests");
  make("server-", "an engine", ...signed, "-addext", "subjectAltName=IP:127.0.0.1");
  make("", "somebody", ...signed);
  const [ca, cert, key] = ["ca.pem", "server-cert.pem", "server-key.pem"].map((name) => readFileSync(at(name)));
  const server = createSecureServer({ ca, cert, key, requestCert: true, rejectUnauthorized: true }, (from) =>
    carry(from),
  );
  server.on("tlsClientError", () => undefined);
  return { url: `tcp://127.0.0.1:${await listening(t, server)}`, certificates };
}

/** Creates a context for the Docker CLI. @returns the variables that select it */
export function contextOf(t: TestContext, { url, certificates }: SecureEngine): Record<string, string> {
  const folder = scratch(t);
  const id = createHash("sha256").update("secure").digest("hex");
  const [meta, tls] = [join(folder, "contexts/meta", id), join(folder, "contexts/tls", id, "docker")];
  for (const each of [meta, tls]) mkdirSync(each, { recursive: true });
  writeFileSync(join(meta, "meta.json"), JSON.stringify({ Name: "secure", Endpoints: { docker: { Host: url } } }));
  for (const name of ["ca.pem", "cert.pem", "key.pem"]) copyFileSync(join(certificates, name), join(tls, name));
  return { DOCKER_CONFIG: folder, DOCKER_CONTEXT: "secure" };
}

/** Starts a proxy that drops every connection, and returns the proxy variables that point to it. */
export async function deafProxy(t: TestContext) {
  let asked = 0;
  const port = await listening(
    t,
    createServer((socket) => {
      asked++;
      socket.destroy();
    }),
  );
  const names = ["HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY"].flatMap((name) => [name, name.toLowerCase()]);
  const env = Object.fromEntries(names.map((name) => [name, `http://127.0.0.1:${port}`]));
  return { env: { ...env, NODE_USE_ENV_PROXY: "1" }, asked: () => asked };
}

/** A separate sshd on loopback with new keys on both sides. */
export interface SshServer {
  /** URL of this machine's engine through this sshd. */
  readonly url: string;
  /** Environment with an `ssh` first on the PATH that has the test's key. */
  readonly env: Record<string, string>;
  /** Number of logins so far. */
  logins(): number;
}

/** Starts an sshd for the test. @param settings additional lines for its configuration */
export async function sshServer(t: TestContext, settings: readonly string[] = []): Promise<SshServer> {
  const folder = scratch(t);
  const at = (name: string) => join(folder, name);
  for (const name of ["host", "user"])
    execFileSync("/usr/bin/ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", at(name)]);
  const port = await freePort();
  const server = [
    ...[`Port ${port}`, "ListenAddress 127.0.0.1", `HostKey ${at("host")}`, `AuthorizedKeysFile ${at("user.pub")}`],
    ...["StrictModes no", "UsePAM no", "PasswordAuthentication no", "PidFile none", ...settings],
    // The user's own .bashrc may be slow, or leave a lock behind when a test cuts its login off.
    `SetEnv HOME=${folder}`,
  ];
  writeFileSync(at("sshd_config"), `${server.join("\n")}\n`);
  const client = [
    `IdentityFile ${at("user")}`,
    `UserKnownHostsFile ${at("known")}`,
    "StrictHostKeyChecking accept-new",
  ];
  writeFileSync(at("ssh_config"), `${client.join("\n")}\n`);
  mkdirSync(at("bin"));
  writeFileSync(at("bin/ssh"), `#!/bin/sh\nexec /usr/bin/ssh -F ${at("ssh_config")} "$@"\n`);
  chmodSync(at("bin/ssh"), 0o755);
  // sshd needs this folder for connections that haven't logged in yet.
  mkdirSync("/run/sshd", { recursive: true });
  const child = spawn("/usr/sbin/sshd", ["-D", "-f", at("sshd_config"), "-E", at("log")], { stdio: "inherit" });
  t.after(() => child.kill());
  await waitFor({
    clock: systemClock,
    what: "the test's own sshd",
    timeoutMs: 60_000,
    intervalMs: 50,
    look: () => {
      const log = child.exitCode === null ? readFileSync(at("log"), { encoding: "utf8", flag: "a+" }) : "it ended";
      return log.includes("Server listening") ? { done: true, value: undefined } : { done: false, seen: log };
    },
  });
  return {
    url: `ssh://${execFileSync("id", ["-un"], { encoding: "utf8" }).trim()}@127.0.0.1:${port}`,
    env: { PATH: `${at("bin")}:${process.env.PATH}` },
    logins: () => readFileSync(at("log"), "utf8").split("Accepted publickey").length - 1,
  };
}
