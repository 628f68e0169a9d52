import { expect, test } from "vitest";
import { asId } from "../../../base/id.ts";
import { realRandom } from "../../../base/io/real.ts";
import { dayMs } from "../renewal.ts";
import { createRoot, Issuer, type Root, signNode } from "./certificate.ts";
import { newKey, publicHalf } from "./key.ts";
import { keyDigest, shownCertificate } from "./shown-certificate.ts";

/* What proves who a node is when TLS does not accept its certificate any more. */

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

/** An expired certificate, signed at that time. */
function certificateBy(root: Root, signedAt = now - 200 * dayMs): string {
  const validity = { notBefore: signedAt - 3_600_000, notAfter: signedAt + 90 * dayMs };
  return signNode(root, { ...node, publicKey: publicHalf(key), validity }, realRandom);
}
const shown = (pem: string, by = key) => shownCertificate(pem, publicHalf(by), cluster);
const record = (keys: readonly string[]) => ({ issuedAt: now - 200 * dayMs, keys });

test("an expired certificate of this swarm's root, or of a former one, tells who it is", () => {
  expect(shown(certificateBy(current)).identity).toEqual(node);
  expect(shown(certificateBy(former)).identity).toEqual(node);
});

test("so does one of a root that was given up before all nodes had moved to it", () => {
  const chain = new Issuer(former).signRoot(givenUp.certificate, realRandom);
  expect(shown(certificateBy(givenUp) + chain).identity).toEqual(node);
  expect(() => shown(certificateBy(givenUp))).toThrow("no root certificate of this swarm has signed it");
});

test.each([
  ["another swarm's", () => shown(certificateBy(foreign)), "no root certificate of this swarm has signed it"],
  [
    "another swarm's, with a certificate of ours behind it",
    () => shown(certificateBy(foreign) + successor),
    "no root certificate of this swarm has signed it",
  ],
  ["a stolen one, without its key", () => shown(certificateBy(current), newKey()), "signed with another key"],
  ["the root itself", () => shown(current.certificate, current.key), "it is not a node's"],
  ["nothing", () => shown("x"), "it is not a node's"],
  ["noise", () => shown("-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"), "cannot be read"],
])("%s does not", (_, attempt, why) => {
  expect(attempt).toThrow(why);
});

test("a node cannot sign for another", () => {
  const other = { ...node, nodeId: asId<"node">("n2"), publicKey: publicHalf(key) };
  const validity = { notBefore: now - dayMs, notAfter: now };
  const forged = signNode({ certificate: certificateBy(current), key }, { ...other, validity }, realRandom);
  expect(() => shown(forged + certificateBy(current))).toThrow("no root certificate of this swarm has signed it");
});

test("only the last certificate counts, and the one before it", () => {
  const own = keyDigest(publicHalf(key));
  const last = shown(certificateBy(current));
  expect(() => last.requireLatest(record(["other", own]))).not.toThrow();
  expect(() => last.requireLatest(record([own, "other"]))).not.toThrow();
  expect(() => last.requireLatest(record(["later", "newest"]))).toThrow("the node has had a newer one since");
  // Former versions note nothing.
  expect(() => last.requireLatest(undefined)).not.toThrow();
});

test("one that a leader of a former version issued later counts, unless a former root has signed it", () => {
  const later = now - 100 * dayMs;
  expect(() => shown(certificateBy(current, later)).requireLatest(record(["other"]))).not.toThrow();
  expect(() => shown(certificateBy(former, later)).requireLatest(record(["other"]))).toThrow("a newer one since");
});
