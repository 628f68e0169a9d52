import * as grpc from "@grpc/grpc-js";
import type { Clock } from "../../base/clock.ts";
import type { View } from "../../model/cluster/view.ts";
import { SkeinError } from "../../model/shared/error.ts";
import { asId, type ClusterId } from "../../model/shared/id.ts";
import { toStatus } from "../../proto/grpc-error.ts";
import { authority, dispatcher, managers } from "../../proto/rpc.ts";
import { type Identity, parseIdentity, parseWorkerIdentity, type WorkerIdentity } from "../ca/identity.ts";
import { isRemoved } from "../ca/issue.ts";
import { formatClockTime, getSigningTime } from "../ca/renewal.ts";

/**
 * The kinds of caller that an RPC can allow. `node` is any node of this cluster. `peer` is any manager, including a
 * demoted manager. Raft RPCs use `peer`, because Raft must notify a demoted manager of its removal. `rival`
 * is any holder of a manager certificate of this cluster, even if the node is unknown or was removed, because a
 * manager of another generation has its own list of nodes.
 */
export type CallerRule = "anybody" | "node" | "manager" | "peer" | "rival";

/** The allowed callers for each RPC that managers serve. An RPC that is not listed here is denied. */
export const allowedCallers: Readonly<Record<string, CallerRule>> = {
  [authority.getRoot.path]: "anybody",
  [authority.issue.path]: "anybody", // Anyone may call this RPC, because its handler checks for a join token or a certificate.
  [authority.formerKey.path]: "anybody", // Anyone may call this RPC, because its handler requires proof that the caller has the unlock key.
  [managers.join.path]: "manager",
  [managers.leave.path]: "manager",
  [managers.checkJoin.path]: "node",
  [managers.ping.path]: "node", // Workers use Ping to verify a new manager address.
  [managers.compareGenerations.path]: "rival", // The handler ignores the claim of a removed or demoted manager.
  [managers.forward.path]: "manager",
  [managers.readPoint.path]: "manager",
  [managers.readPoints.path]: "manager",
  [managers.tunnel.path]: "manager",
  [dispatcher.session.path]: "node",
  [dispatcher.publishLog.path]: "node",
  [dispatcher.attach.path]: "node",
  [dispatcher.detach.path]: "node",
  [dispatcher.cacheImage.path]: "node",
  "/raft.Raft/Deliver": "peer",
  "/raft.Raft/Install": "peer",
};

/** The RPCs that a locked manager may call. They are limited to what the tasks running on that manager need. */
const lockedManagerRpcs: ReadonlySet<string> = new Set([dispatcher.session.path, dispatcher.publishLog.path]);

export interface AccessOptions {
  readonly clusterId: ClusterId;
  /** Returns the cluster state that this manager has applied so far. The state may still be empty. */
  view(): Pick<View, "cluster" | "node">;
  /**
   * Whether this manager is the leader and has applied all earlier entries. If so, an unknown node is definitely not in
   * the swarm.
   */
  hasCompleteState(): boolean;
  readonly clock: Clock;
}

/** Returns the gRPC interceptor that authorizes the caller of every RPC before its handler runs. */
export function createAccessInterceptor(options: AccessOptions): grpc.ServerInterceptor {
  return (method, call) =>
    new grpc.ServerInterceptingCall(call, {
      start: (next) => {
        const listener = new grpc.ServerListenerBuilder().withOnReceiveMetadata((metadata, proceed) => {
          const denial = checkAccess(options, method.path, call);
          if (denial === undefined) proceed(metadata);
          else call.sendStatus(toDeniedStatus(denial));
        });
        next(listener.build());
      },
    });
}

/**
 * Returns the gRPC status for a denied call. The status carries a marker, so that logs and tests can distinguish a
 * denial from a handler's error.
 */
function toDeniedStatus(denial: SkeinError): grpc.StatusObject {
  const status = toStatus(denial);
  status.metadata.set("refused-by", "doorkeeper");
  return status;
}

export type AuthenticatedCall = Pick<grpc.ServerInterceptingCallInterface, "getAuthContext">;

/**
 * Returns the identity in the caller's certificate, or undefined if the caller has no certificate signed by our root
 * CA.
 */
