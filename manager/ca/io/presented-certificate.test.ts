import { expect, test } from "vitest";
import { realRandom } from "../../../base/io/real.ts";
import { asId } from "../../../model/shared/id.ts";
import { dayMs } from "../renewal.ts";
import { createRoot, Issuer, type Root, signNode } from "./certificate.ts";
import { generateKey, getPublicKey } from "./key.ts";
import { hashPublicKey, verifyPresentedCertificate } from "./presented-certificate.ts";

/* Tests how a node proves its identity when TLS no longer accepts its certificate. */

const now = 1_800_000_000_000;
const [previous, current, foreign, givenUp] = Array.from({ length: 4 }, () => createRoot(now, realRandom)) as [
  Root,
  Root,
  Root,
  Root,
];
const successor = new Issuer(previous).signRoot(current.certificate, realRandom);
const cluster = { rootCa: current, formerRoots: [{ certificate: previous.certificate, successor }] };
const key = generateKey();
const node = { nodeId: asId<"node">("n1"), clusterId: asId<"cluster">("c1"), role: "worker" } as const;

/** Returns an expired certificate signed at the given time. */
function createExpiredCertificate(root: Root, signedAt = now - 200 * dayMs): string {
  const validity = { notBefore: signedAt - 3_600_000, notAfter: signedAt + 90 * dayMs };
  return signNode(root, { ...node, publicKey: getPublicKey(key), validity }, realRandom);
}
const present = (pem: string, by = key) => verifyPresentedCertificate(pem, getPublicKey(by), cluster);
const record = (keys: readonly string[]) => ({ issuedAt: now - 200 * dayMs, keys });

test("identifies a node by its expired certificate", () => {
  expect(present(createExpiredCertificate(current)).identity).toEqual(node);
  expect(present(createExpiredCertificate(previous)).identity).toEqual(node);
});

test("accepts a certificate issued during an abandoned CA rotation", () => {
  const chain = new Issuer(previous).signRoot(givenUp.certificate, realRandom);
  expect(present(createExpiredCertificate(givenUp) + chain).identity).toEqual(node);
  expect(() => present(createExpiredCertificate(givenUp))).toThrow("it is not signed by any root CA of this swarm");
});

test.each([
  [
    "another swarm's",
    () => present(createExpiredCertificate(foreign)),
    "it is not signed by any root CA of this swarm",
  ],
  [
    "another swarm's certificate with our certificate appended to its chain",
    () => present(createExpiredCertificate(foreign) + successor),
    "it is not signed by any root CA of this swarm",
  ],
  [
    "a stolen certificate without its key",
    () => present(createExpiredCertificate(current), generateKey()),
    "signed with another key",
  ],
  ["the root itself", () => present(current.certificate, current.key), "it is not a node certificate"],
  ["nothing", () => present("x"), "it is not a node certificate"],
  ["noise", () => present("-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"), "cannot be read"],
])("rejects an invalid certificate: %s", (_, attempt, reason) => {
  expect(attempt).toThrow(reason);
});

test("rejects a certificate signed by another node", () => {
  const other = { ...node, nodeId: asId<"node">("n2"), publicKey: getPublicKey(key) };
  const validity = { notBefore: now - dayMs, notAfter: now };
  const forged = signNode({ certificate: createExpiredCertificate(current), key }, { ...other, validity }, realRandom);
  expect(() => present(forged + createExpiredCertificate(current))).toThrow(
    "it is not signed by any root CA of this swarm",
  );
});

test("accepts only the node's two most recent certificates", () => {
  const own = hashPublicKey(getPublicKey(key));
  const last = present(createExpiredCertificate(current));
  expect(() => last.requireLatest(record(["other", own]))).not.toThrow();
  expect(() => last.requireLatest(record([own, "other"]))).not.toThrow();
  expect(() => last.requireLatest(record(["later", "newest"]))).toThrow(
    "a newer certificate has been issued to this node",
  );
  // Older versions do not record issued certificates, so a missing record is accepted.
  expect(() => last.requireLatest(undefined)).not.toThrow();
});

test("accepts a certificate that is newer than the record of the node", () => {
  const later = now - 100 * dayMs;
  expect(() => present(createExpiredCertificate(current, later)).requireLatest(record(["other"]))).not.toThrow();
  expect(() => present(createExpiredCertificate(previous, later)).requireLatest(record(["other"]))).toThrow(
    "a newer certificate has been issued",
  );
});
