import { expect, test } from "vitest";
import { realClock, realRandom } from "../../../base/io/real.ts";
import { createRoot, signNode } from "../../../manager/ca/io/certificate.ts";
import { getPublicKey } from "../../../manager/ca/io/key.ts";
import { hashPublicKey } from "../../../manager/ca/io/presented-certificate.ts";
import { fingerprintUnlockKey } from "../../../manager/ca/io/seal.ts";
import { serveCa } from "../../../manager/ca/io/test/cfssl.ts";
import { dayMs } from "../../../manager/ca/renewal.ts";
import { isLocked, readIdentity, unlockIdentity, writeIdentity } from "../../../node/state/identity.ts";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import { joinSwarm, rotate, trustRoot, usesRoot } from "../harness/rotation.ts";

/* Tests autolock in combination with CA rotation. */

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

/**
 * The swarm's first root CA. It is backdated, so that the tests can use it to issue certificates that have already
 * expired.
 */
const firstRoot = createRoot(realClock.now() - 400 * dayMs, realRandom);

async function lockedSwarm(...names: readonly string[]): Promise<[TestNode, ...TestNode[]]> {
  const first = await cluster.start("m1");
  const CAConfig = { SigningCACert: firstRoot.certificate, SigningCAKey: firstRoot.key };
  const Spec = { CAConfig, EncryptionConfig: { AutoLockManagers: true } };
  expect((await first.request("POST", "/swarm/init", { Spec })).status).toBe(200);
  const { Manager } = (await first.request("GET", "/swarm")).body.JoinTokens;
  const others: TestNode[] = [];
  for (const name of names) {
    const testNode = await cluster.start(name);
    await joinSwarm(testNode, first, Manager);
    others.push(testNode);
  }
  await until("all nodes to be ready", () => areReady(first));
  await waitUntilLocked(await getUnlockKey(first), [first, ...others]);
  return [first, ...others];
}

async function areReady(via: TestNode): Promise<boolean> {
  const { body }: { body: readonly { readonly Status: { readonly State: string } }[] } = await via.request(
    "GET",
    "/nodes",
  );
  return body.every(({ Status }) => Status.State === "ready");
}

const getUnlockKey = async (testNode: TestNode): Promise<string> =>
  (await testNode.request("GET", "/swarm/unlockkey")).body.UnlockKey;
const unlock = (testNode: TestNode, UnlockKey: string) => testNode.request("POST", "/swarm/unlock", { UnlockKey });

async function newKey(via: TestNode): Promise<string> {
  const { Version, Spec } = (await via.request("GET", "/swarm")).body;
  const path = `/swarm/update?version=${Version.Index}&rotateManagerUnlockKey=true`;
  expect(await via.request("POST", path, Spec)).toEqual({ status: 200, body: "" });
  return await getUnlockKey(via);
}

async function waitUntilLocked(key: string, testNodes: readonly TestNode[]): Promise<void> {
  for (const { name, stateDir } of testNodes) {
    await until(`${name} to be locked with the key`, async () => {
      const identity = await readIdentity(stateDir);
      return identity !== undefined && isLocked(identity) && identity.locked.by === fingerprintUnlockKey(key);
    });
  }
}

/** Gives a stopped, locked manager a certificate that expired 100 days ago. */
async function expire({ stateDir }: TestNode, unlockKey: string): Promise<void> {
  const identity = await readIdentity(stateDir);
  const open = identity && isLocked(identity) ? unlockIdentity(identity, unlockKey) : undefined;
  if (open === undefined) throw new Error("expected the key to unlock the identity");
  const validity = { notBefore: realClock.now() - 190 * dayMs, notAfter: realClock.now() - 100 * dayMs };
  const certificate = signNode(firstRoot, { ...open, publicKey: getPublicKey(open.key), validity }, realRandom);
  await writeIdentity(stateDir, { ...open, certificate });
}

test("lets a locked manager rejoin after the root CA and unlock key were rotated", async () => {
  const [first, second, third] = await lockedSwarm("m2", "m3");
  if (second === undefined || third === undefined) throw new Error("expected three managers");
  const previousRoot = await trustRoot(first);
  const previousKey = await getUnlockKey(first);
  await third.stop();
  expect((await rotate(first)).status).toBe(200);
  const key = await newKey(second); // Change the unlock key while the CA rotation is still in progress.
  await waitUntilLocked(key, [first, second]);
  await until("the third manager to be marked down", async () => !(await areReady(first)));
  await until("the end of the rotation", async () => (await trustRoot(first)) !== previousRoot);
  const root = await trustRoot(first);
  await until("the second to trust the new root alone", () => usesRoot(second, root));
  await first.stop();
  await second.stop();
  await expire(third, previousKey);

  // The first manager is down, so quorum requires the second and the third manager.
  const back = [await cluster.start("m2"), await cluster.start("m3")] as const;
  for (const testNode of back) expect(await unlock(testNode, key)).toEqual({ status: 200, body: "" });
  await until("the node to finish the CA rotation", () => usesRoot(back[1], root));
  for (const testNode of back) expect((await testNode.request("GET", "/nodes")).body).toHaveLength(3);
  await waitUntilLocked(key, back);
});

const ownKey = ({ node }: TestNode): string => hashPublicKey(getPublicKey(node.credentials?.key ?? ""));
const knownKeys = (via: TestNode, { node }: TestNode): readonly string[] | undefined =>
  [...(via.node.appliedRows()?.nodes() ?? [])].find(({ id }) => id === node.state().nodeId)?.certificate?.keys;

test("records the first manager's public key during `swarm init`", async () => {
  const first = await cluster.start("m1");
  expect((await first.request("POST", "/swarm/init", {})).status).toBe(200);
  expect(knownKeys(first, first)).toEqual([ownKey(first)]);
});

test("records a manager's public key during `--force-new-cluster`", async () => {
  const [lost, survivor] = await lockedSwarm("m2");
  if (survivor === undefined) throw new Error("expected two managers");
  await lost.stop();
  await until("the loss to be noticed", async () => !survivor.node.hasLeader);
  expect((await survivor.request("POST", "/swarm/init", { ForceNewCluster: true })).status).toBe(200);
  expect(knownKeys(survivor, survivor)).toContain(ownKey(survivor));
});

test("supports enabling autolock during `--force-new-cluster`", async () => {
  const root = createRoot(realClock.now(), realRandom);
  const server = await serveCa(root);
  try {
    const first = await cluster.start("m1");
    const ExternalCAs = [{ Protocol: "cfssl", URL: server.url, CACert: root.certificate }];
    expect((await first.request("POST", "/swarm/init", { Spec: { CAConfig: { ExternalCAs } } })).status).toBe(200);
    await until("the node to be ready", () => areReady(first));
    const { length } = server.requests;
    const signs = Promise.withResolvers<void>();
    server.pause = signs.promise;
    const forced = first.request("POST", "/swarm/init", { ForceNewCluster: true });
    await until("the certificate request", async () => server.requests.length > length);
    const { Version, Spec } = (await first.request("GET", "/swarm")).body;
    const locks = { ...Spec, EncryptionConfig: { AutoLockManagers: true } };
    expect((await first.request("POST", `/swarm/update?version=${Version.Index}`, locks)).status).toBe(200);
    const key = await getUnlockKey(first);
    signs.resolve();
    expect((await forced).status).toBe(200);
    await waitUntilLocked(key, [first]);
    expect(await getUnlockKey(first)).toBe(key);
  } finally {
    await server.close();
  }
});
