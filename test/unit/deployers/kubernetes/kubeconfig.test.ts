import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import test from "node:test";
import { loadContext } from "../../../../lib/deployers/kubernetes/client/kubeconfig.ts";
import { scratch } from "../../../support/program.ts";

const config = (name: string, server: string, user = "{ token: abc }") => `current-context: ${name}
contexts: [{ name: ${name}, context: { cluster: default, user: default, namespace: team } }]
clusters: [{ name: default, cluster: { server: "${server}" } }]
users: [{ name: default, user: ${user} }]
`;

function kubeconfigs(t: TestContext, ...contents: (string | Uint8Array)[]) {
  const folder = scratch(t);
  writeFileSync(join(folder, "token"), "from-file\n");
  for (const [i, content] of contents.entries()) writeFileSync(join(folder, String(i)), content);
  return { KUBECONFIG: ["missing", ...contents.keys()].map((name) => join(folder, String(name))).join(":") };
}

test("when kubeconfigs are merged, the first entry with a name wins, and empty or missing files are skipped", (t) => {
  const env = kubeconfigs(t, "", config("a", "https://a.test/prefix/"), config("b", "https://b.test"));
  const { name, server, namespace } = loadContext(env);
  assert.deepEqual([name, server, namespace], ["a", "https://a.test/prefix", "team"]);
  assert.equal(loadContext({ ...env, NOMOS_RUN_CONTEXT: "b" }).name, "b");
});

test("the Kubernetes client reads a kubeconfig and its token file that were saved by PowerShell", (t) => {
  const text = config("a", "a.test:6443", "{ tokenFile: token }").replaceAll("\n", "\r\n");
  const context = loadContext(kubeconfigs(t, Buffer.from(`\ufeff${text}`, "utf16le")));
  assert.deepEqual([context.server, context.config.getCurrentUser()?.token], ["https://a.test:6443", "from-file"]);
});

test("the Kubernetes client reports what is wrong with a kubeconfig without quoting its contents", (t) => {
  const rows: readonly [string, RegExp][] = [
    ["users:\n- token: secret: [", /can't be read: line 2 is not valid YAML$/],
    ["just text", /has no current context$/],
    ["current-context: gone", /has no context "gone"$/],
    [config("a", ""), /has no valid server$/],
    [config("a", "https://a.test", "{ client-key: lost.pem }"), /client-key of the user default doesn't exist/],
  ];
  for (const [text, message] of rows)
    assert.throws(() => loadContext(kubeconfigs(t, text)), { code: "NR-K8S-CONFIG", message });
  assert.throws(() => loadContext(kubeconfigs(t)), { message: /^there is no kubeconfig at / });
});

test("a Kubernetes context is refused only if it is on the deny list", (t) => {
  const load = (list: string) =>
    loadContext({ ...kubeconfigs(t, config("eks/prod.eu", "https://a.test")), NOMOS_RUN_DENY_CONTEXTS: list });
  for (const list of ["eks/prod.eu", "a, *PROD*", "a eks/*", "*"])
    assert.throws(() => load(list), { code: "NR-K8S-DENIED" }, list);
  for (const list of ["", "prod", "eks/prod...,("]) assert.equal(load(list).name, "eks/prod.eu");
});

test("the Kubernetes client connects to the cluster through the proxy unless NO_PROXY covers the server", (t) => {
  const proxy = (host: string, no_proxy: string) =>
    loadContext({
      ...kubeconfigs(t, config("a", `https://${host}:6443`)),
      HTTPS_PROXY: "proxy.test:3128",
      no_proxy,
    }).config.getCurrentCluster()?.proxyUrl;
  assert.equal(proxy("api.corp.test", "orp.test,10.0.0.0/8"), "http://proxy.test:3128");
  assert.equal(proxy("192.0.2.7", "192.0.2.0/99,192.0.2.0/"), "http://proxy.test:3128");
  const direct = {
    "127.0.0.1": "",
    "[::1]": "",
    "api.corp.test": "x, .corp.test",
    "192.0.2.7": "192.0.2.0/24",
    "a.test": "a.test:6443",
  };
  for (const [host, list] of Object.entries(direct)) assert.equal(proxy(host, list), undefined, host);
});
