import { X509Certificate } from "node:crypto";
import { expect, test } from "vitest";
import { realClock, realRandom } from "../../../base/io/real.ts";
import type { Cluster } from "../../../model/cluster/cluster.ts";
import type { Node } from "../../../model/node/node.ts";
import { defaultSwarmSpec } from "../../../model/parse/swarm-spec.ts";
import { asId } from "../../../model/shared/id.ts";
import { createRoot, Issuer, signNode } from "../../ca/io/certificate.ts";
import { generateKey, getPublicKey } from "../../ca/io/key.ts";
import { hashPublicKey } from "../../ca/io/presented-certificate.ts";
import { createRequest } from "../../ca/io/request.ts";
import { createSigner } from "../../ca/io/signer.ts";
import { getValidity } from "../../ca/io/validity.ts";
import { dayMs } from "../../ca/renewal.ts";
import { createState } from "../../store/state.ts";
import { reissueCertificate } from "./reissue.ts";

/* Tests how a manager with a certificate from a previous root CA is handled while the swarm has no leader. */

const now = Math.floor(realClock.now() / 1_000) * 1_000;
const [previous, current] = [createRoot(now - 50 * dayMs, realRandom), createRoot(now, realRandom)];
const successor = new Issuer(previous).signRoot(current.certificate, realRandom);
const key = generateKey();
const own = hashPublicKey(getPublicKey(key));
const identity = { nodeId: asId<"node">("m3"), clusterId: asId<"cluster">("c1"), role: "manager" } as const;
const valid = { notBefore: now - 40 * dayMs, notAfter: now + 50 * dayMs };

interface Case {
  readonly by?: typeof previous;
  readonly validity?: typeof valid;
  readonly role?: "manager" | "worker";
  readonly keys?: readonly string[];
  readonly removed?: boolean;
}

async function reissue({ by = previous, validity = valid, role = "manager", keys = [own], removed = false }: Case) {
  // The casts are safe because no other fields are read.
  const cluster = {
    id: identity.clusterId,
    spec: defaultSwarmSpec,
    rootCa: current,
    formerRoots: [{ certificate: previous.certificate, successor }],
    removedNodes: removed ? [{ id: identity.nodeId, until: now + dayMs }] : [],
  } as unknown as Cluster;
  const node = {
    id: identity.nodeId,
    spec: { Role: role },
    manager: { raftId: 3, address: "10.0.0.3:2377" },
    certificate: { issuedAt: now - 30 * dayMs, keys },
  } as unknown as Node;
  const view = { ...createState(), cluster: () => cluster, node: () => node, nodes: () => [node].values() };
  const signer = async () => createSigner(cluster, { clock: realClock, random: realRandom, credentials: () => ({}) });
  const expiredCertificate = signNode(by, { ...identity, publicKey: getPublicKey(key), validity }, realRandom);
  return await reissueCertificate(
    { view, clock: realClock, signer },
    { request: createRequest(key), expiredCertificate },
  );
}

test("reissues a certificate under the current root CA when there is no leader", async () => {
  const { certificate = "", ...rest } = (await reissue({})) ?? {};
  const leaf = new X509Certificate(certificate ?? "");
  expect(leaf.verify(new X509Certificate(current.certificate).publicKey)).toBe(true);
  expect(getValidity(certificate ?? "")).toEqual(valid);
  expect(leaf.publicKey.export({ type: "spki", format: "der" })).toEqual(getPublicKey(key));
  const managers = [{ nodeId: "m3", address: "10.0.0.3:2377" }];
  expect(rest).toEqual({ ...identity, rootCertificate: current.certificate, managers });
});

test.each([
  ["has a certificate from the current root CA", { by: current }],
  ["has an expired certificate", { validity: { ...valid, notAfter: now - dayMs } }],
  ["is being demoted", { role: "worker" }],
] as const)("requires a leader when the node %s", async (_, wrong) => {
  expect(await reissue(wrong)).toBeUndefined();
});

test("rejects a node that was removed or that has received newer certificates", async () => {
  await expect(reissue({ removed: true })).rejects.toThrow("node m3 was removed from this swarm");
  await expect(reissue({ keys: ["later", "newest"] })).rejects.toThrow(
    "a newer certificate has been issued to this node",
  );
});
