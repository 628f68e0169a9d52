import { X509Certificate } from "node:crypto";
import { realClock } from "../../base/io/real.ts";
import { generateKey } from "../../manager/ca/io/key.ts";
import { hashRoot, parseJoinToken } from "../../manager/ca/join-token.ts";
import { JoinConnection } from "../../manager/io/certificates/join-connection.ts";
import { callLeader, type LeaderCallSettings } from "../../manager/io/rpc/calls.ts";
import {
  type Credentials,
  createAnonymousChannel,
  createManagerCredentials,
  type Trust,
} from "../../manager/io/rpc/trust.ts";
import type { Availability, NodeDescription, Role } from "../../model/node/node.ts";
import { parseDescription } from "../../model/parse/node-message.ts";
import { SkeinError } from "../../model/shared/error.ts";
import { asId } from "../../model/shared/id.ts";
import { fromServiceError, getRedirect } from "../../proto/grpc-error.ts";
import { authority } from "../../proto/rpc.ts";
import type { Identity } from "../state/identity.ts";
import { requireSupportedManagers } from "./manager-version.ts";

/** The identity fields that the certificate authority provides. */
export type IssuedIdentity = Pick<
  Identity,
  "nodeId" | "clusterId" | "role" | "certificate" | "key" | "root" | "managers"
>;

export interface EnrollRequest {
  /** "host:port" of a manager. */
  readonly remote: string;
  readonly token: string;
  readonly availability: Availability;
  readonly noVote?: boolean | undefined;
  readonly dataPathAddress: string;
  readonly description: NodeDescription | undefined;
  readonly signal: AbortSignal;
}

/**
 * This timeout is long because a manager responds slowly when many nodes join at once. Docker allows 20 s for the whole
 * join.
 */
const connectTimeoutMs = 15_000;
const issueTimeoutMs = 15_000;
/** The timeout for requests that can be postponed until there is a leader. */
const shortTimeoutMs = 2_000;

/**
 * Joins the cluster whose root CA matches the join token, and returns the new node's certificate. The returned list of
 * managers starts with the leader. Throws SkeinError.
 */
export async function enroll(request: EnrollRequest): Promise<IssuedIdentity & { readonly awaitsEncryption: boolean }> {
  const { remote, token, signal, availability, dataPathAddress, description } = request;
  const { digest } = parseJoinToken(token);
  const encodedDescription = description === undefined ? new Uint8Array() : Buffer.from(JSON.stringify(description));
  // Validate the node description before sending it, although the manager validates it too. Otherwise gRPC would reject
  // a very large message with an error that does not name the cause.
  if (description !== undefined) parseDescription(encodedDescription);
  const connection = await JoinConnection.open(remote, { signal, timeoutMs: connectTimeoutMs });
  try {
    const root = await fetchRoot(connection, digest, signal);
    // Verify the manager before sending the join token, because the connection has not been authenticated yet.
    connection.verifyManager(root);
    await requireSupportedManagers([remote], root);
    const key = generateKey();
    const { createRequest } = await import("../../manager/ca/io/request.ts");
    const issueRequest = {
      request: createRequest(key),
      token,
      availability,
      dataPathAddress,
      description: encodedDescription,
      noVote: request.noVote === true,
    };
    const response = await requestCertificate(connection, issueRequest, { root, remote, signal });
    return {
      ...validateIssuedCertificate(response, { key, root }),
      awaitsEncryption: response.awaitsEncryption === true,
    };
  } finally {
    connection.close();
  }
}

/**
 * Fetches the cluster's root CA certificate. It is trusted only if its digest matches the join token. Throws
 * SkeinError.
 */
async function fetchRoot(connection: JoinConnection, digest: string, signal: AbortSignal): Promise<string> {
  const { certificate } = await connection
    .call(authority.getRoot, {}, { signal, timeoutMs: connectTimeoutMs })
    .catch((error: unknown) => {
      throw fromServiceError(error);
    });
  const root = certificate ?? "";
  if (hashRoot(root) === digest) return root;
  throw new SkeinError("UNKNOWN", { reason: `remote CA does not match fingerprint. Expected: ${digest}` });
}

/**
 * Sends the certificate request to the connected manager. If that manager is not the leader, sends the request to the
 * leader instead.
 */
async function requestCertificate(
  connection: JoinConnection,
  issueRequest: Parameters<typeof authority.issue.requestSerialize>[0],
  { root, remote, signal }: { readonly root: string; readonly remote: string; readonly signal: AbortSignal },
): Promise<IssueResponse> {
  const deadline = performance.now() + issueTimeoutMs;
  try {
    return await connection.call(authority.issue, issueRequest, { signal, timeoutMs: issueTimeoutMs });
  } catch (error) {
    const redirect = getRedirect(error);
    const cause = fromServiceError(error);
    const shouldTryLeader = redirect !== undefined || (cause instanceof SkeinError && cause.code === "UNAVAILABLE");
    if (!shouldTryLeader) throw cause;
    const channel = createAnonymousChannel(root);
    const leader = redirect?.leaderAddress;
    if (leader !== undefined) await requireSupportedManagers([leader], root);
    const addresses = leader === undefined || leader === remote ? [remote] : [leader, remote];
    const settings = { addresses, credentials: () => channel, signal, leaderWaitMs: deadline - performance.now() };
    return await callLeader(authority.issue, issueRequest, settings);
  }
}

