import { X509Certificate } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as grpc from "@grpc/grpc-js";
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from "vitest";
import { type Certificate, TestCa } from "../../test/certificates.ts";
import { bytes, eventually, TestCluster, type TestMember } from "../../test/cluster.ts";
import { TcpProxy } from "../../test/tcp-proxy.ts";
import { NotLeaderError, OutcomeUnknownError } from "../errors.ts";
import type { PeerCall } from "../types.ts";

const peerName = "raft.test";

let directory: string;
let authority: TestCa;
let foreignAuthority: TestCa;
let cluster: TestCluster;
let proxies: Map<number, TcpProxy>;
/** The client certificate of each member, by member ID. */
let clientCertificates: Map<number, Certificate>;
/** The certificate serial numbers that member 1 has seen, by member ID. */
let seenSerials: Map<number, string[]>;
/** The certificate of each connection that a member has opened. */
let presented: Certificate[];
let refused: (from: number) => boolean;

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "raft-tls-"));
  authority = new TestCa(directory, "authority");
  foreignAuthority = new TestCa(directory, "foreign");
});

afterAll(() => rm(directory, { recursive: true, force: true }));

beforeEach(async () => {
  proxies = new Map();
  clientCertificates = new Map();
  seenSerials = new Map();
  presented = [];
  refused = () => false;
  const { key, certificate } = authority.issue(peerName);
  const pair = { private_key: key, cert_chain: certificate };
  cluster = await TestCluster.create(
    async (id, address) => {
      const { proxy, address: proxyAddress } = await TcpProxy.to(address);
      proxies.set(id, proxy);
      return proxyAddress;
    },
    () => grpc.ServerCredentials.createSsl(authority.certificate, [pair], true),
  );
});

afterEach(async () => {
  await cluster.close();
  for (const proxy of proxies.values()) proxy.close();
});

function getSerial(certificate: Buffer): string {
  return new X509Certificate(certificate).serialNumber;
}

/** Returns a member's options. Each new connection uses the member's current certificate. */
function createTlsOptions(id: number): object {
  if (!clientCertificates.has(id)) clientCertificates.set(id, authority.issue(peerName));
  return {
    peerName: () => peerName,
    channelCredentials: () => {
      const own = clientCertificates.get(id);
      if (own === undefined) throw new Error("every member has a certificate");
      presented.push(own);
      return grpc.credentials.createSsl(authority.certificate, own.key, own.certificate);
    },
    authorize: (call: PeerCall, from: number) => {
      const serial = call.getAuthContext().sslPeerCertificate?.serialNumber;
      if (serial === undefined || refused(from)) throw new Error("untrusted certificate");
      if (id === 1) seenSerials.set(from, [...(seenSerials.get(from) ?? []), serial]);
    },
  };
}

async function threeMembers(): Promise<readonly TestMember[]> {
  return [
    await cluster.bootstrap(createTlsOptions(1)),
    await cluster.join(createTlsOptions(2)),
    await cluster.join(createTlsOptions(3)),
  ];
}

/** Commits a value on the current leader. On a busy host, a cut connection can cause a leader change. */
async function commit(value: string): Promise<void> {
  for (;;) {
    const { running } = await cluster.leader();
    try {
      await running.propose(bytes(value));
      return;
    } catch (error) {
      if (!(error instanceof OutcomeUnknownError || error instanceof NotLeaderError)) throw error;
    }
  }
}

test("connects members with mutual TLS and presents each member's certificate", async () => {
  const [leader] = await threeMembers();
  await leader?.running.propose(bytes("secret"));
  for (const member of cluster.members) {
    await eventually(() => member.recorder.values.length === 1, "the entry on all members");
  }
  for (const id of [2, 3])
    expect(seenSerials.get(id)?.[0]).toBe(getSerial(clientCertificates.get(id)?.certificate ?? Buffer.alloc(0)));
});

test("uses a renewed certificate for the next connection without a restart", async () => {
  await threeMembers();
  const renewed = authority.issue(peerName);
  clientCertificates.set(2, renewed);
  proxies.get(1)?.cut();
  await eventually(() => seenSerials.get(2)?.at(-1) === getSerial(renewed.certificate), "the renewed certificate");
  await commit("on");
  await eventually(() => cluster.members[1]?.recorder.values.length !== 0, "the entry at the renewed member");
});

test("keeps the cluster working while it rejects a member with a certificate from another CA", async () => {
  const [leader, , third] = await threeMembers();
  await leader?.running.propose(bytes("before"));
  await third?.stop();
  const foreign = foreignAuthority.issue(peerName);
  clientCertificates.set(3, foreign);
  await third?.start(createTlsOptions(3));
  // Member 3 has a trusted server certificate, so it still receives messages. Only its outgoing calls are rejected.
  await leader?.running.propose(bytes("without it"));
  await eventually(
    () => third?.running.status().leaderId === leader?.id,
    "the member to receive messages from the leader",
  );
  expect(leader?.running.status().role).toBe("leader");
  await eventually(() => presented.includes(foreign), "the member to connect with the foreign certificate");
  const trusted = authority.issue(peerName);
  clientCertificates.set(3, trusted);
  // The member can receive both entries before it has reconnected, so neither event implies the other.
  await eventually(() => third?.recorder.values.length === 2, "the member to catch up");
  await eventually(() => seenSerials.get(3)?.at(-1) === getSerial(trusted.certificate), "the trusted certificate");
  expect(seenSerials.get(3)).not.toContain(getSerial(foreign.certificate));
});

test("accepts a rejected peer again once it is authorized", async () => {
  await threeMembers();
  const leading = () => cluster.members.map(({ running }) => running.status()).find(({ role }) => role === "leader");
  refused = (from) => from === 3;
  proxies.get(1)?.cut();
  await eventually(
    () => leading()?.members.every(({ id, reachable }) => reachable === (id !== 3)) ?? false,
    "the leader to reach all other members",
  );
  await commit("two are enough");
  refused = () => false;
  await eventually(
    () => leading()?.members.every(({ reachable }) => reachable === true) ?? false,
    "the leader to reach the member again",
  );
});
