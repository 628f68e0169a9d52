import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { realClock, realRandom } from "../../../base/io/real.ts";
import { type Outcome, skein } from "../../../cli/test/session.ts";
import { createRoot } from "../../../manager/ca/io/certificate.ts";
import { defaultAcmeDirectory, stagingAcmeDirectory } from "../../../model/http/ingress.ts";
import { currentUser } from "../../runner/host.ts";
import { TestCluster, type TestNode } from "../harness/cluster.ts";
import { startSwarm } from "../harness/rotation.ts";

/* This cluster has no HTTP routes, so changing these settings causes no outbound traffic. */

const cluster = new TestCluster();
const root = createRoot(realClock.now(), realRandom);
let manager: TestNode;

beforeAll(async () => {
  [manager] = (await startSwarm(cluster, 1, 0)) as [TestNode];
  await manager.request("POST", "/secrets/create", { Name: "key", Data: btoa("c2VjcmV0") });
});
afterAll(() => cluster.close());

const run = (line: string, ...rest: string[]): Promise<Outcome> =>
  skein([...line.split(" "), ...rest], { host: `unix://${manager.socket}` });
const inspect = async (): Promise<Record<string, unknown>> => JSON.parse((await run("ingress inspect")).stdout)[0];

test("sets and resets every ingress setting, and records the changes in the audit log", async () => {
  const defaults = await inspect();
  expect(defaults).toMatchObject({ AcmeDirectory: defaultAcmeDirectory, AcmeChallenge: "http-01", TrustedProxies: [] });
  const file = join(cluster.directory, "ca.pem");
  writeFileSync(file, root.certificate);
  const flags = [
    `--acme-directory staging --acme-email ops@example.com --acme-ca ${file} --acme-eab-key-id id --acme-eab-secret key`,
    "--acme-challenge dns-01 --dns-provider rfc2136 --dns-secret key --dns-server ns.test:5353 --dns-tsig-key acme",
    "--dns-tsig-algorithm hmac-sha512 --dns-resolver [::1]:53 --trusted-proxy-add 10.0.0.0/8 --trusted-proxy-add fd00::/8",
    "--proxy-protocol on",
  ];
  expect(await run(`ingress update ${flags.join(" ")}`)).toMatchObject({ exitCode: 0, stderr: "" });
  expect(await inspect()).toEqual({
    AcmeDirectory: stagingAcmeDirectory,
    AcmeEmail: "ops@example.com",
    AcmeCa: root.certificate.trim(),
    AcmeEabKeyId: "id",
    AcmeEabSecret: "key",
    AcmeChallenge: "dns-01",
    DnsProvider: "rfc2136",
    DnsSecret: "key",
    DnsServer: "ns.test:5353",
    DnsTsigKey: "acme",
    DnsTsigAlgorithm: "hmac-sha512",
    DnsResolver: "[::1]:53",
    ProxyProtocol: "on",
    TrustedProxies: ["10.0.0.0/8", "fd00::/8"],
  });
  expect((await run("audit")).stdout).toMatch(/ingress update.*acme-directory=/);
  expect((await run("secret rm key")).stderr).toContain("ingress");
  const resets =
    "acme-directory acme-email acme-ca acme-eab-key-id acme-eab-secret acme-challenge dns-provider dns-resolver proxy-protocol";
  const removal = "ingress update --trusted-proxy-rm 10.0.0.0/8 --trusted-proxy-rm fd00::/8";
  await run(removal, ...resets.split(" ").flatMap((name) => [`--${name}`, ""]));
  expect(await inspect()).toEqual(defaults);
});

test.each([
  [{ AcmeDirectory: "http://ca.test/dir" }, 400, "--acme-directory"],
  [{ AcmeDirectory: "https://user:hunter2@ca.test/" }, 400, "without credentials"],
  [{ AcmeEmail: "a@b.test\nc" }, 400, "--acme-email"],
  [{ AcmeEmail: 7 }, 400, "AcmeEmail"],
  [{ AcmeCa: root.certificate + root.key }, 400, "without a private key"],
  [{ AcmeCa: "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----" }, 400, "X.509"],
  [{ AcmeEabKeyId: "id" }, 400, "--acme-eab-secret"],
  [{ AcmeChallenge: "dns-01" }, 400, "--dns-provider"],
  [{ DnsProvider: "other" }, 400, "rfc2136, cloudflare"],
  [{ DnsProvider: "cloudflare" }, 400, "--dns-secret"],
  [{ DnsProvider: "cloudflare", DnsSecret: "absent" }, 404, "secret absent not found"],
  [{ DnsProvider: "cloudflare", DnsSecret: "key", DnsServer: "ns.test" }, 400, "requires the DNS provider rfc2136"],
  [{ DnsProvider: "rfc2136", DnsSecret: "key" }, 400, "--dns-server"],
  [{ DnsResolver: "resolver.test" }, 400, "--dns-resolver"],
  [{ DnsResolver: "127.0.0.1:70000" }, 400, "--dns-resolver"],
  [{ TrustedProxiesAdd: ["10.0.0.0/8 }"] }, 400, "TrustedProxiesAdd"],
  [{ TrustedProxiesRemove: ["10.9.9.9"] }, 400, "not a trusted proxy"],
  [{ ProxyProtocol: "v2" }, 400, "one of on, off"],
  [{ ProxyProtocol: "on" }, 400, "--trusted-proxy-add"],
  [{ TrustedProxies: [] }, 400, "unknown ingress setting"],
])("rejects invalid settings and changes nothing (%#)", async (body, status, text) => {
  const before = await inspect();
  const reply = await manager.request("POST", "/skein/v1/ingress", { DnsResolver: "127.0.0.1", ...body });
  expect(reply).toEqual({ status, body: { message: expect.stringContaining(text) } });
  expect(reply.body.message).not.toContain("hunter2");
  expect(await inspect()).toEqual(before);
});

test("rejects a DNS credential that a service mounts, and trust in every client", async () => {
  const { body } = await manager.request("POST", "/secrets/create", { Name: "token", Data: btoa("token") });
  const Secrets = [{ SecretID: body.ID, SecretName: "token", File: { Name: "token", ...currentUser, Mode: 256 } }];
  const TaskTemplate = { ContainerSpec: { Image: "busybox", Secrets } };
  expect((await manager.request("POST", "/services/create", { Name: "web", TaskTemplate })).status).toBe(201);
  expect(await run("ingress update --dns-provider cloudflare --dns-secret token")).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining("service web mounts secret token"),
  });
  expect(await run("ingress update --trusted-proxy-add 0.0.0.0/0")).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining("would let any client forge its address"),
  });
});

test("explains that the internal CA does not exist yet", async () => {
  expect(await run("ingress ca")).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("tls: internal") });
});
