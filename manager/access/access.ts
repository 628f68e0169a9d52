import * as grpc from "@grpc/grpc-js";
import type { Clock } from "../../base/clock.ts";
import { SkeinError } from "../../base/error.ts";
import { asId, type ClusterId } from "../../base/id.ts";
import type { View } from "../../model/cluster/view.ts";
import { toStatus } from "../../proto/grpc-error.ts";
import { authority, dispatcher, managers } from "../../proto/rpc.ts";
import { type Identity, identityOf, type WorkerIdentity, workerIdentityOf } from "../ca/identity.ts";
import { isRemoved } from "../ca/issue.ts";
import { clockText, signedAt } from "../ca/renewal.ts";

/**
 * The callers that an RPC allows. `node` is any node of this cluster. `peer` is like `manager`, except that Raft itself
 * rejects a demoted manager.
 */
export type Caller = "anybody" | "node" | "manager" | "peer";

/** The allowed callers of every RPC that managers serve. Unlisted RPCs are denied. */
export const callers: Readonly<Record<string, Caller>> = {
  [authority.getRoot.path]: "anybody",
  [authority.issue.path]: "anybody", // The handler then requires a join token or a certificate.
  [authority.formerKey.path]: "anybody", // The handler then requires proof that the caller knows the unlock key.
  [managers.join.path]: "manager",
  [managers.leave.path]: "manager",
  [managers.ping.path]: "node", // Workers use Ping to verify a new manager address.
  [managers.forward.path]: "manager",
  [managers.readPoint.path]: "manager",
  [managers.tunnel.path]: "manager",
  [dispatcher.session.path]: "node",
  [dispatcher.publishLog.path]: "node",
  [dispatcher.attach.path]: "node",
  [dispatcher.detach.path]: "node",
  [dispatcher.tunnel.path]: "node",
  "/raft.Raft/Deliver": "peer",
  "/raft.Raft/Install": "peer",
};

/** A locked manager may call only the RPCs that its running tasks need. */
const lockedManagerRpcs: ReadonlySet<string> = new Set([
  dispatcher.session.path,
  dispatcher.publishLog.path,
  dispatcher.tunnel.path,
]);

export interface AccessOptions {
  readonly clusterId: ClusterId;
  /** The cluster state that this manager has applied, which may still be empty. */
  view(): Pick<View, "cluster" | "node">;
  /**
   * Whether this manager is the leader and has applied all earlier entries. If so, an unknown node is definitely not in
   * the swarm.
   */
  knowsAll(): boolean;
  readonly clock: Clock;
}

/** Returns the gRPC interceptor that authorizes the caller of every RPC before its handler runs. */
export function accessInterceptor(options: AccessOptions): grpc.ServerInterceptor {
  return (method, call) =>
    new grpc.ServerInterceptingCall(call, {
      start: (next) => {
        const listener = new grpc.ServerListenerBuilder().withOnReceiveMetadata((metadata, proceed) => {
          const refusal = refusalOf(options, method.path, call);
          if (refusal === undefined) proceed(metadata);
          else call.sendStatus(refusedStatus(refusal));
        });
        next(listener.build());
      },
    });
}

/**
 * Returns the status for a denied call. It carries a marker, so that logs and tests can distinguish it from a handler's
 * error.
 */
function refusedStatus(refusal: SkeinError): grpc.StatusObject {
  const status = toStatus(refusal);
  status.metadata.set("refused-by", "doorkeeper");
  return status;
}

export type Authenticated = Pick<grpc.ServerInterceptingCallInterface, "getAuthContext">;

/**
 * Returns the identity in the caller's certificate, or undefined if the caller has no certificate signed by our root
 * CA.
 */
export function identityOfCall(call: Authenticated): Identity | undefined {
  // grpc-js returns a certificate only if TLS has verified its chain.
  const subject = call.getAuthContext().sslPeerCertificate?.subject;
  return subject === undefined ? undefined : identityOf(subject);
}

/** Like identityOfCall, but throws if the caller is not a node. */
export function requireIdentity(call: Authenticated): Identity {
  const identity = identityOfCall(call);
  if (identity === undefined)
    throw new SkeinError("UNAUTHENTICATED", { reason: "a valid node certificate is required" });
  return identity;
}

/** Like requireIdentity, but also accepts a locked manager. */
export function requireWorkerIdentity(call: Authenticated): WorkerIdentity {
  return workerIdentityOfCall(call) ?? requireIdentity(call);
}

function workerIdentityOfCall(call: Authenticated): WorkerIdentity | undefined {
  const subject = call.getAuthContext().sslPeerCertificate?.subject;
  return subject === undefined ? undefined : workerIdentityOf(subject);
}

/**
 * Whether the caller presents a manager certificate although its node has since been demoted. A certificate that is
 * newer than the node's row comes from a promotion that this manager has not applied yet.
 */
export function wasManager(view: Pick<View, "node">, call: Authenticated): boolean {
  const certificate = call.getAuthContext().sslPeerCertificate;
  const node = certificate === undefined ? undefined : view.node(asId(String(certificate.subject.CN)));
  if (certificate === undefined || node === undefined) return false;
  if (node.spec.Role === "manager" || node.manager !== undefined) return false;
  return signedAt(Date.parse(certificate.valid_from)) + certificateTimeMs <= node.meta.updatedAt;
}

/** Certificate timestamps are rounded down to whole seconds. */
const certificateTimeMs = 1_000;

function refusalOf(options: AccessOptions, path: string, call: Authenticated): SkeinError | undefined {
  const wanted = callers[path];
  const caller = lockedManagerRpcs.has(path) ? workerIdentityOfCall(call) : identityOfCall(call);
  if (wanted === undefined) return new SkeinError("FORBIDDEN", { reason: "this RPC is not allowed" });
  const removed = caller !== undefined && wasRemoved(options, caller);
  if (removed) return new SkeinError("FORBIDDEN", { reason: `node ${caller.nodeId} was removed from this swarm` });
  if (wanted === "anybody") return undefined;
  if (caller === undefined) {
    // Including the time helps to diagnose clock skew.
    const here = `this manager's clock reads ${clockText(options.clock.now())}`;
    return new SkeinError("UNAUTHENTICATED", { reason: `a valid node certificate is required; ${here}` });
  }
  if (caller.clusterId !== options.clusterId) {
    return new SkeinError("FORBIDDEN", { reason: "the certificate belongs to another swarm" });
  }
  if (options.view().node(caller.nodeId) === undefined && options.knowsAll()) {
    return new SkeinError("FORBIDDEN", { reason: `node ${caller.nodeId} is not part of this swarm` });
  }
  if (wanted !== "node" && caller.role !== "manager") {
    return new SkeinError("FORBIDDEN", { reason: "only managers may call this RPC" });
  }
  if (wanted === "manager" && wasManager(options.view(), call)) {
    return new SkeinError("FORBIDDEN", { reason: `node ${caller.nodeId} is no longer a manager` });
  }
  return undefined;
}

function wasRemoved(options: AccessOptions, caller: WorkerIdentity): boolean {
  const cluster = options.view().cluster();
  return cluster !== undefined && isRemoved(cluster, caller.nodeId, options.clock.now());
}
