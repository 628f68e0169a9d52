import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import tls from "node:tls";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { until } from "../../harness/cluster.ts";
import { SignInFixture } from "./fixture.ts";
import { clientSecret, TestProvider } from "./provider.ts";

let swarm: SignInFixture;
beforeAll(async () => {
  swarm = await SignInFixture.start(1);
});
afterAll(() => swarm.stop());

test("reads the provider's metadata through the proxy of the managers", async () => {
  const tunnels: (string | undefined)[] = [];
  const proxy = createServer().on("connect", ({ url }, socket) => {
    tunnels.push(url);
    socket.end("HTTP/1.1 502 Bad Gateway\r\n\r\n");
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => {
    vi.unstubAllEnvs();
    proxy.close();
  });
  vi.stubEnv("https_proxy", `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`);
  for (const name of ["no_proxy", "NO_PROXY"]) vi.stubEnv(name, "");
  expect((await swarm.admin("access oidc --client-id skein --issuer https://id.invalid")).stderr).toContain("proxy");
  expect(tunnels).toEqual(["id.invalid:443"]);
});

test("signs in at a provider with a private CA, once the managers' host trusts that CA", async () => {
  const { provider, ca } = await TestProvider.startWithPrivateCa([swarm.redirectUri]);
  const publicCas = tls.getCACertificates("default");
  onTestFinished(() => {
    vi.restoreAllMocks();
    provider.stop();
  });
  const settings = { Issuer: provider.issuer, ClientID: "confidential", ClientSecret: clientSecret };
  const setProvider = () => swarm.leader.request("POST", "/skein/v1/oidc", settings);
  expect((await setProvider()).body.message).toContain("NODE_EXTRA_CA_CERTS");

  vi.spyOn(tls, "getCACertificates").mockImplementation((store) => (store === "system" ? [ca] : []));
  expect((await setProvider()).status).toBe(200);
  await swarm.mustAdmin("access grant developers --role view --claim groups=developers");
  const openLink = async (link: string): Promise<unknown> => {
    // The browser shares this process, so it trusts the CA only while the manager sends no request.
    tls.setDefaultCACertificates([ca]);
    return fetch(await provider.authorize(link, "alice").finally(() => tls.setDefaultCACertificates(publicCas)));
  };
  expect(await swarm.logIn({ openLink })).toMatchObject({ exitCode: 0, stderr: "" });

  await swarm.mustAdmin(`access grant pipeline --role view --issuer ${provider.issuer} --claim sub=job`);
  const aud = await swarm.mustAdmin("access oidc --format {{.Audience}}");
  const environment = { SKEIN_ID_TOKEN: await provider.sign({ sub: "job", aud }) };
  expect((await swarm.logIn({ environment })).stdout).toContain("pipeline:job has the role view");
});

test("adds the node's public address to the certificate of the API", async () => {
  const id = await swarm.mustAdmin("node ls -q");
  await swarm.mustAdmin(`node update --label-add skein.public-address=203.0.113.11 ${id}`);
  await until("the new certificate", async () => {
    const socket = swarm.connect();
    await once(socket, "secureConnect");
    const names = socket.getPeerCertificate().subjectaltname;
    socket.destroy();
    return names?.includes("203.0.113.11") === true;
  });
});

test("records the use of a token, and rejects the token after 90 unused days", async () => {
  const dayMs = 86_400_000;
  const token = await swarm.mustAdmin("access grant ci --role view --token");
  const getGrant = () => [...(swarm.leader.node.appliedRows()?.grants() ?? [])].find(({ name }) => name === "ci");
  const setLastUse = async (daysAgo: number): Promise<void> => {
    const access = await swarm.leader.node.access(AbortSignal.timeout(15_000));
    if (access.kind !== "leader") throw new Error("expected the only manager to be the leader");
    const { name, role, credential } = getGrant() ?? expect.unreachable();
    const grant = { name, role, credential, lastUsedAt: Date.now() - daysAgo * dayMs };
    await access.manager.submit({ kind: "putGrant", grant }, AbortSignal.timeout(15_000));
  };
  await setLastUse(89);
  expect((await swarm.request("GET /services", { token })).status).toBe(200);
  await until("the recorded use", async () => (getGrant()?.lastUsedAt ?? 0) > Date.now() - dayMs);
  await setLastUse(91);
  expect((await swarm.request("GET /services", { token })).body.message).toContain("after 90 days without use");
});
