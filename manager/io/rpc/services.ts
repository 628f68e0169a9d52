import type * as grpc from "@grpc/grpc-js";
import { assertPresent } from "../../../base/assert.ts";
import type { Cluster } from "../../../model/cluster/cluster.ts";
import { getNodeName } from "../../../model/node/description.ts";
import { describeOlderManager } from "../../../model/node/version.ts";
import { parseAttachmentJson } from "../../../model/parse/node-message.ts";
import { precondition, SkeinError } from "../../../model/shared/error.ts";
import { asId } from "../../../model/shared/id.ts";
import type { skein } from "../../../proto/gen/skein.js";
import { toServiceError } from "../../../proto/grpc-error.ts";
import { authority, dispatcher, managers } from "../../../proto/rpc.ts";
import { attach, detach } from "../../api/standalone/attachment.ts";
import { isDemotedManager, requireIdentity, requireWorkerIdentity } from "../../authz/node-rpc.ts";
import type { Signer } from "../../ca/io/signer.ts";
import { issueCertificate } from "../certificates/authority.ts";
import { PreviousKeyHandler } from "../certificates/previous-unlock-key.ts";
import type { SessionCall } from "../dispatcher/session.ts";
import { serveForward } from "../forwarding/forward.ts";
import { type ReadIndexCall, serveReadIndexes } from "../forwarding/read-indexes.ts";
import type { Leader } from "../leader/leader.ts";
import type { Manager } from "../manager.ts";
import type { GenerationClaim } from "../membership/generation-guard.ts";
import { addManager, listJoinObstacles, removeManager } from "../membership/join-leave.ts";
import { unary } from "./calls.ts";

type AttachRequest = ReturnType<typeof dispatcher.attach.requestDeserialize>;
type ReadPointRequest = ReturnType<typeof managers.readPoint.requestDeserialize>;
type DetachRequest = ReturnType<typeof dispatcher.detach.requestDeserialize>;
type CacheImageRequest = ReturnType<typeof dispatcher.cacheImage.requestDeserialize>;
type PublishHandler = grpc.handleClientStreamingCall<
  ReturnType<typeof dispatcher.publishLog.requestDeserialize>,
  Parameters<typeof dispatcher.publishLog.responseSerialize>[0]
>;

