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
 * Which callers an RPC admits. `node` is any node of this cluster. `peer` is a manager as well, but a former manager gets its refusal from
 * Raft itself.
 */
export type Caller = "anybody" | "node" | "manager" | "peer";

/** The callers of every RPC that managers serve. An RPC that is not listed is refused. */
export const callers: Readonly<Record<string, Caller>> = {
  [authority.getRoot.path]: "anybody",
  [authority.issue.path]: "anybody", // The handler then requires a join token or a certificate.
  [authority.formerKey.path]: "anybody", // The handler then requires proof that the caller knows the unlock key.
  [managers.join.path]: "manager",
  [managers.leave.path]: "manager",
  [managers.ping.path]: "node", // Workers check a new manager address with it.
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

/** The RPCs that a locked manager may call: only those that its running tasks need. */
const lockedManagerRpcs: ReadonlySet<string> = new Set([
  dispatcher.session.path,
  dispatcher.publishLog.path,
  dispatcher.tunnel.path,
]);

export interface AccessOptions {
  readonly clusterId: ClusterId;
  /** The rows that this manager has applied; there may be none yet. */
  view(): Pick<View, "cluster" | "node">;
  /** Whether this manager leads and has applied all earlier entries, so that a node without a row is not part of the swarm. */
  knowsAll(): boolean;
  readonly clock: Clock;
}

/** The interceptor that checks the caller of every RPC, of all services, before any handler runs. */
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

/** The status of a refused call. It is marked, so that logs and tests can distinguish it from a handler's own refusal. */
function refusedStatus(refusal: SkeinError): grpc.StatusObject {
  const status = toStatus(refusal);
  status.metadata.set("refused-by", "doorkeeper");
  return status;
}

export type Authenticated = Pick<grpc.ServerInterceptingCallInterface, "getAuthContext">;

/** The identity in the caller's certificate; undefined without a certificate that our root has signed. */
export function identityOfCall(call: Authenticated): Identity | undefined {
  // grpc-js returns a certificate only if TLS has verified its chain.
  const subject = call.getAuthContext().sslPeerCertificate?.subject;
  return subject === undefined ? undefined : identityOf(subject);
}

/** Like identityOfCall, for RPCs that admit only nodes. */
export function requireIdentity(call: Authenticated): Identity {
  const identity = identityOfCall(call);
  if (identity === undefined)
    throw new SkeinError("UNAUTHENTICATED", { reason: "a valid node certificate is necessary" });
  return identity;
}

/** Like requireIdentity, for the RPCs that admit a locked manager too. */
export function requireWorkerIdentity(call: Authenticated): WorkerIdentity {
  return workerIdentityOfCall(call) ?? requireIdentity(call);
}

function workerIdentityOfCall(call: Authenticated): WorkerIdentity | undefined {
  const subject = call.getAuthContext().sslPeerCertificate?.subject;
  return subject === undefined ? undefined : workerIdentityOf(subject);
}

/**
 * Whether the caller's certificate is that of a manager whose node has since become a worker. A certificate that is newer than the node's
 * row comes from a promotion that this manager has not applied yet.
 */
export function wasManager(view: Pick<View, "node">, call: Authenticated): boolean {
  const certificate = call.getAuthContext().sslPeerCertificate;
  const node = certificate === undefined ? undefined : view.node(asId(String(certificate.subject.CN)));
  if (certificate === undefined || node === undefined) return false;
  if (node.spec.Role === "manager" || node.manager !== undefined) return false;
  return signedAt(Date.parse(certificate.valid_from)) + certificateTimeMs <= node.meta.updatedAt;
}

/** Certificates contain whole seconds, rounded down. */
const certificateTimeMs = 1_000;

function refusalOf(options: AccessOptions, path: string, call: Authenticated): SkeinError | undefined {
  const wanted = callers[path];
  const caller = lockedManagerRpcs.has(path) ? workerIdentityOfCall(call) : identityOfCall(call);
  if (wanted === undefined) return new SkeinError("FORBIDDEN", { reason: "nobody may call this" });
  const removed = caller !== undefined && wasRemoved(options, caller);
  if (removed) return new SkeinError("FORBIDDEN", { reason: `node ${caller.nodeId} was removed from this swarm` });
  if (wanted === "anybody") return undefined;
  if (caller === undefined) {
    // If one of the two clocks is wrong, this shows it.
    const here = `this manager's clock says ${clockText(options.clock.now())}`;
    return new SkeinError("UNAUTHENTICATED", { reason: `a valid node certificate is necessary; ${here}` });
  }
  if (caller.clusterId !== options.clusterId) {
    return new SkeinError("FORBIDDEN", { reason: "the certificate belongs to another swarm" });
  }
  if (options.view().node(caller.nodeId) === undefined && options.knowsAll()) {
    return new SkeinError("FORBIDDEN", { reason: `node ${caller.nodeId} is not part of this swarm` });
  }
  if (wanted !== "node" && caller.role !== "manager") {
    return new SkeinError("FORBIDDEN", { reason: "only managers may call this" });
  }
  if (wanted === "manager" && wasManager(options.view(), call)) {
    return new SkeinError("FORBIDDEN", { reason: `node ${caller.nodeId} is no manager any more` });
  }
  return undefined;
}

function wasRemoved(options: AccessOptions, caller: WorkerIdentity): boolean {
  const cluster = options.view().cluster();
  return cluster !== undefined && isRemoved(cluster, caller.nodeId, options.clock.now());
}
