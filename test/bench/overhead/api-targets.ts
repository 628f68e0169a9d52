import { type Cluster, findManagers } from "../cluster.ts";
import { benchImage, RestClient, serviceSpec } from "../rest-client.ts";
import { connectToNomad, type NomadServers } from "./nomad.ts";

/** An orchestrator whose API is measured. Its objects have no replicas. */
export interface ApiTarget {
  readonly name: string;
  connect(manager: "leader" | "follower", clients: number): Promise<RestClient>;
  /** Creates a service or a job with these environment variables, and returns the path of a consistent read. */
  create(rest: RestClient, environment?: Readonly<Record<string, string>>): Promise<string>;
  /** Removes the objects that `create` has created. */
  clear(rest: RestClient): Promise<void>;
}

let objectCount = 0;

export function createDockerTarget(name: string, cluster: Cluster): ApiTarget {
  return {
    name,
    connect: async (manager, clients) =>
      new RestClient(cluster.socketOf((await findManagers(cluster))[manager]), clients),
    async create(rest, environment) {
      const service = `api-${objectCount++}`;
      const Env = Object.entries(environment ?? {}).map((pair) => pair.join("="));
      const TaskTemplate = { ContainerSpec: { Image: benchImage, Env } };
      await rest.requestOk("POST", "/services/create", {
        ...serviceSpec(service, 0),
        ...(environment && { TaskTemplate }),
      });
      return `/services/${service}`;
    },
    async clear(rest) {
      const filters = encodeURIComponent(JSON.stringify({ name: { "api-": true } }));
      const services = (await rest.requestOk("GET", `/services?filters=${filters}`)) as readonly { ID: string }[];
      await Promise.all(services.map(({ ID }) => rest.requestOk("DELETE", `/services/${ID}`)));
    },
  };
}

export function createNomadTarget(servers: NomadServers): ApiTarget {
  return {
    name: "Nomad",
    connect: async (manager, clients) => connectToNomad(await servers.find(manager), clients),
    async create(rest, Env) {
      const ID = `api-${objectCount++}`;
      const task = { Name: "main", Driver: "docker", Config: { image: benchImage }, Env };
      await rest.requestOk("POST", "/v1/jobs", {
        Job: { ID, TaskGroups: [{ Name: "main", Count: 0, Tasks: [task] }] },
      });
      // Without the parameter `stale`, a follower forwards the read to the leader.
      return `/v1/job/${ID}`;
    },
    async clear(rest) {
      const jobs = (await rest.requestOk("GET", "/v1/jobs?prefix=api-")) as readonly { ID: string }[];
      await Promise.all(jobs.map(({ ID }) => rest.requestOk("DELETE", `/v1/job/${ID}?purge=true`)));
    },
  };
}
