import { createHash } from "node:crypto";
import type * as grpc from "@grpc/grpc-js";
import type { Clock, Instant } from "../../../base/clock.ts";
import type { Cluster } from "../../../model/cluster/cluster.ts";
import type { IssuedCertificate } from "../../../model/cluster/command.ts";
import type { Labels } from "../../../model/cluster/meta.ts";
import { getTrustedRoots } from "../../../model/cluster/root-ca.ts";
import { awaitsEncryption } from "../../../model/network/encryption.ts";
import type { Availability, Role } from "../../../model/node/node.ts";
import { getSkeinVersion } from "../../../model/node/version.ts";
import { parseDataPathAddress, parseDescription } from "../../../model/parse/node-message.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { idFromBytes, type NodeId } from "../../../model/shared/id.ts";
import { findVersionProblem } from "../../../model/shared/supported-versions.ts";
import { findNoVoteProblem, voterLabel } from "../../../model/shared/voter-label.ts";
import type { skein } from "../../../proto/gen/skein.js";
import { getCallerIdentity } from "../../authz/node-rpc.ts";
import { getApiChain } from "../../ca/api-chain.ts";
import type { Identity } from "../../ca/identity.ts";
import { createUnauthenticatedError, decideIssuance, type IssueDecision, requireNotRemoved } from "../../ca/issue.ts";
import { getNodeValidity } from "../../ca/renewal.ts";
import { getAddress } from "../dispatcher/session.ts";
import type { Leader } from "../leader/leader.ts";
import { type LeaderlessContext, reissueCertificate } from "./reissue.ts";

export interface AuthorityPort {
  readonly self: NodeId;
  /** Throws NotLeaderError. */
  readonly leader: () => Leader;
  /**
   * Returns the context for issuing certificates without a leader, or undefined while the cluster has a known leader.
   */
  readonly leaderless: () => LeaderlessContext | undefined;
  readonly clock: Clock;
}

type IssueRequest = skein.v1.IssueRequest.$Properties;
type IssueResponse = skein.v1.IssueResponse.$Properties;
type AuthenticatedCall = Pick<grpc.ServerUnaryCall<unknown, unknown>, "getAuthContext" | "getPeer">;

/**
 * Issues a certificate to a new node that has a join token, or to an existing node. An existing node needs a new
 * certificate when its role changes, or when its certificate is due for renewal, has expired or was signed by a
 * previous root CA.
 */
export async function issueCertificate(
  port: AuthorityPort,
  request: IssueRequest,
  call: AuthenticatedCall,
  signal: AbortSignal,
): Promise<IssueResponse> {
  const reissuedResponse = await issueWithoutLeader(port, request, call);
  if (reissuedResponse !== undefined) return reissuedResponse;
  const leader = port.leader();
  const cluster = leader.view().cluster();
  if (cluster === undefined) throw new SkeinError("MANAGER_STARTING", {});
  const context = { cluster, request, call };
  // Authenticate first, so that no further work is done for a caller that has neither a token nor a certificate.
  const earlyDecision = request.expiredCertificate ? undefined : decideRequest(port, context, getCaller(context));
  // Import this module lazily, because a node that is only restarting does not need it.
  const { readRequestKey } = await import("../../ca/io/request.ts");
  const publicKey = readRequestKey(request.request ?? "");
  const decision =
    earlyDecision ?? decideRequest(port, context, await identifyByExpiredCertificate(context, publicKey, leader));
  const nodeId = decision.kind === "join" ? deriveNodeId(publicKey) : decision.nodeId;
  const { role } = decision;
  const now = port.clock.now();
  requireNotRemoved(cluster, nodeId, now);
  if (decision.kind === "renew") requireNotRaftMember(leader, { nodeId, role });
  const validity = getNodeValidity(now, cluster.spec.CAConfig.NodeCertExpiry);
  const signer = await leader.signer(cluster);
  // Sign before storing anything, because an external CA may reject the request.
  const certificate = await signer.sign({
    nodeId,
    role,
    clusterId: cluster.id,
    request: request.request ?? "",
    validity,
  });
  const roots = getTrustedRoots(cluster);
  const issued = await buildCertificateRecord({ call, publicKey, roots, now });
  if (decision.kind === "join")
    await registerNode(
      leader,
      request,
      { nodeId, role, issued, labels: decision.labels ?? {}, peer: call.getPeer() },
      signal,
    );
  else await leader.submit({ kind: "setRole", nodeId, role, issued }, signal);
  return {
    nodeId,
    clusterId: cluster.id,
    role,
    certificate: `${certificate.trimEnd()}\n${getApiChain(cluster)}`,
    rootCertificate: roots,
    // List the leader first, so that the new node connects to the leader.
    managers: [...leader.managers].sort(
      (left, right) => Number(right.nodeId === port.self) - Number(left.nodeId === port.self),
    ),
    awaitsEncryption: awaitsEncryption(leader.view().cluster(), nodeId),
  };
}

/**
 * Issues a certificate while the cluster has no leader. Returns undefined if the request needs a leader. Throws
 * UNAUTHENTICATED or FORBIDDEN.
 */
async function issueWithoutLeader(
  port: AuthorityPort,
  request: IssueRequest,
  call: AuthenticatedCall,
): Promise<IssueResponse | undefined> {
  const leaderlessContext = port.leaderless();
  if (leaderlessContext === undefined) return undefined;
  // Fail immediately, so that the caller retries with its expired certificate instead of waiting for a leader.
  if (!request.token && !request.expiredCertificate && getCallerIdentity(call) === undefined)
    throw createUnauthenticatedError();
  return await reissueCertificate(leaderlessContext, request);
}

