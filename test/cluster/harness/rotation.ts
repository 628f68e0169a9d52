import { X509Certificate } from "node:crypto";
import type { CaConfig } from "../../../model/cluster/cluster.ts";
import { readIdentity } from "../../../node/state/identity.ts";
import { type TestCluster, type TestNode, until } from "./cluster.ts";

/* Helpers for CA rotation tests. The helpers observe the rotation in the same way as the docker CLI. */

interface TlsInfo {
  readonly TrustRoot: string;
  readonly CertIssuerSubject: string;
  readonly CertIssuerPublicKey: string;
}
interface NodeRow {
  readonly ID: string;
  readonly Description: { readonly Hostname: string; readonly TLSInfo: TlsInfo };
  readonly Status: { readonly State: string };
}

export async function startSwarm(cluster: TestCluster, managers: number, workers: number): Promise<TestNode[]> {
  const first = await cluster.start("m1");
  await first.request("POST", "/swarm/init", {});
  const { JoinTokens } = (await first.request("GET", "/swarm")).body;
  const testNodes = [first];
  for (let at = 2; at <= managers + workers; at += 1) {
    const isManager = at <= managers;
    const testNode = await cluster.start(isManager ? `m${at}` : `w${at - managers}`);
    const JoinToken = isManager ? JoinTokens.Manager : JoinTokens.Worker;
    await joinSwarm(testNode, first, JoinToken);
    testNodes.push(testNode);
  }
  await until("all nodes to be ready", async () => {
    const nodes: readonly NodeRow[] = (await first.request("GET", "/nodes")).body;
    return nodes.every(({ Status }) => Status.State === "ready");
  });
  return testNodes;
}

export async function joinSwarm(testNode: TestNode, remote: TestNode, JoinToken: string): Promise<void> {
  const { status, body } = await testNode.request("POST", "/swarm/join", { RemoteAddrs: [remote.address], JoinToken });
  if (status !== 200) throw new Error(`${testNode.name} failed to join: ${body.message}`);
}

/** Sends the request of `docker swarm ca --rotate`, and returns the response. */
export async function rotate(via: TestNode, config: Partial<CaConfig> = {}): ReturnType<TestNode["request"]> {
  const { Spec, Version } = (await via.request("GET", "/swarm")).body;
  const { ForceRotate = 0 } = Spec.CAConfig;
  const forced = config.SigningCACert === undefined ? { ForceRotate: ForceRotate + 1 } : {};
  const CAConfig = { ...Spec.CAConfig, ...forced, ...config };
  return await via.request("POST", `/swarm/update?version=${Version.Index}`, { ...Spec, CAConfig });
}

/** Whether `docker swarm ca --rotate` would consider the rotation complete. */
export async function hasRotated(via: TestNode): Promise<boolean> {
  const { TLSInfo, RootRotationInProgress } = (await via.request("GET", "/swarm")).body;
  const nodes: readonly NodeRow[] = (await via.request("GET", "/nodes")).body;
  const isRotated = ({ Description: { TLSInfo: own } }: NodeRow): boolean =>
    own.TrustRoot === TLSInfo.TrustRoot &&
    own.CertIssuerPublicKey === TLSInfo.CertIssuerPublicKey &&
    own.CertIssuerSubject === TLSInfo.CertIssuerSubject;
  return !RootRotationInProgress && nodes.every(isRotated);
}

export async function trustRoot(via: TestNode): Promise<string> {
  return (await via.request("GET", "/swarm")).body.TLSInfo.TrustRoot;
}

/** Whether the node trusts only this root CA, and has a certificate signed by it. */
export async function usesRoot(testNode: TestNode, root: string): Promise<boolean> {
  const identity = await readIdentity(testNode.stateDir);
  if (identity?.root !== root) return false;
  return new X509Certificate(identity.certificate).verify(new X509Certificate(root).publicKey);
}
