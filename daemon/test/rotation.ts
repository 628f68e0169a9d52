import { X509Certificate } from "node:crypto";
import type { CaConfig } from "../../model/cluster/cluster.ts";
import { readIdentity } from "../identity.ts";
import { type Machine, until, type World } from "./world.ts";

/* Helpers for CA rotation tests, which observe the rotation as the docker CLI does. */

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

export async function swarmOf(world: World, managers: number, workers: number): Promise<Machine[]> {
  const first = await world.start("m1");
  await first.ask("POST", "/swarm/init", {});
  const { JoinTokens } = (await first.ask("GET", "/swarm")).body;
  const machines = [first];
  for (let at = 2; at <= managers + workers; at += 1) {
    const isManager = at <= managers;
    const machine = await world.start(isManager ? `m${at}` : `w${at - managers}`);
    const JoinToken = isManager ? JoinTokens.Manager : JoinTokens.Worker;
    await joined(machine, first, JoinToken);
    machines.push(machine);
  }
  await until("all nodes to be ready", async () => {
    const nodes: readonly NodeRow[] = (await first.ask("GET", "/nodes")).body;
    return nodes.every(({ Status }) => Status.State === "ready");
  });
  return machines;
}

export async function joined(machine: Machine, remote: Machine, JoinToken: string): Promise<void> {
  const { status, body } = await machine.ask("POST", "/swarm/join", { RemoteAddrs: [remote.address], JoinToken });
  if (status !== 200) throw new Error(`${machine.name} failed to join: ${body.message}`);
}

/** Sends the request of `docker swarm ca --rotate`, and returns the response. */
export async function rotate(via: Machine, config: Partial<CaConfig> = {}): ReturnType<Machine["ask"]> {
  const { Spec, Version } = (await via.ask("GET", "/swarm")).body;
  const { ForceRotate = 0 } = Spec.CAConfig;
  const forced = config.SigningCACert === undefined ? { ForceRotate: ForceRotate + 1 } : {};
  const CAConfig = { ...Spec.CAConfig, ...forced, ...config };
  return await via.ask("POST", `/swarm/update?version=${Version.Index}`, { ...Spec, CAConfig });
}

/** Whether `docker swarm ca --rotate` would consider the rotation complete. */
export async function hasRotated(via: Machine): Promise<boolean> {
  const { TLSInfo, RootRotationInProgress } = (await via.ask("GET", "/swarm")).body;
  const nodes: readonly NodeRow[] = (await via.ask("GET", "/nodes")).body;
  const isRight = ({ Description: { TLSInfo: own } }: NodeRow): boolean =>
    own.TrustRoot === TLSInfo.TrustRoot &&
    own.CertIssuerPublicKey === TLSInfo.CertIssuerPublicKey &&
    own.CertIssuerSubject === TLSInfo.CertIssuerSubject;
  return !RootRotationInProgress && nodes.every(isRight);
}

export async function trustRoot(via: Machine): Promise<string> {
  return (await via.ask("GET", "/swarm")).body.TLSInfo.TrustRoot;
}

/** Whether the node trusts only this root CA, and has a certificate signed by it. */
export async function isOn(machine: Machine, root: string): Promise<boolean> {
  const identity = await readIdentity(machine.stateDir);
  if (identity?.root !== root) return false;
  return new X509Certificate(identity.certificate).verify(new X509Certificate(root).publicKey);
}