interface IssueContext {
  readonly cluster: Cluster;
  readonly request: IssueRequest;
  readonly call: AuthenticatedCall;
}

/** Identifies the caller from its TLS-verified certificate. */
function getCaller({ cluster, call }: IssueContext): Identity | undefined {
  const caller = getCallerIdentity(call);
  return caller?.clusterId === cluster.id ? caller : undefined;
}

/** Identifies the caller from a certificate that TLS no longer accepts. Throws UNAUTHENTICATED. */
async function identifyByExpiredCertificate(
  { cluster, request }: IssueContext,
  publicKey: Buffer,
  leader: Leader,
): Promise<Identity> {
  const { verifyPresentedCertificate } = await import("../../ca/io/presented-certificate.ts");
  const presentedCertificate = verifyPresentedCertificate(request.expiredCertificate ?? "", publicKey, cluster);
  const { identity } = presentedCertificate;
  if (identity.clusterId !== cluster.id) {
    throw new SkeinError("FORBIDDEN", { reason: "the certificate belongs to another swarm" });
  }
  presentedCertificate.requireLatest(leader.view().node(identity.nodeId)?.certificate);
  return identity;
}

function decideRequest(
  port: AuthorityPort,
  { cluster, request }: IssueContext,
  caller: Identity | undefined,
): IssueDecision {
  const node = caller === undefined ? undefined : port.leader().view().node(caller.nodeId);
  return decideIssuance({
    cluster,
    now: port.clock.now(),
    token: request.expiredCertificate ? "" : (request.token ?? ""),
    ...(caller === undefined ? {} : { caller }),
    ...(node === undefined ? {} : { node }),
  });
}

/**
 * Builds the stored record of a new certificate. The record also includes the caller's current key, because the node
 * keeps using that key if the response with the new certificate is lost.
 */
async function buildCertificateRecord({
  call,
  publicKey,
  roots,
  now,
}: IssuedCertificateInfo): Promise<IssuedCertificate> {
  const [{ hashPublicKey: keyDigest, hashCertificateKey: keyDigestOf }, { describeTls }] = await Promise.all([
    import("../../ca/io/presented-certificate.ts"),
    import("../../ca/io/certificate.ts"),
  ]);
  const presentedCertificate =
    getCallerIdentity(call) === undefined ? undefined : call.getAuthContext().sslPeerCertificate?.raw;
  const keys = [
    ...(presentedCertificate === undefined ? [] : [keyDigestOf(presentedCertificate)]),
    keyDigest(publicKey),
  ];
  return { record: { issuedAt: now, keys }, tls: describeTls(roots) };
}

interface IssuedCertificateInfo {
  readonly call: AuthenticatedCall;
  readonly publicKey: Buffer;
  readonly roots: string;
  readonly now: Instant;
}

/**
 * Derives the node ID from the public key. A node that retries after a lost response then gets the same ID instead of
 * joining twice.
 */
function deriveNodeId(publicKey: Buffer): NodeId {
  return idFromBytes<"node">(createHash("sha256").update(publicKey).digest());
}

interface CertificateSubject {
  readonly nodeId: NodeId;
  readonly role: Role;
}

interface JoiningNode extends CertificateSubject {
  readonly issued: IssuedCertificate;
  /** The labels of the join token. */
  readonly labels: Labels;
  readonly peer: string;
}

async function registerNode(
  leader: Leader,
  request: IssueRequest,
  { nodeId, role, issued, labels, peer }: JoiningNode,
  signal: AbortSignal,
): Promise<void> {
  const description = request.description?.length ? parseDescription(request.description) : undefined;
  const problem = description && findVersionProblem("the joining node", getSkeinVersion(description));
  if (problem !== undefined) throw new SkeinError("PRECONDITION", { reason: problem });
  const availability = parseAvailability(request.availability);
  const dataPathAddress = parseDataPathAddress(request.dataPathAddress ?? "");
  const descriptionField = description === undefined ? {} : { description: { ...description, tls: issued.tls } };
  if (request.noVote) requireSecondManager(leader, { nodeId, role });
  const allLabels = request.noVote ? { ...labels, [voterLabel]: "false" } : labels;
  const node = { nodeId, role, availability, dataPathAddress, issued, labels: allLabels, ...descriptionField };
  await leader.submit({ kind: "joinNode", ...node, by: `the ${role} token`, askedFrom: getAddress(peer) }, signal);
}

function requireSecondManager(leader: Leader, { nodeId, role }: CertificateSubject): void {
  const others = [...leader.view().nodes()].filter(({ id, manager }) => id !== nodeId && manager !== undefined);
  const reason =
    role === "manager"
      ? findNoVoteProblem(others.length)
      : "--no-vote needs the manager token: run `skein swarm join-token manager` on a manager";
  if (reason !== undefined) throw new SkeinError("BAD_REQUEST", { reason });
}

/** Throws if a worker certificate is requested for a manager that has not left the Raft cluster yet. */
function requireNotRaftMember(leader: Leader, { nodeId, role }: CertificateSubject): void {
  const node = leader.view().node(nodeId);
  if (node === undefined || node.role === role || role === "manager" || node.manager === undefined) return;
  throw new SkeinError("UNAVAILABLE", { reason: `node ${nodeId} is still a member of the raft cluster` });
}

function parseAvailability(text: string | null | undefined): Availability {
  if (text === undefined || text === null || text === "") return "active";
  if (text === "active" || text === "pause" || text === "drain") return text;
  throw new SkeinError("INVALID", { reason: `invalid Availability: "${text}"` });
}
