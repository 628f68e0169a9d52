import { execFileSync } from "node:child_process";
import { createPublicKey, X509Certificate } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { realRandom } from "../../../base/io/real.ts";
import { asId } from "../../../model/shared/id.ts";
import { getNodeValidity } from "../renewal.ts";
import { createRoot, describeTls, signNode } from "./certificate.ts";
import { decode, encode, readItems, sequence } from "./der.ts";
import { generateKey, getPublicKey } from "./key.ts";
import { createRequest, readRequestKey, toPem } from "./request.ts";
import { getValidity } from "./validity.ts";

const now = Math.floor(Date.now() / 1000) * 1000;
const root = createRoot(now, realRandom);
const key = generateKey();
const node = {
  nodeId: asId<"node">("n".repeat(25)),
  clusterId: asId<"cluster">("c".repeat(25)),
  role: "manager",
} as const;
const leaf = signNode(
  root,
  { ...node, publicKey: readRequestKey(createRequest(key)), validity: getNodeValidity(now, 0) },
  realRandom,
);

let directory: string;
const file = (name: string, text: string): string => {
  const path = join(directory, name);
  writeFileSync(path, text);
  return path;
};
const openssl = (...args: string[]): string => execFileSync("openssl", args, { stdio: "pipe" }).toString();

beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), "skein-ca-"));
});
afterAll(() => rmSync(directory, { recursive: true, force: true }));

describe("the root certificate", () => {
  test("creates a P-256 root certificate that is valid for 20 years and accepted by openssl", () => {
    const path = file("root.pem", root.certificate);
    expect(openssl("verify", "-x509_strict", "-CAfile", path, path)).toContain("OK");
    const text = openssl("x509", "-in", path, "-noout", "-text");
    expect(text).toContain("CA:TRUE");
    expect(text).toContain("prime256v1");
    expect(text).toMatch(/Subject: CN ?= ?swarm-ca/);
    const { notBefore, notAfter } = getValidity(root.certificate);
    expect(notBefore).toBe(0);
    expect((notAfter - now) / (365 * 24 * 3_600_000)).toBe(20);
  });

  test("provides the TLS info that clients display", () => {
    const { trustRoot, issuerSubject, issuerPublicKey } = describeTls(root.certificate);
    expect(trustRoot).toBe(root.certificate);
    expect(Buffer.from(issuerSubject, "base64").toString("latin1")).toContain("swarm-ca");
    const parsed = createPublicKey({ key: Buffer.from(issuerPublicKey, "base64"), format: "der", type: "spki" });
    expect(parsed.asymmetricKeyDetails?.namedCurve).toBe("prime256v1");
  });
});

describe("a node certificate", () => {
  test("passes openssl verification for client and server use", () => {
    const [rootPath, leafPath] = [file("root.pem", root.certificate), file("leaf.pem", leaf)];
    for (const purpose of ["sslserver", "sslclient"]) {
      for (const name of ["skein", node.nodeId, "swarm-manager"]) {
        const args = [
          "verify",
          "-x509_strict",
          "-purpose",
          purpose,
          "-verify_hostname",
          name,
          "-CAfile",
          rootPath,
          leafPath,
        ];
        expect(openssl(...args)).toContain("OK");
      }
    }
  });

  test("contains the requested fields when parsed by openssl", () => {
    const path = file("leaf.pem", leaf);
    const text = openssl("x509", "-in", path, "-noout", "-subject", "-issuer", "-nameopt", "RFC2253");
    expect(text).toContain(`CN=${node.nodeId},OU=swarm-manager,O=${node.clusterId}`);
    expect(text).toContain("issuer=CN=swarm-ca");
    const parsed = new X509Certificate(leaf);
    expect(parsed.serialNumber).not.toBe(new X509Certificate(root.certificate).serialNumber);
    expect(getValidity(leaf)).toEqual({ notBefore: now - 3_600_000, notAfter: now + 90 * 24 * 3_600_000 });
  });

  test("is bound to the requester's key and the issuing root CA", () => {
    const parsed = new X509Certificate(leaf);
    expect(parsed.publicKey.export({ type: "spki", format: "pem" })).toBe(
      createPublicKey(key).export({ type: "spki", format: "pem" }),
    );
    const other = new X509Certificate(createRoot(now, realRandom).certificate);
    expect(parsed.verify(new X509Certificate(root.certificate).publicKey)).toBe(true);
    expect(parsed.verify(other.publicKey)).toBe(false);
  });
});

describe("a certificate signing request", () => {
  test("creates a signing request that openssl accepts", () => {
    const request = createRequest(key);
    expect(openssl("req", "-in", file("ours.csr", request), "-verify", "-noout", "-text")).toContain("prime256v1");
  });

  test("parses a signing request created by openssl, including its extensions", () => {
    const keyPath = file("key.pem", key);
    const request = openssl("req", "-new", "-key", keyPath, "-subj", "/CN=x", "-addext", "subjectAltName=DNS:evil");
    expect(readRequestKey(request).equals(getPublicKey(key))).toBe(true);
  });

  test.each([
    ["nothing", () => "", "not PEM"],
    [
      "noise",
      () => "-----BEGIN CERTIFICATE REQUEST-----\nAAAA\n-----END CERTIFICATE REQUEST-----\n",
      "certificate request",
    ],
    [
      "RSA",
      () => openssl("req", "-new", "-newkey", "rsa:2048", "-nodes", "-keyout", "/dev/null", "-subj", "/CN=x"),
      "P-256",
    ],
    [
      "another curve",
      () =>
        openssl(
          ..."req -new -newkey ec -pkeyopt ec_paramgen_curve:P-384 -nodes -keyout /dev/null -subj /CN=x".split(" "),
        ),
      "P-256",
    ],
    ["another's signature", () => createForgedRequest(), "its signature is invalid"],
  ])("rejects an invalid signing request: %s", (_, request, reason) => {
    expect(() => readRequestKey(request())).toThrow(reason);
  });
});

/** Creates a signing request that contains one key but is signed with a different key. */
function createForgedRequest(): string {
  const [skeinRequest, other] = [createRequest(key), createRequest(generateKey())].map((pem) =>
    readItems(decode(Buffer.from(pem.replace(/-----.*-----|\s/g, ""), "base64"))),
  );
  const parts = [skeinRequest?.[0], skeinRequest?.[1], other?.[2]].filter((part) => part !== undefined);
  return toPem("CERTIFICATE REQUEST", encode(sequence(...parts)));
}
