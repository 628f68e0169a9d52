import { expect, test } from "vitest";
import { asId } from "../../../base/id.ts";
import { realRandom } from "../../../base/io/real.ts";
import { dayMs } from "../renewal.ts";
import { createRoot, Issuer, type Root, signNode } from "./certificate.ts";
import { newKey, publicHalf } from "./key.ts";
import { keyDigest, shownCertificate } from "./shown-certificate.ts";

/* Tests how a node proves its identity when TLS no longer accepts its certificate. */

const now = 1_800_000_000_000;
const [former, current, foreign, givenUp] = Array.from({ length: 4 }, () => createRoot(now, realRandom)) as [
  Root,
  Root,
  Root,
  Root,
];
const successor = new Issuer(former).signRoot(current.certificate, realRandom);
const cluster = { rootCa: current, formerRoots: [{ certificate: former.certificate, successor }] };
const key = newKey();
const node = { nodeId: asId<"node">("n1"), clusterId: asId<"cluster">("c1"), role: "worker" } as const;

/** Returns an expired certificate signed at the given time. */
function certificateBy(root: Root, signedAt = now - 200 * dayMs): string {
  const validity = { notBefore: signedAt - 3_600_000, notAfter: signedAt + 90 * dayMs };
  return signNode(root, { ...node, publicKey: publicHalf(key), validity }, realRandom);
}
const shown = (pem: string, by = key) => shownCertificate(pem, publicHalf(by), cluster);
const record = (keys: readonly string[]) => ({ issuedAt: now - 200 * dayMs, keys });

test("identifies a node by an expired certificate from the current or a previous root CA", () => {
  expect(shown(certificateBy(current)).identity).toEqual(node);
  expect(shown(certificateBy(former)).identity).toEqual(node);
});

test("identifies a node by a certificate from a root CA whose rotation was abandoned", () => {
  const chain = new Issuer(former).signRoot(givenUp.certificate, realRandom);
  expect(shown(certificateBy(givenUp) + chain).identity).toEqual(node);
  expect(() => shown(certificateBy(givenUp))).toThrow("it is not signed by any root CA of this swarm");
});

test.each([
  ["another swarm's", () => shown(certificateBy(foreign)), "it is not signed by any root CA of this swarm"],
  [
    "another swarm's, with a certificate of ours behind it",
    () => shown(certificateBy(foreign) + successor),
    "it is not signed by any root CA of this swarm",
  ],
  ["a stolen one, without its key", () => shown(certificateBy(current), newKey()), "signed with another key"],
  ["the root itself", () => shown(current.certificate, current.key), "it is not a node certificate"],
  ["nothing", () => shown("x"), "it is not a node certificate"],
  ["noise", () => shown("-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"), "cannot be read"],
])("rejects %s", (_, attempt, why) => {
  expect(attempt).toThrow(why);
});

test("rejects a certificate signed by another node", () => {
  const other = { ...node, nodeId: asId<"node">("n2"), publicKey: publicHalf(key) };
  const validity = { notBefore: now - dayMs, notAfter: now };
  const forged = signNode({ certificate: certificateBy(current), key }, { ...other, validity }, realRandom);
  expect(() => shown(forged + certificateBy(current))).toThrow("it is not signed by any root CA of this swarm");
});

test("accepts only the node's two most recent certificates", () => {
  const own = keyDigest(publicHalf(key));
  const last = shown(certificateBy(current));
  expect(() => last.requireLatest(record(["other", own]))).not.toThrow();
  expect(() => last.requireLatest(record([own, "other"]))).not.toThrow();
  expect(() => last.requireLatest(record(["later", "newest"]))).toThrow(
    "a newer certificate has been issued to this node",
  );
  // Older versions keep no certificate record.
  expect(() => last.requireLatest(undefined)).not.toThrow();
});

test("accepts a newer certificate issued by an older leader unless a previous root CA signed it", () => {
  const later = now - 100 * dayMs;
  expect(() => shown(certificateBy(current, later)).requireLatest(record(["other"]))).not.toThrow();
  expect(() => shown(certificateBy(former, later)).requireLatest(record(["other"]))).toThrow("a newer certificate has been issued");
});
