import { readFileSync } from "node:fs";
import { Registry } from "prom-client";
import { expect, onTestFinished, test } from "vitest";
import { createClusterGauges, createNodeGauges } from "../../manager/api/metrics/gauges.ts";
import { getMetricType } from "../../manager/api/metrics/text-format.ts";
import { FakeEndpoint } from "../../manager/api/test/fake-endpoint.ts";
import { sample } from "../../manager/api/test/fake-manager.ts";
import { metricGroups as backups } from "../../manager/features/backups/api/metrics.ts";
import { metricGroups as checks } from "../../manager/features/checks/api/metrics.ts";
import { metricGroups as ingress } from "../../manager/features/ingress/api/metrics.ts";
import { metricGroups as monitoring } from "../../manager/features/monitoring/api/metrics.ts";
import { metricGroups as standby } from "../../manager/features/standby/api/metrics.ts";
import type { BackupTarget } from "../../model/backup/target.ts";
import { asId } from "../../model/shared/id.ts";
import { sampleTask } from "../../scheduler/test/sample.ts";
import { root } from "./code-blocks.ts";

const path = `${root}/docs/reference/metrics.md`;

const formatRow = (name: string, type: string, labelNames: readonly string[], help: string): string =>
  `| \`${name}\` | ${type} | ${labelNames.map((label) => `\`${label}\``).join(", ")} | ${help}. |\n`;

const gaugeTables = Object.entries({ node: createNodeGauges, cluster: createClusterGauges }).map(([key, create]) => [
  key,
  Object.values(create(new Registry())).map(({ name, labelNames, help }) => formatRow(name, "gauge", labelNames, help)),
]);
const featureTables = Object.entries({ backups, checks, ingress, monitoring, standby }).map(([key, groups]) => [
  key,
  groups.flatMap(({ prefix, labelNames, families }) =>
    families.map(([suffix, help]) => formatRow(`${prefix}_${suffix}`, getMetricType(suffix), labelNames, help)),
  ),
]);
/** The rows that follow each `<!-- table: KEY -->` marker of the page. */
const tables: Record<string, readonly string[]> = Object.fromEntries([...gaugeTables, ...featureTables]);

const header = "| Metric | Type | Labels | Description |\n| --- | --- | --- | --- |\n";
const page = readFileSync(path, "utf8").replace(
  /^(<!-- table: (\S+) -->\n\n)(?:\|.*\n)*/gm,
  (_, marker, key) => marker + header + tables[key]?.join(""),
);

test("the tables of the metrics reference match the declarations (regenerate them with `vitest --update`)", async () => {
  await expect(page).toMatchFileSnapshot(path);
});

test("the metrics reference lists exactly the exported metrics, each with its type", async () => {
  const endpoint = await FakeEndpoint.start();
  onTestFinished(() => endpoint.stop());
  // Make this manager act as the leader, because only the leader exports the resource usage metrics.
  endpoint.node.presumed = { manager: endpoint.manager, confirm: async () => true };
  // Create an HTTP route, because the route metrics are exported only while a route exists.
  const Labels = { "skein.http.host": "shop.test", "skein.http.port": "80" };
  const service = sample.service("web", sample.spec("web", { Labels }));
  endpoint.manager.put("service", service);
  // Schedule a backup, because the backup metrics are exported only while a backup is scheduled.
  const { id, meta } = service;
  endpoint.manager.put("backupTarget", { id: "offsite", meta } as BackupTarget);
  endpoint.manager.put("backupSchedule", { id, meta, target: "offsite", due: {}, slots: {} });
  // Add a standby and its source volume, because the standby metrics are exported only for such replicas.
  const [nodeId, mount] = [asId<"node">("source"), { Type: "volume", Source: "data", Target: "/data" } as const];
  const TaskTemplate = { ...service.spec.TaskTemplate, ContainerSpec: { Image: "db", Mounts: [mount] } };
  const database = sample.service("db", sample.spec("db", { TaskTemplate }));
  endpoint.manager.put("service", database);
  endpoint.manager.put("volume", {
    id: "source/data",
    meta,
    name: "data",
    content: "data",
    state: { kind: "current" },
    nodeId,
    hostname: "w1",
  });
  const source = { serviceId: database.id, slot: 1, volumes: ["data"], from: nodeId };
  endpoint.manager.put("standby", { id: "standby", meta, ...source, wantedSince: 0 });
  // Add a task with checks, because their metrics are exported only for such tasks.
  const result = { isPassing: true, output: "", since: 0 };
  const task = sampleTask("t", { state: "running", node: nodeId });
  endpoint.manager.put("task", {
    ...task,
    serviceId: id,
    status: { ...task.status, checks: { ready: result, primary: result } },
  });
  const { text } = await endpoint.get("/skein/v1/metrics?usage=1");
  const exported = [...text.matchAll(/^# TYPE (\w+ \w+)$/gm)].map(([, nameAndType]) => nameAndType);
  const documented = [...page.matchAll(/^\| (`[\w`, ]+)\| (\w+)/gm)].flatMap(([, names = "", type]) =>
    (names.match(/\w+/g) ?? []).map((name) => `${name} ${type}`),
  );
  expect(exported).toContain("skein_task_memory_bytes gauge");
  expect(documented.sort()).toEqual(exported.sort());
});
