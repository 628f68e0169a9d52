import { assertPresent } from "../../../../base/assert.ts";
import { type FakeManager, sample } from "../../../../manager/api/test/fake-manager.ts";
import type { BackupTarget } from "../../../../model/backup/target.ts";
import type { Labels } from "../../../../model/cluster/meta.ts";
import { asId } from "../../../../model/shared/id.ts";

/**
 * Adds a manager, and one service for each set of labels. Each service has a running task and a stopped task. The tasks
 * are attached to the `monitoring` network and to a second network. The cluster also shows failures: a second manager
 * is unreachable, and each service's update is paused.
 */
export function fillCluster(manager: FakeManager, services: Readonly<Record<string, Labels>>): void {
  const nodeId = asId<"node">("n1");
  manager.put("node", sample.node(nodeId, "m1", { role: "manager" }));
  manager.states.set(nodeId, { leader: true, reachable: true });
  manager.states.set(asId("n2"), { leader: false, reachable: false });
  const attachments = Object.entries({ monitoring: "127.0.0.1/8", other: "127.0.0.2/8" }).map(([name, address]) => {
    manager.put("network", sample.network(name, name));
    return { networkId: asId<"network">(name), address, aliases: [] };
  });
  const updateStatus = { state: "paused", startedAt: 0, message: "", failure: { cause: "" } } as const;
  const status = { state: "shutdown", timestamp: sample.at, message: "" } as const;
  for (const [name, Labels] of Object.entries(services)) {
    const TaskTemplate = { ...sample.spec(name).TaskTemplate, Resources: { Limits: { MemoryBytes: 2e8 } } };
    const service = sample.service(name, sample.spec(name, { Labels, TaskTemplate }), { updateStatus });
    manager.put("service", service);
    manager.put("task", sample.task(`${name}1`, service, { nodeId, attachments }));
    manager.put("task", sample.task(`${name}0`, service, { nodeId, attachments, status, desiredState: "shutdown" }));
  }
}

/** Gives the service `web` a route with traffic, a backup, and a standby copy. */
export function addProductionFeatures(manager: FakeManager): void {
  const web = assertPresent(manager.view().service(asId("web")), "the service web");
  const { id, meta, spec } = web;
  const nodeId = asId<"node">("n1");
  const Labels = { "skein.http.host": "shop.test", "skein.http.port": "80", "skein.standby": "30s" };
  const Mounts = [{ Type: "volume", Source: "data", Target: "/data" }] as const;
  const TaskTemplate = { ...sample.spec("web").TaskTemplate, ContainerSpec: { Image: "web", Mounts } };
  manager.put("service", { ...web, spec: { ...spec, Labels, TaskTemplate } });
  const statistics = { requests: 9, responses4xx: 2, responses5xx: 1, latencyMs: 5 };
  manager.queryClients.set(nodeId, {
    supports: () => true,
    sendQuery: async () => ({ routes: { "web/": statistics } }),
  });
  // The metrics read only the ID of a target.
  manager.put("backupTarget", { id: "offsite", meta } as BackupTarget);
  manager.put("backupSchedule", {
    id,
    meta,
    target: "offsite",
    due: {},
    requiresAllData: true,
    slots: { 1: { since: 0, lastGoodAt: sample.at } },
  });
  manager.put("volume", {
    id: "n1/data",
    meta,
    name: "data",
    content: "data",
    state: { kind: "current" },
    nodeId,
    hostname: "m1",
  });
  manager.put("node", sample.node("n3", "w1"));
  const source = { serviceId: id, slot: 1, volumes: ["data"], from: nodeId };
  manager.put("standby", { id: "standby", meta, ...source, to: asId("n3"), wantedSince: 0, capturedAt: sample.at });
}
