import { until } from "../../../deploy/tools/until.ts";
import { skein } from "../../e2e/harness/cluster.ts";
import { getImageId } from "../deployment.ts";
import type { RestClient } from "../rest-client.ts";
import { routeHost, type ServiceName, servicePorts } from "./paths.ts";
import type { Testbed } from "./testbed.ts";

export const workloadImage = "redis:7";
/** The command of the task on w1 whose network namespace the internal client uses. */
export const clientCommand = "sleep 100000";

interface ServiceOptions {
  readonly name: string;
  readonly script: string;
  /** The node of the only replica. By default, every node gets a replica. */
  readonly host?: string;
  readonly port?: number;
  readonly labels?: Readonly<Record<string, string>>;
  readonly mounts?: readonly object[];
  readonly isDnsrr?: true;
}

const redis = (name: ServiceName): string =>
  `exec redis-server --port ${servicePorts[name]} --protected-mode no --save ""`;
const web: ServiceOptions = {
  name: "web",
  script: `echo ok >/tmp/index.html; httpd -h /tmp; ${redis("web")}`,
  port: servicePorts.web,
  labels: { "skein.http.host": routeHost, "skein.http.port": "80", "skein.http.tls": "off" },
};
const services: readonly ServiceOptions[] = [
  web,
  { name: "rr", script: redis("rr"), isDnsrr: true },
  { name: "solo", script: redis("solo"), host: "w2", port: servicePorts.solo },
  { name: "db", script: redis("db"), host: "w2", mounts: [{ Type: "volume", Source: "db", Target: "/data" }] },
  { name: "client", script: `exec ${clientCommand}`, host: "w1", isDnsrr: true },
];

/** Starts the services with default settings. On Swarm, every service uses dnsrr, which needs no IPVS. */
export async function deployWorkload(testbed: Testbed, api: RestClient, isEncrypted: boolean): Promise<void> {
  const { isSkein, leader, lab } = testbed;
  if (isEncrypted) await skein(leader, "swarm", "update", "--encrypt");
  const Options = isEncrypted ? { encrypted: "" } : {};
  await api.requestOk("POST", "/networks/create", { Name: "app", Driver: "overlay", Options });
  const Image = await getImageId(testbed, workloadImage);
  for (const { name, script, host, port, labels, mounts, isDnsrr } of services) {
    await api.requestOk("POST", "/services/create", {
      Name: name,
      Labels: { "skein.pull": "missing", ...labels },
      Mode: { Replicated: { Replicas: host === undefined ? lab.nodes.length : 1 } },
      TaskTemplate: {
        ContainerSpec: { Image, Command: ["sh", "-c", script], Mounts: mounts },
        Networks: [{ Target: "app" }],
        Placement: { Constraints: host === undefined ? [] : [`node.hostname==${host}`] },
      },
      EndpointSpec:
        isDnsrr || !isSkein
          ? { Mode: "dnsrr" }
          : { Ports: port === undefined ? [] : [{ TargetPort: port, PublishedPort: port }] },
    });
  }
  await until({ what: "the services to run", timeoutMs: 120_000, everyMs: 500 }, async () => {
    const list = (await api.requestOk("GET", "/services?status=true")) as {
      ServiceStatus: { RunningTasks: number; DesiredTasks: number };
    }[];
    return list.every(({ ServiceStatus }) => ServiceStatus.RunningTasks === ServiceStatus.DesiredTasks);
  });
  // `solo` may now move, but not next to its client. Neither orchestrator restarts a task for this change.
  const { Spec, Version } = (await api.requestOk("GET", "/services/solo")) as {
    Spec: { TaskTemplate: object };
    Version: { Index: number };
  };
  const TaskTemplate = { ...Spec.TaskTemplate, Placement: { Constraints: ["node.hostname!=w1"] } };
  await api.requestOk("POST", `/services/solo/update?version=${Version.Index}`, { ...Spec, TaskTemplate });
}

/** Throws unless w2 runs a task of every service, because a fault of that node would otherwise look harmless. */
export function checkPlacement(testbed: Testbed): void {
  for (const port of Object.values(servicePorts)) testbed.findPids("w2", new RegExp(`^redis-server .*${port}`));
}
