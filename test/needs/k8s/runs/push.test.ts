import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createHash, sign, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import test, { type TestContext } from "node:test";
import { gunzipSync } from "node:zlib";
import { must } from "../../../../lib/core/errors.ts";
import { ImageRegistry } from "../../../../lib/deployers/kubernetes/image-registry.ts";
import {
  imageOfRecipe,
  type LocalImage,
  withArchives,
} from "../../../../lib/deployers/kubernetes/registry/local-image.ts";
import { BUILD_LABEL } from "../../../../lib/host/docker/images/image.ts";
import { writeImageArchive } from "../../../../lib/host/docker/images/write-archive.ts";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import { BUILD } from "../../../../lib/host/runtime/build-stamp.ts";
import { scratch } from "../../../support/program.ts";
import { AUTH, dockerConfig, PASSWORD, startRegistry } from "../registry.ts";

const recipeOf = (content: string, build = BUILD) => ({
  name: "nomos-run-node",
  files: [{ path: "/program", mode: 0o755, content }],
  command: ["/program"],
  labels: { [BUILD_LABEL]: build },
});
const SMALL = await imageOfRecipe(recipeOf("small"));

async function push(host: string, env: Record<string, string>, image: LocalImage = SMALL): Promise<ImageRegistry> {
  const registry = new ImageRegistry(`${host}/team`, env, systemClock);
  await registry.push(image, () => undefined);
  assert.ok(await registry.has(image));
  return registry;
}

test("the image registry client pushes a multi-architecture image, and skips the layers that the registry has", async (t) => {
  const { host, log } = await startRegistry(t, "127.0.0.1", null);
  const [folder, other] = [scratch(t), process.arch === "x64" ? "arm64" : "x64"];
  const archive = join(folder, `nomos-run-image-linux-${other}.tar`);
  await writeImageArchive(archive, recipeOf("other", "0.0.1 (old)"), other);
  assert.equal(await withArchives(SMALL, folder), SMALL, "an archive of another build is left out");
  await writeImageArchive(archive, recipeOf("other"), other);
  const both = must(await withArchives(SMALL, folder), "the image");
  const registry = await push(host, {});
  assert.equal(await registry.has(both), false);
  await push(host, {}, both);

  const accept = "application/vnd.oci.image.index.v1+json, application/vnd.oci.image.manifest.v1+json";
  const get = async (path: string) =>
    Buffer.from(
      await (await fetch(`http://${host}/v2/team/nomos-run-node/${path}`, { headers: { accept } })).arrayBuffer(),
    );
  const read = async (path: string) => JSON.parse((await get(path)).toString());
  const { manifests } = await read(`manifests/${both.name.split(":")[1]}`);
  assert.equal(manifests.length, 2);
  for (const { digest, platform } of manifests) {
    const { config, layers } = await read(`manifests/${digest}`);
    const { architecture, rootfs } = await read(`blobs/${config.digest}`);
    const layer = gunzipSync(await get(`blobs/${layers[0].digest}`));
    assert.equal(architecture, platform.architecture);
    assert.deepEqual(rootfs.diff_ids, [`sha256:${createHash("sha256").update(layer).digest("hex")}`]);
  }
  assert.equal(log().match(/response completed.*method=POST/g)?.length, 4, "two layers and two configurations");
  const loggedIn = await push(host, dockerConfig(t, { auths: { [host]: { auth: AUTH } } }));
  assert.equal(await loggedIn.pullLogin(SMALL), null, "a public image needs no login in the cluster");
});

test("the image registry client logs in to a registry as Docker does, and explains a login that fails", async (t) => {
  const { host } = await startRegistry(t);
  const PATH = scratch(t);
  const helper = `#!/bin/sh\nread host; [ "$1 $host" = "get ${host}" ] && echo '{"Username": "ada", "Secret": "${PASSWORD}"}'`;
  writeFileSync(join(PATH, "docker-credential-vault"), helper, { mode: 0o755 });
  const pushWith = (config: object) => push(host, { PATH, ...dockerConfig(t, config) });
  for (const config of [
    { auths: { [`https://${host}/v2/`]: { auth: AUTH }, "other.test": { auth: btoa("x:y") } } },
    { credsStore: "vault" },
    { credsStore: "absent", credHelpers: { [host]: "vault" } },
  ]) {
    assert.equal(
      await (await pushWith(config)).pullLogin(SMALL),
      JSON.stringify({ auths: { [host]: { auth: AUTH } } }),
    );
  }
  await assert.rejects(pushWith({}), /needs a login for team\/nomos-run-node/);
  await assert.rejects(pushWith({ auths: { [host]: { auth: btoa("ada:old") } } }), /rejects your login/);
  await assert.rejects(pushWith({ credsStore: "absent" }), /docker-credential-absent is not installed/);
  await assert.rejects(pushWith({ auths: 1 }), /is not a valid Docker configuration/);
});

/**
 * Starts a token server that grants the user `ada` any scope that she requests. Returns the settings for a registry
 * that trusts this server.
 */
async function tokenServer(t: TestContext) {
  const cwd = scratch(t);
  execFileSync(
    "openssl",
    "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -out cert -subj /CN=t".split(" "),
    { cwd, stdio: "pipe" },
  );
  const x5c = [new X509Certificate(readFileSync(join(cwd, "cert"))).raw.toString("base64")];
  const grant = async (request: IncomingMessage, response: ServerResponse) => {
    const query = new URLSearchParams(request.method === "POST" ? await text(request) : request.url?.slice(1));
    if (request.headers.authorization !== `Basic ${AUTH}` && query.get("refresh_token") !== "refresh")
      return void response.writeHead(401).end();
    const [type, name, actions] = query.get("scope")?.split(":") ?? [];
    const claims = {
      iss: "tests",
      aud: query.get("service"),
      exp: 2 ** 32,
      access: [{ type, name, actions: actions?.split(",") }],
    };
    const signed = [{ alg: "ES256", x5c }, claims]
      .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
      .join(".");
    const signature = sign("sha256", Buffer.from(signed), {
      key: readFileSync(join(cwd, "key")),
      dsaEncoding: "ieee-p1363",
    });
    response.end(
      JSON.stringify({
        [request.method === "POST" ? "access_token" : "token"]: `${signed}.${signature.toString("base64url")}`,
      }),
    );
  };
  const server = createServer((request, response) => void grant(request, response));
  t.after(() => server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const realm = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  return { token: { realm, service: "registry", issuer: "tests", rootcertbundle: join(cwd, "cert") } };
}

test("the image registry client pushes to a registry that wants bearer tokens, with a password or a refresh token", async (t) => {
  const { host, env } = await startRegistry(t, "127.0.0.1", await tokenServer(t));
  await push(host, env);
  await push(host, dockerConfig(t, { auths: { [host]: { identitytoken: "refresh" } } }));
  await assert.rejects(push(host, dockerConfig(t, {})), /needs a login/);
});
