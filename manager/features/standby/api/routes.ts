import { formatAge } from "../../../../base/duration.ts";
import { getErrorMessage } from "../../../../base/error.ts";
import type { FailoverStarted, ServiceFailover } from "../../../../model/api/volume-responses.ts";
import type { CommandResult } from "../../../../model/cluster/command.ts";
import type { Service } from "../../../../model/service/service.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import { asId } from "../../../../model/shared/id.ts";
import { listFailovers } from "../../../../model/volume/switch.ts";
import { authorizeEarly } from "../../../api/authz/cluster-view.ts";
import type { ManagerBackend } from "../../../api/backend.ts";
import { type ApiResponse, type Call, type ClusterRoute, json } from "../../../api/call.ts";
import { formatRfc3339 } from "../../../api/convert/meta.ts";
import { parseLenientBoolean, parseStrictBoolean } from "../../../api/http/query.ts";
import { findService, listVisibleServices } from "../../../api/rows.ts";
import { requireMovableVolumes } from "../../../authz/rbac/own-data.ts";
import { requireRole } from "../../../authz/rbac/routes.ts";
import { queryHostObstacle } from "../../../io/volumes/host-checks.ts";
import { findPlacementProblem } from "../../../plan/explain.ts";
import { createFailoverError, getNodeName, isSourceLost, requireFailoverCopy } from "../replica.ts";
import { formatRestoreNote } from "../status.ts";
import { describeSelectedCopy, describeStandbys } from "./convert.ts";
import { handleCopyList } from "./copy-list.ts";
import { waitForSourceCheck } from "./source-wait.ts";

export function standbyRoutes(): readonly ClusterRoute[] {
  return [
    { method: "GET", path: "/skein/v1/standbys", role: "view", handle: listStandbys },
    { method: "GET", path: "/skein/v1/standby-copies", role: "view", handle: handleCopyList },
    { method: "GET", path: "/skein/v1/services/:id/failover", role: "view", handle: getFailover },
  ];
}

async function listStandbys(manager: ManagerBackend, { query, caller, signal }: Call): Promise<ApiResponse> {
  const name = query.get("service") ?? "";
  const checksHosts = parseLenientBoolean(query, "check");
  const listServices = () => (name === "" ? listVisibleServices(manager.view()) : [findService(manager.view(), name)]);
  if (checksHosts) {
    const ids = new Set(listServices().map(({ id }) => id));
    const standbys = [...manager.view().standbys()].filter(({ serviceId }) => ids.has(serviceId));
    await Promise.all(standbys.map((standby) => waitForSourceCheck(manager, standby, signal)));
  }
  const [view, services] = [manager.view(), listServices()];
  if (parseStrictBoolean(query, "authorize"))
    for (const service of services) {
      requireRole(caller, { role: "deploy" }, { method: "POST", path: `/skein/v1/services/${service.id}/failover` });
      authorizeEarly(manager, caller, (rows) => requireMovableVolumes(caller, service, rows));
    }
  const copyId = query.get("copy") ?? "";
  if (copyId !== "" && name === "")
    throw new SkeinError("BAD_REQUEST", { reason: "copy: requires the parameter service" });
  const describe = (service: Service) =>
    copyId === ""
      ? describeStandbys(view, service, manager.now())
      : [
          describeSelectedCopy(
            view,
            service,
            requireFailoverCopy(view, service, parseSlot(query), copyId),
            manager.now(),
          ),
        ];
  const statuses = services.flatMap((service) =>
    describe(service).map(async (status) => {
      const { Slot: slot, Target, Copy } = status;
      if (!checksHosts || Target === undefined || Copy === undefined || status.Obstacle !== undefined) return status;
      // The replica's own task may be using the ports.
      if (Target.NodeID === status.Source.NodeID) return status;
      const place = { slot, to: asId<"node">(Target.NodeID) };
      // One unresponsive node must not block the failover of other services.
      const Obstacle =
        findPlacementProblem(view, service, place.to) ??
        (await queryHostObstacle(manager, service, place, signal).catch(getErrorMessage));
      return Obstacle === undefined ? status : { ...status, Obstacle };
    }),
  );
  return json(200, await Promise.all(statuses));
}

/** Moves the replica if its source is available. Otherwise the client must name the copy, to accept the data loss. */
export async function handleFailover(manager: ManagerBackend, { params, query, signal }: Call): Promise<ApiResponse> {
  const view = manager.view();
  const service = findService(view, params["id"] ?? "");
  const [standbyId, replacesData] = [query.get("copy") ?? "", parseStrictBoolean(query, "replace")];
  if (replacesData && standbyId === "")
    throw new SkeinError("BAD_REQUEST", { reason: "replace: requires the parameter copy" });
  const { source, standby } = requireFailoverCopy(
    view,
    service,
    parseSlot(query),
    replacesData ? standbyId : undefined,
  );
  const { slot } = source;
  if (!replacesData && !isSourceLost(view, source)) {
    const move = { kind: "moveService", id: service.id, slot, nodeId: standby.to } as const;
    return respondToFailover(await manager.submit(move, signal));
  }
  const obstacle =
    source.from === standby.to
      ? undefined
      : await queryHostObstacle(manager, service, { slot, to: standby.to }, signal);
  if (obstacle !== undefined) throw createFailoverError(service, obstacle);
  if (standbyId === "") {
    const state = `the data on ${getNodeName(view, source.from)} is unavailable, and the standby copy is ${formatAge(manager.now() - standby.capturedAt)} old${formatRestoreNote(standby)}`;
    throw createFailoverError(service, `${state}: confirm the loss of later writes with copy=${standby.id}`);
  }
  return respondToFailover(
    await manager.submit({ kind: "startFailover", id: service.id, slot, standbyId, replacesData }, signal),
  );
}

function parseSlot(query: URLSearchParams): number | undefined {
  const text = query.get("slot") ?? "";
  if (!/^([1-9]\d{0,8})?$/.test(text))
    throw new SkeinError("BAD_REQUEST", { reason: "slot: must be the number of a replica, such as 1" });
  return text === "" ? undefined : Number(text);
}

/** Only the result of `moveService` has an ID. A retry has only the stored result to tell the two commands apart. */
export function respondToFailover({ id }: CommandResult): ApiResponse {
  return json(200, { Kind: id === undefined ? "failover" : "move" } satisfies FailoverStarted);
}

async function getFailover(manager: ManagerBackend, { params }: Call): Promise<ApiResponse> {
  const view = manager.view();
  const { id, spec, failover: result } = findService(view, params["id"] ?? "");
  const failover = listFailovers(view).find(({ serviceId }) => serviceId === id) ?? result;
  if (failover === undefined) throw new SkeinError("NOT_FOUND", { kind: "failover of service", name: spec.Name });
  const { slot, from, to, startedAt, capturedAt } = failover;
  const { state = "installing", endedAt, error, keptVolumes } = result ?? {};
  const response: ServiceFailover = {
    Slot: slot,
    From: getNodeName(view, from),
    To: getNodeName(view, to),
    State: state,
    StartedAt: formatRfc3339(startedAt),
    CapturedAt: formatRfc3339(capturedAt),
    ...(endedAt !== undefined && { EndedAt: formatRfc3339(endedAt) }),
    ...(error !== undefined && { Error: error }),
    ...(keptVolumes !== undefined && { KeptVolumes: keptVolumes }),
  };
  return json(200, response);
}