/**
 * Requests a new certificate for the node. The certificate carries the node's current desired role. Throws SkeinError.
 */
export async function renew(trust: Trust, addresses: readonly string[], signal: AbortSignal): Promise<IssuedIdentity> {
  const { certificate } = trust.credentials;
  const callSettings = { addresses: addresses.map(trust.route), signal, leaderWaitMs: issueTimeoutMs };
  if (isCurrent(new X509Certificate(certificate))) {
    try {
      return await requestWithNewKey({ ...callSettings, credentials: () => trust.channel() });
    } catch (error) {
      // UNAUTHENTICATED means that the managers no longer trust the root CA that signed the certificate. In that case,
      // fall through and have the certificate reissued.
      if (!(error instanceof SkeinError) || error.code !== "UNAUTHENTICATED") throw error;
    }
  }
  const issued = await reissueExpiredCertificate(trust.credentials, callSettings);
  const channel = createManagerCredentials(issued);
  // Ignore a failure to rotate the key. The reissued certificate is valid, and the next scheduled renewal will rotate
  // the key.
  return await requestWithNewKey({ ...callSettings, credentials: () => channel, leaderWaitMs: shortTimeoutMs }).catch(
    () => issued,
  );
}

/** Requests a certificate for a new key, so that a leaked key is only useful until its certificate expires. */
async function requestWithNewKey(settings: LeaderCallSettings): Promise<IssuedIdentity> {
  const key = generateKey();
  const { createRequest } = await import("../../manager/ca/io/request.ts");
  return validateIssuedCertificate(await callLeader(authority.issue, { request: createRequest(key) }, settings), {
    key,
  });
}

/**
 * Replaces a certificate that can no longer be used for TLS. The node proves its identity by signing the request with
 * the old key.
 */
async function reissueExpiredCertificate(
  { certificate, key, root }: Credentials,
  callSettings: Omit<LeaderCallSettings, "credentials">,
): Promise<IssuedIdentity> {
  const { createRequest } = await import("../../manager/ca/io/request.ts");
  const channel = createAnonymousChannel(root);
  const request = { request: createRequest(key), expiredCertificate: certificate };
  return validateIssuedCertificate(
    await callLeader(authority.issue, request, { ...callSettings, credentials: () => channel }),
    {
      key,
    },
  );
}

type IssueResponse = ReturnType<typeof authority.issue.responseDeserialize>;

/**
 * Validates a certificate before it is stored, because a certificate that does not match its key or root CA would lock
 * the node out. The trusted root CAs come from the leader's response. If the response lists no root CA, `root` is used.
 */
function validateIssuedCertificate(
  response: IssueResponse,
  { key, root = "" }: { readonly key: string; readonly root?: string },
): IssuedIdentity {
  const { nodeId, clusterId, role, certificate, managers, rootCertificate } = response;
  const roots = rootCertificate || root;
  const leaf = new X509Certificate(certificate ?? "");
  const issuer = new X509Certificate(roots);
  const isTrusted = leaf.checkIssued(issuer) && leaf.verify(issuer.publicKey);
  if (!isTrusted)
    throw new SkeinError("UNKNOWN", { reason: "the issued certificate is not signed by the swarm's root CA" });
  if (!isCurrent(leaf)) {
    const now = new Date(realClock.now()).toISOString();
    const reason = `the issued certificate is expired or not yet valid (valid from ${leaf.validFrom} to ${leaf.validTo})`;
    const hint = `correct the clock on this host (currently ${now}) or on the swarm's leader`;
    throw new SkeinError("UNKNOWN", { reason: `${reason}: ${hint}` });
  }
  return {
    nodeId: asId(nodeId ?? ""),
    clusterId: asId(clusterId ?? ""),
    role: parseRole(role),
    certificate: certificate ?? "",
    key,
    root: roots,
    managers: (managers ?? []).flatMap(({ address }) => (address ? [address] : [])),
  };
}

function isCurrent({ validFromDate, validToDate }: X509Certificate): boolean {
  const now = realClock.now();
  return validFromDate.getTime() <= now && now <= validToDate.getTime();
}

function parseRole(text: string | null | undefined): Role {
  if (text === "manager" || text === "worker") return text;
  throw new SkeinError("UNKNOWN", { reason: `the issued certificate has an unknown role: ${text}` });
}
