import { execFileSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { realClock, realRandom } from "../../../base/io/real.ts";
import type { Cluster, RootCa } from "../../../model/cluster/cluster.ts";
import { defaultSwarmSpec } from "../../../model/parse/swarm-spec.ts";
import { asId } from "../../../model/shared/id.ts";
import { getApiChain } from "../api-chain.ts";
import { getNodeValidity } from "../renewal.ts";
import { createRoot, Issuer } from "./certificate.ts";
import { generateKey, getPublicKey } from "./key.ts";
import { createRequest } from "./request.ts";
import { createSigner, type Signer } from "./signer.ts";
import { type ExternalCaServer, serveCa } from "./test/cfssl.ts";

const now = realClock.now();
const roots = [createRoot(now, realRandom), createRoot(now, realRandom), createRoot(now, realRandom)] as const;
const [first, second, third] = roots;
const key = generateKey();
const request = createRequest(key);
const validity = getNodeValidity(now, 0);
const options = { random: realRandom, clock: realClock, credentials: () => ({ certificate: "", key: "" }) };
const node = { nodeId: asId<"node">("n1"), clusterId: asId<"cluster">("c1"), role: "worker" } as const;
const server = { names: ["manager-1", "localhost"], addresses: ["192.0.2.7", "2001:db8::7"], request, validity };

let directory: string;
let external: ExternalCaServer;
beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "skein-signer-"));
  external = await serveCa(third);
});
afterAll(async () => {
  rmSync(directory, { recursive: true, force: true });
  await external.close();
});

function file(name: string, text: string): string {
  const path = join(directory, name);
  writeFileSync(path, text);
  return path;
}

/** Returns openssl's verification result when the client trusts `root` and the server sends `chain`. */
function verify(leaf: string, chain: string, root: RootCa, ...more: string[]): string {
  const sent = chain === "" ? [] : ["-untrusted", file("chain.pem", chain)];
  const args = ["verify", "-x509_strict", "-CAfile", file("root.pem", root.certificate), ...sent, ...more];
  return execFileSync("openssl", [...args, file("leaf.pem", leaf)], { stdio: "pipe" }).toString();
}

const successor = (root: RootCa, next: RootCa): string => new Issuer(root).signRoot(next.certificate, realRandom);
const getCluster = (row: Partial<Cluster>) => ({ rootCa: first, spec: defaultSwarmSpec, ...row });

test("a server certificate cannot be used as a node certificate", async () => {
  const leaf = await createSigner(getCluster({}), options).signServer(server);
  expect(getApiChain({})).toBe("");
  expect(verify(leaf, "", first, "-purpose", "sslserver", "-verify_hostname", "manager-1")).toContain("OK");
  expect(verify(leaf, "", first, "-verify_ip", "2001:db8::7")).toContain("OK");
  expect(verify(leaf, "", first, "-verify_ip", "192.0.2.7")).toContain("OK");
  expect(() => verify(leaf, "", first, "-verify_ip", "192.0.2.8")).toThrow("IP address mismatch");
  expect(() => verify(leaf, "", first, "-purpose", "sslclient")).toThrow("unsuitable certificate purpose");
});

test("issues certificates that chain to a previous root CA", async () => {
  const formerRoots = [
    { certificate: first.certificate, successor: successor(first, second) },
    { certificate: second.certificate, successor: successor(second, third) },
  ];
  const leaf = await createSigner(getCluster({ rootCa: third }), options).signServer(server);
  for (const root of roots) expect(verify(leaf, getApiChain({ formerRoots }), root)).toContain("OK");
  expect(() => verify(leaf, "", first)).toThrow("unable to get local issuer");
});

test("signs with the next root CA during a rotation", async () => {
  const cluster = getCluster({ nextRoot: { ...second, crossSigned: successor(first, second) } });
  const leaf = await createSigner(cluster, options).sign({ ...node, request, validity });
  expect(new X509Certificate(leaf).verify(new X509Certificate(second.certificate).publicKey)).toBe(true);
  for (const root of [first, second]) expect(verify(leaf, getApiChain(cluster), root)).toContain("OK");
});

test.each(["rsa:2048", "ec -pkeyopt ec_paramgen_curve:P-384", "ec -pkeyopt ec_paramgen_curve:P-521"])(
  "signs with a root CA that uses another key type: %s",
  (kind) => {
    const [keyPath, path] = [join(directory, "own.key"), join(directory, "own.pem")];
    const args = `req -x509 -nodes -days 900 -subj /O=Example/CN=root -addext keyUsage=keyCertSign -keyout ${keyPath} -out ${path} -newkey ${kind}`;
    execFileSync("openssl", args.split(" "), { stdio: "pipe" });
    const own = { certificate: readFileSync(path, "utf8"), key: readFileSync(keyPath, "utf8") };
    const leaf = new Issuer(own).signServer({ ...server, publicKey: getPublicKey(key) }, realRandom);
    expect(verify(leaf, "", own)).toContain("OK");
    expect(verify(leaf, successor(first, own), first)).toContain("OK");
  },
);

function externalSigner(): Signer {
  const ExternalCAs = [{ Protocol: "cfssl", URL: external.url, CACert: third.certificate }] as const;
  const spec = { ...defaultSwarmSpec, CAConfig: { ...defaultSwarmSpec.CAConfig, ExternalCAs } };
  return createSigner(getCluster({ rootCa: { certificate: third.certificate, key: "" }, spec }), options);
}

test("signs through an external CA when the managers do not have the key", async () => {
  const leaf = await externalSigner().sign({ ...node, request, validity });
  expect(verify(leaf, "", third, "-verify_hostname", "skein")).toContain("OK");
  expect(external.requests.at(-1)).toMatchObject({
    certificate_request: request,
    hosts: ["skein", "n1", "swarm-worker"],
    subject: { CN: "n1", names: [{ O: "c1", OU: "swarm-worker" }] },
  });
  expect(verify(await externalSigner().signServer(server), "", third, "-verify_ip", "2001:db8::7")).toContain("OK");
});

test("reports an error when signing through an external CA fails", async () => {
  external.error = "Policy violation request";
  await expect(externalSigner().signServer(server)).rejects.toThrow(
    /failed to sign the request: Policy violation request/,
  );
  external.error = undefined;
  const ExternalCAs = [{ Protocol: "cfssl", URL: external.url, CACert: first.certificate }] as const;
  const spec = { ...defaultSwarmSpec, CAConfig: { ...defaultSwarmSpec.CAConfig, ExternalCAs } };
  const wrong = createSigner(getCluster({ spec }), options).signServer(server);
  await expect(wrong).rejects.toThrow("not signed by the root certificate configured for this CA");
});

test("fails when there is neither a root key nor an external CA", () => {
  const cluster = getCluster({ rootCa: { certificate: third.certificate, key: "" } });
  expect(() => createSigner(cluster, options)).toThrow("--external-ca");
});