/** Adds Skein's gRPC services to a server. The access interceptor has already authorized each caller. */
export function addServices(server: grpc.Server, manager: () => Manager): void {
  const previousKeys = new PreviousKeyHandler({
    keys: () => manager().options.unlockKeys?.() ?? [],
    isRemoved: (nodeId) =>
      manager()
        .store.state.cluster()
        ?.removedNodes.some(({ id }) => id === nodeId) === true,
  });
  server.addService(authority, {
    getRoot: unary(() => Promise.resolve({ certificate: getRootCertificate(manager()) })),
    issue: unary((request: Parameters<typeof issueCertificate>[1], call, signal) =>
      issueCertificate(createAuthorityPort(manager()), request, call, signal),
    ),
    formerKey: unary((request: Parameters<PreviousKeyHandler["handle"]>[0], call) =>
      previousKeys.handle(request, call),
    ),
  });
  server.addService(managers, {
    join: unary((request: Parameters<typeof addManager>[1], call, signal) =>
      addManager(createMemberChangePort(manager()), request, call, signal),
    ),
    leave: unary(async (request: Parameters<typeof removeManager>[1], call, signal) => {
      await removeManager(createMemberChangePort(manager()), request, call, signal);
      return {};
    }),
    checkJoin: unary(async (_request: object, call) => ({
      waitingFor: listJoinObstacles(createMemberChangePort(manager()), requireIdentity(call).nodeId),
    })),
    ping: unary(() => Promise.resolve(buildPingResponse(manager()))),
    compareGenerations: unary((claim: GenerationClaim, call) => {
      const current = manager();
      if (claim.nodeId === requireIdentity(call).nodeId && !isDemotedManager(current.store.state, call))
        current.receiveClaim(claim);
      return Promise.resolve(current.generations.claim);
    }),
    forward: (call: Parameters<typeof serveForward>[0]) => {
      serveForward(call, (request, signal) => {
        const current = manager();
        current.leading();
        return current.options.handle(request, signal);
      });
    },
    readPoint: unary((request: ReadPointRequest, _call, signal) => manager().readPoint(request, signal)),
    readPoints: (call: ReadIndexCall) => serveReadIndexes(call, manager),
    tunnel: (call: grpc.ServerDuplexStream<unknown, unknown>) => {
      const name = getNodeName(manager().store.state, requireIdentity(call).nodeId);
      call.emit("error", toServiceError(precondition(describeOlderManager(name))));
    },
  });
  const publishLog: PublishHandler = (call, reply) => {
    try {
      manager().leading().relay.publish(requireWorkerIdentity(call).nodeId, call, reply);
    } catch (error) {
      reply(toServiceError(error), null);
    }
  };
  server.addService(dispatcher, {
    session: (call: SessionCall) =>
      startStream(call, () => {
        const { nodeId, role } = requireWorkerIdentity(call);
        manager()
          .leading()
          .sessions.open(nodeId, call, { isLocked: role === "locked" });
      }),
    publishLog,
    attach: unary(({ request }: AttachRequest, call, signal) => {
      const document = parseAttachmentJson(request ?? new Uint8Array());
      return attach(requireCaughtUpLeader(manager()), requireIdentity(call).nodeId, { document, signal });
    }),
    cacheImage: unary(async ({ request }: CacheImageRequest, call, signal) => {
      const handle = assertPresent(
        manager().features.find(({ cacheImage }) => cacheImage)?.cacheImage,
        "the image cache",
      );
      const response = await handle(
        requireCaughtUpLeader(manager()),
        requireIdentity(call).nodeId,
        request ?? new Uint8Array(),
        signal,
      );
      return { response: Buffer.from(JSON.stringify(response)) };
    }),
    detach: unary(async ({ id }: DetachRequest, call, signal) => {
      await detach(requireCaughtUpLeader(manager()), requireIdentity(call).nodeId, asId(id ?? ""), signal);
      return {};
    }),
  });
}

/**
 * Returns the leader once it has applied all earlier entries. Until then, throws an error that makes the caller retry.
 */
function requireCaughtUpLeader(manager: Manager): Leader {
  const leader = manager.leading();
  if (leader.loop.isCaughtUp) return leader;
  throw new SkeinError("UNAVAILABLE", { reason: "a new leader was just elected and is not ready yet" });
}

/** Calls `start`, and fails the stream if it throws. */
function startStream(call: SessionCall, start: () => void): void {
  try {
    start();
  } catch (error) {
    call.emit("error", toServiceError(error));
  }
}

function buildPingResponse(manager: Manager): skein.v1.PingResponse.$Properties {
  const { leaderAddress = "" } = manager;
  return Object.assign(
    { nodeId: manager.self, leaderAddress },
    ...manager.monitors.map((monitor) => monitor.getPingFields()),
  );
}

/**
 * Returns the root CA certificate whose digest is in the join tokens. During a CA rotation, managers also trust a
 * second root CA.
 */
function getRootCertificate({ store, options }: Manager): string {
  return store.state.cluster()?.rootCa.certificate ?? options.trust.credentials.root;
}

function createAuthorityPort(manager: Manager): Parameters<typeof issueCertificate>[0] {
  const { clock, random, trust } = manager.options;
  const signer = async (cluster: Cluster): Promise<Signer> => {
    const { createSigner } = await import("../../ca/io/signer.ts");
    return createSigner(cluster, { clock, random, credentials: () => trust.credentials });
  };
  const leaderless = () => (manager.hasLeader ? undefined : { view: manager.store.state, clock, signer });
  return { self: manager.self, leader: () => manager.leading(), leaderless, clock };
}

function createMemberChangePort(manager: Manager): Parameters<typeof addManager>[0] {
  const { trust } = manager.options;
  const { self, raft } = manager;
  return { leader: () => manager.leading(), raft: () => raft, self, credentials: () => trust.channel() };
}