export function getCallerIdentity(call: AuthenticatedCall): Identity | undefined {
  // grpc-js returns a certificate only if TLS has verified its chain.
  const subject = call.getAuthContext().sslPeerCertificate?.subject;
  return subject === undefined ? undefined : parseIdentity(subject);
}

/** Like getCallerIdentity, but throws if the caller is not a node. */
export function requireIdentity(call: AuthenticatedCall): Identity {
  const identity = getCallerIdentity(call);
  if (identity === undefined)
    throw new SkeinError("UNAUTHENTICATED", { reason: "a valid node certificate is required" });
  return identity;
}

/** Like requireIdentity, but also accepts a locked manager. */
export function requireWorkerIdentity(call: AuthenticatedCall): WorkerIdentity {
  return getCallerWorkerIdentity(call) ?? requireIdentity(call);
}

function getCallerWorkerIdentity(call: AuthenticatedCall): WorkerIdentity | undefined {
  const subject = call.getAuthContext().sslPeerCertificate?.subject;
  return subject === undefined ? undefined : parseWorkerIdentity(subject);
}

/**
 * Whether the caller presents a manager certificate although its node has been demoted. Returns false if the
 * certificate is newer than the stored node record. In that case the node was promoted, and this manager has not
 * applied the promotion yet.
 */
export function isDemotedManager(view: Pick<View, "node">, call: AuthenticatedCall): boolean {
  const certificate = call.getAuthContext().sslPeerCertificate;
  const node = certificate === undefined ? undefined : view.node(asId(String(certificate.subject.CN)));
  if (certificate === undefined || node === undefined) return false;
  if (node.spec.Role === "manager" || node.manager !== undefined) return false;
  return getSigningTime(Date.parse(certificate.valid_from)) + certificateResolutionMs <= node.meta.updatedAt;
}

/** Certificate timestamps are rounded down to whole seconds. */
const certificateResolutionMs = 1_000;

function checkAccess(options: AccessOptions, path: string, call: AuthenticatedCall): SkeinError | undefined {
  const rule = allowedCallers[path];
  if (rule === undefined) return new SkeinError("FORBIDDEN", { reason: "this RPC is not allowed" });
  return checkCaller(options, rule, call, { allowsLocked: lockedManagerRpcs.has(path) });
}

/** Returns the error that denies the call, or undefined if the caller satisfies the rule. */
export function checkCaller(
  options: AccessOptions,
  rule: CallerRule,
  call: AuthenticatedCall,
  { allowsLocked = false } = {},
): SkeinError | undefined {
  const caller = allowsLocked ? getCallerWorkerIdentity(call) : getCallerIdentity(call);
  const removed = rule !== "rival" && caller !== undefined && wasRemoved(options, caller);
  if (removed) return new SkeinError("FORBIDDEN", { reason: `node ${caller.nodeId} was removed from this swarm` });
  if (rule === "anybody") return undefined;
  if (caller === undefined) {
    // Including the time helps to diagnose clock skew.
    const clockHint = `this manager's clock reads ${formatClockTime(options.clock.now())}`;
    return new SkeinError("UNAUTHENTICATED", { reason: `a valid node certificate is required; ${clockHint}` });
  }
  if (caller.clusterId !== options.clusterId) {
    return new SkeinError("FORBIDDEN", { reason: "the certificate belongs to another swarm" });
  }
  if (rule !== "rival" && options.view().node(caller.nodeId) === undefined && options.hasCompleteState()) {
    return new SkeinError("FORBIDDEN", { reason: `node ${caller.nodeId} is not part of this swarm` });
  }
  if (rule !== "node" && caller.role !== "manager") {
    return new SkeinError("FORBIDDEN", { reason: "only managers may call this RPC" });
  }
  if (rule === "manager" && isDemotedManager(options.view(), call)) {
    return new SkeinError("FORBIDDEN", { reason: `node ${caller.nodeId} is no longer a manager` });
  }
  return undefined;
}

function wasRemoved(options: AccessOptions, caller: WorkerIdentity): boolean {
  const cluster = options.view().cluster();
  return cluster !== undefined && isRemoved(cluster, caller.nodeId, options.clock.now());
}
