import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { download } from "../../../lib/host/files/download.ts";
import { remoteData, remoteFile } from "../../../lib/tasks/releases.ts";
import { scratch } from "../../support/program.ts";
import { hurriedClock } from "./support/serve.ts";

const CONTENT = "a release";
const SHA256 = createHash("sha256").update(CONTENT).digest("hex");
const RAW = "https://raw.githubusercontent.com/o/r/main/params";
const ASSET = "https://github.com/o/r/releases/download/1.0/node.tar.gz";
const API = "https://api.github.com/repos/o/r/releases/tags/1.0";

const listing = (digest: string | null) =>
  JSON.stringify({
    assets: [
      { name: "other.tar.gz", digest: `sha256:${"1".repeat(64)}` },
      { name: "node.tar.gz", digest },
    ],
  });

/** Serves files by URL on this machine, in place of every host. The token `expired-STATUS` gets that status. */
async function github(t: TestContext, files: Record<string, string>, token = "") {
  const asked: string[] = [];
  const server = createServer(({ url = "", headers: { authorization = "" } }, response) => {
    const wanted = decodeURIComponent(url.slice(1));
    asked.push(`${wanted} ${authorization}`.trim());
    const refusal = /expired-(\d+)/.exec(authorization)?.[1];
    response.writeHead(Number(refusal ?? (wanted in files ? 200 : 404))).end(files[wanted]);
  });
  t.after(() => server.close().closeAllConnections());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const here = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const redirected = async (url: string, init: RequestInit) =>
    Object.defineProperty(await fetch(`${here}/${encodeURIComponent(url)}`, init), "url", { value: url });
  const folder = scratch(t);
  const notes: string[] = [];
  const how = { fetch: redirected as typeof fetch, clock: hurriedClock, signal: t.signal, silenceMs: 20 * 60_000 };
  const ctx: Parameters<typeof remoteFile>[0] = {
    env: { GITHUB_TOKEN: token },
    scratch: folder,
    note: (text) => void notes.push(text),
    download: async (url, path, { sha256, headers = {} } = {}) =>
      (await download({ ...how, url, path, sha256, headers })).sha256,
  };
  const get = async (url: string, sha256?: string, fetchFile = url === ASSET ? remoteFile : remoteData) =>
    readFileSync((await fetchFile(ctx, url, join(folder, "file"), sha256)).path, "utf8");
  return { asked, notes, get };
}

test("the downloader downloads a public file without GITHUB_TOKEN if GitHub refuses the token", async (t) => {
  for (const status of [401, 403, 404]) {
    const { asked, notes, get } = await github(t, { [RAW]: CONTENT }, `expired-${status}`);
    assert.equal(await get(RAW), CONTENT);
    assert.deepEqual(asked, [`${RAW} Bearer expired-${status}`, RAW]);
    assert.match(notes.join(), /the token may have expired/);
    await assert.rejects(get(`${RAW}-missing`), { code: "NR-HOST-DOWNLOAD-MISSING" });
  }
});

test("the downloader sends GITHUB_TOKEN only to GitHub, and only encrypted", async (t) => {
  const others = [RAW.replace("https:", "http:"), "https://files.test/params"];
  const { asked, get } = await github(t, Object.fromEntries([RAW, ...others].map((url) => [url, CONTENT])), "good");
  for (const url of [RAW, ...others]) await get(url);
  assert.deepEqual(asked, [`${RAW} Bearer good`, ...others]);
});

test("the downloader compares a release's file with the digest that GitHub lists, unless the user gives one", async (t) => {
  const good = await github(t, { [ASSET]: CONTENT, [API]: listing(`sha256:${SHA256}`) });
  assert.deepEqual([await good.get(ASSET), good.asked, good.notes], [CONTENT, [ASSET, API], []]);
  const bad = await github(t, { [ASSET]: CONTENT, [API]: listing(`sha256:${"0".repeat(64)}`) });
  await assert.rejects(bad.get(ASSET), { code: "NR-HOST-CHECKSUM" });
  assert.equal(await bad.get(ASSET, SHA256), CONTENT);
});

test("the downloader refuses a file with programs if it finds no checksum for it", async (t) => {
  const refusal = { code: "NR-HOST-CHECKSUM", message: /can't be verified, because / };
  for (const api of [{}, { [API]: listing(null) }, { [API]: "<html>" }]) {
    const { get } = await github(t, { [ASSET]: CONTENT, ...api });
    await assert.rejects(get(ASSET), refusal);
  }
  const { get } = await github(t, { [RAW]: CONTENT });
  await assert.rejects(get(RAW, undefined, remoteFile), refusal);
  assert.equal(await get(RAW, SHA256, remoteFile), CONTENT);
});
