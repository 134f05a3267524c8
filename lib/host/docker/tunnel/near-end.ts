import { once } from "node:events";
import { type ClientHttp2Session, connect } from "node:http2";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { Duplex } from "node:stream";
import { errorText } from "../../../core/errors.ts";
import { type HelperSetting, serveCalls } from "../../helper/serve-calls.ts";
import { callerOf } from "../../machine/callers.ts";
import { systemClock } from "../../machine/system-clock.ts";
import { attachTo } from "../containers/attach.ts";
import { connectEngine, type Engine } from "../engine/engine.ts";
import { ifThere } from "../engine/errors.ts";
import { framesOf } from "../logs/output.ts";
import { join, NEAR_END, SESSION, type TunnelSpec, WINDOW_BYTES } from "./protocol.ts";

/**
 * Runs `nomos-run tunnel-ports` until it is terminated. The tunnel has its own process, so that a network can stay up
 * without its runner.
 * @returns the exit code
 */
export async function runNearEnd(setting: HelperSetting): Promise<number> {
  return await serveCalls(NEAR_END, { open: (spec: TunnelSpec) => openPorts(spec, setting.say) }, setting);
}

async function openPorts(spec: TunnelSpec, say: HelperSetting["say"]): Promise<number[]> {
  const engine = await connectEngine(spec.engine, systemClock);
  let opening: Promise<ClientHttp2Session> | undefined;
  // A network that stays up may outlive a connection to its engine, so the next caller opens a new session.
  const session = () => {
    if (!opening) {
      opening = openSession(engine, spec.container);
      const forget = () => (opening = undefined);
      opening.then((opened) => opened.once("close", forget), forget);
    }
    return opening;
  };
  const carry = async (caller: Socket, port: number) => {
    if ((await callerOf(caller)) === "stranger") caller.destroy();
    const opened = await session();
    if (!caller.destroyed) join(caller, opened.request({ ":method": "CONNECT", ":authority": String(port) }));
  };
  const listen = async (port: number) => {
    const server = createServer({ allowHalfOpen: true, noDelay: true }, (caller) => {
      caller.on("error", () => undefined); // A caller that has left is destroyed, which `carry` notices.
      carry(caller, port).catch((thrown: unknown) => {
        say(`the tunnel to port ${port} failed: ${errorText(thrown)}`);
        caller.destroy();
      });
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    return (server.address() as AddressInfo).port;
  };
  await session();
  return await Promise.all(spec.ports.map(listen));
}

async function openSession(engine: Engine, name: string): Promise<ClientHttp2Session> {
  const container = engine.docker.getContainer(name);
  const streams = await engine.does(`start ${name}`, async (docker) => {
    // The engine may not have noticed yet that an earlier connection broke. It answers 304 for a stopped container.
    await ifThere(container.stop({ t: 0 }), [304]);
    const attached = await attachTo(docker, name, { stdin: true, stdout: true });
    await container.start();
    return attached;
  });
  const connection = new Duplex({
    read: () => undefined,
    write: (chunk, _encoding, done) => void streams.write(chunk, done),
  });
  const session = connect("http://engine", { ...SESSION, createConnection: () => connection });
  // Ignore later errors, which close the session and its streams.
  session.on("error", () => undefined).once("close", () => streams.destroy());
  const receive = async () => {
    for await (const frames of framesOf(streams)) for (const frame of frames) connection.push(frame);
    throw new Error(`${name} has ended`);
  };
  // Destroy the connection instead of the session, which would still try to write to it.
  receive().catch((error: Error) => connection.destroy(error));
  await once(session, "remoteSettings");
  session.setLocalWindowSize(WINDOW_BYTES);
  return session;
}
