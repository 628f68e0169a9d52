import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { realClock, realRandom } from "../../../base/io/real.ts";
import type { CaConfig, RootCa } from "../../../model/cluster/cluster.ts";
import { defaultSwarmSpec } from "../../../model/parse/swarm-spec.ts";
import { createRoot, Issuer } from "./certificate.ts";
import { generateKey, getPublicKey } from "./key.ts";
import { prepareCa } from "./prepare-root.ts";
import { type ExternalCaServer, serveCa } from "./test/cfssl.ts";

const now = realClock.now();
const [current, requested] = [createRoot(now, realRandom), createRoot(now, realRandom)];
const options = { random: realRandom, clock: realClock, credentials: () => ({}) };
const { CAConfig } = defaultSwarmSpec;

let directory: string;
let external: ExternalCaServer;
let unresponsiveUrl: string;
const resettingServer = createServer((socket) => socket.destroy());
beforeAll(async () => {
  resettingServer.listen(0, "127.0.0.1");
  await once(resettingServer, "listening");
  const { port } = resettingServer.address() as AddressInfo; // The server listens on a TCP port, not on a Unix socket.
  unresponsiveUrl = `http://127.0.0.1:${port}/sign`;
  directory = mkdtempSync(join(tmpdir(), "skein-root-"));
  external = await serveCa(requested);
});
afterAll(async () => {
  resettingServer.close();
  rmSync(directory, { recursive: true, force: true });
  await external.close();
});

const prepare = (config: Partial<CaConfig>, rootCa: RootCa = current, before = CAConfig) =>
  prepareCa({ rootCa, spec: { ...defaultSwarmSpec, CAConfig: before } }, { ...before, ...config }, options);

function fromOpenssl(...more: string[]): string {
  const path = join(directory, "made.pem");
  const args = ["req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", "/dev/null", "-subj", "/CN=x"];
  execFileSync("openssl", [...args, "-out", path, ...more], { stdio: "pipe" });
  return readFileSync(path, "utf8");
}

const leaf = (): string => {
  const validity = { notBefore: now - 1_000, notAfter: now + 900 * 86_400_000 };
  const server = { names: ["x"], addresses: [], publicKey: getPublicKey(generateKey()), validity };
  return new Issuer(current).signServer(server, realRandom);
};

test.each<[string, () => Partial<CaConfig>, string]>([
  ["no certificate", () => ({ SigningCACert: "x", SigningCAKey: requested.key }), "cannot be read"],
  [
    "two certificates",
    () => ({ SigningCACert: requested.certificate + current.certificate, SigningCAKey: requested.key }),
    "must be a single certificate",
  ],
  ["a server's certificate", () => ({ SigningCACert: leaf(), SigningCAKey: requested.key }), "(CA:TRUE)"],
  ["a certificate that expires soon", () => ({ SigningCACert: fromOpenssl("-days", "30") }), "expires too soon"],
  [
    "an intermediate certificate",
    () => ({ SigningCACert: new Issuer(current).signRoot(requested.certificate, realRandom) }),
    "is not self-signed",
  ],
  [
    "another's key",
    () => ({ SigningCACert: requested.certificate, SigningCAKey: current.key }),
    "does not match the key",
  ],
  ["an invalid key", () => ({ SigningCACert: requested.certificate, SigningCAKey: "x" }), "has an unreadable key"],
  [
    "no key at all",
    () => ({ SigningCACert: requested.certificate }),
    "no signer is available for this root certificate",
  ],
  [
    "an external CA that hangs up",
    () => ({ ExternalCAs: [{ Protocol: "cfssl", URL: unresponsiveUrl }] }),
    "/sign failed to sign",
  ],
  [
    "an external CA with another root",
    () => ({ ExternalCAs: [{ Protocol: "cfssl", URL: external.url }] }),
    "not signed by the root certificate configured for this CA",
  ],
])("rejects %s and reports the reason", async (_, config, reason) => {
  await expect(prepare(config())).rejects.toMatchObject({ http: 400, message: expect.stringContaining(reason) });
});

test("stores the settings without private keys, and fills in the root certificate of each external CA", async () => {
  const ExternalCAs = [{ Protocol: "cfssl", URL: external.url }] as const;
  const stays = await prepare({ ExternalCAs }, requested);
  expect(stays).toEqual({
    config: { ...CAConfig, ExternalCAs: [{ ...ExternalCAs[0], CACert: requested.certificate }] },
  });
  const { config, root } = await prepare({ SigningCACert: requested.certificate, SigningCAKey: requested.key });
  expect(config).toEqual(CAConfig);
  expect(root).toMatchObject({ kind: "next", root: requested, from: current.certificate });
});

test("updates only the CA key when the current root certificate is supplied again", async () => {
  const again = await prepare({ SigningCACert: current.certificate, SigningCAKey: current.key });
  expect(again.root).toEqual({ kind: "stay", root: current });
  expect((await prepare({})).root).toBeUndefined();
});

test("rejects rotating directly from one external CA to another", async () => {
  const other = await serveCa(createRoot(now, realRandom));
  const ExternalCAs = [{ Protocol: "cfssl", URL: external.url, CACert: requested.certificate }] as const;
  const requests = prepare({ SigningCACert: requested.certificate, ExternalCAs }, { ...current, key: "" });
  await expect(requests).rejects.toThrow("docker swarm ca --rotate");
  await other.close();
});
