import { until } from "../../deploy/tools/until.ts";
import { type Cluster, connectToLeader } from "./cluster.ts";
import { EngineStarts } from "./engine-starts.ts";
import { benchImage, RestClient } from "./rest-client.ts";

interface ServiceOptions {
  readonly name: string;
  readonly replicas: number;
  readonly port?: number;
  /** The host on which all tasks must run. By default, tasks can run on any host. */
  readonly host?: string;
  /** Incrementing this forces an update that replaces every task. */
  readonly version?: number;
}

/** The services and network of one benchmark round, under a unique name. Every cluster receives the same requests. */
export class Deployment {
  readonly #cluster: Cluster;
  readonly #name: string;
  readonly #rest: RestClient;
  readonly #image: string;
  readonly #starts = new EngineStarts();
  #network: string | undefined;

  private constructor(cluster: Cluster, { name, rest, image }: { name: string; rest: RestClient; image: string }) {
    this.#cluster = cluster;
    this.#name = name;
    this.#rest = rest;
    this.#image = image;
  }

  static async on(cluster: Cluster, name: string): Promise<Deployment> {
    const rest = await connectToLeader(cluster);
    const deployment = new Deployment(cluster, { name, rest, image: await getImageId(cluster) });
    await deployment.#starts.watch(cluster.lab);
    return deployment;
  }

  /** Creates an overlay network. Services that are created later are attached to this network. */
  async createNetwork(Options: Readonly<Record<string, string>> = {}): Promise<void> {
    const created = await this.#rest.requestOk("POST", "/networks/create", {
      Name: this.#name,
      Driver: "overlay",
      Options,
    });
    this.#network = (created as { Id: string }).Id;
  }

  async createService(options: ServiceOptions): Promise<string> {
    return ((await this.#rest.requestOk("POST", "/services/create", this.#spec(options))) as { ID: string }).ID;
  }

  async updateService(id: string, options: ServiceOptions): Promise<void> {
    const { Version } = (await this.#rest.requestOk("GET", `/services/${id}`)) as { Version: { Index: number } };
    await this.#rest.requestOk("POST", `/services/${id}/update?version=${Version.Index}`, this.#spec(options));
  }

  /** Waits until the given number of tasks is running across all services. */
  async running(count: number): Promise<void> {
    await until({ what: `${count} running tasks`, timeoutMs: 180_000, everyMs: 20 }, async () => {
      // Wait until enough containers have started before polling the API. Polling takes CPU time away from the engines,
      // which would be unfair, because the baseline run (without an orchestrator) does not poll.
      if (this.#starts.count < count) return false;
      const services = (await this.#rest.requestOk("GET", `/services?status=true&filters=${this.#filter}`)) as {
        ServiceStatus: { RunningTasks: number };
      }[];
      return services.reduce((sum, { ServiceStatus }) => sum + ServiceStatus.RunningTasks, 0) === count;
    });
  }

  /** Waits until the update has completed and all replaced tasks have stopped. */
  async updated(id: string, { replicas, version }: { replicas: number; version: number }): Promise<void> {
    const about = { timeoutMs: 180_000, everyMs: 20 };
    await until({ ...about, what: "the update to complete" }, async () => {
      const { UpdateStatus } = (await this.#rest.requestOk("GET", `/services/${id}`)) as {
        UpdateStatus?: { State: string };
      };
      return UpdateStatus?.State === "completed";
    });
    const filter = encodeURIComponent(JSON.stringify({ service: { [id]: true } }));
    await until({ ...about, what: "the replaced tasks to stop" }, async () => {
      const tasks = (await this.#rest.requestOk("GET", `/tasks?filters=${filter}`)) as {
        Spec: { ForceUpdate?: number };
        Status: { State: string };
      }[];
      const running = tasks.filter(({ Status }) => Status.State === "running");
      return running.length === replicas && running.every(({ Spec }) => Spec.ForceUpdate === version);
    });
  }

  /** Removes everything, and waits until all engines have cleaned up. */
  async remove(): Promise<void> {
    this.#starts.close();
    const services = (await this.#rest.requestOk("GET", `/services?filters=${this.#filter}`)) as { ID: string }[];
    for (const { ID } of services) await this.#rest.requestOk("DELETE", `/services/${ID}`);
    const about = { timeoutMs: 180_000, everyMs: 200 };
    const network = this.#network;
    if (network !== undefined) {
      // Retry the removal, because the network remains in use until its last task is gone.
      await until({ ...about, what: `network ${this.#name} to be removed` }, async () => {
        const { status } = await this.#rest.request("DELETE", `/networks/${network}`);
        return status < 300 || status === 404;
      });
    }
    await this.#rest.close();
    const engines = this.#cluster.lab.nodes.map((host) => new RestClient(host.engineSocket, 1));
    await until({ ...about, what: "the engines to be empty" }, async () => {
      const left = await Promise.all(engines.map((engine) => this.#countLeftovers(engine)));
      return left.every((count) => count === 0);
    });
    await Promise.all(engines.map((engine) => engine.close()));
  }

  async #countLeftovers(engine: RestClient): Promise<number> {
    const tasks = encodeURIComponent(JSON.stringify({ label: ["com.docker.swarm.service.name"] }));
    const networks = encodeURIComponent(JSON.stringify({ name: [this.#name] }));
    const lists = await Promise.all([
      engine.requestOk("GET", `/containers/json?all=1&filters=${tasks}`),
      engine.requestOk("GET", `/networks?filters=${networks}`),
    ]);
    return lists.reduce<number>((sum, list) => sum + (list as unknown[]).length, 0);
  }

  get #filter(): string {
    return encodeURIComponent(JSON.stringify({ label: { [`bench=${this.#name}`]: true } }));
  }

  #spec({ name, replicas, port, host, version = 0 }: ServiceOptions): object {
    return {
      Name: `${this.#name}-${name}`,
      // Avoid contacting the registry, because every engine already has the image. Swarm skips the registry when given
      // an image ID. Skein skips the registry when `skein.pull` is "missing".
      Labels: { bench: this.#name, "skein.pull": "missing" },
      Mode: { Replicated: { Replicas: replicas } },
      TaskTemplate: {
        // If the task has a published port, the task must listen on that port, because Skein waits for the port to
        // open.
        ContainerSpec: {
          Image: this.#image,
          Command: port === undefined ? ["sleep", "100000"] : ["httpd", "-f", "-p", "80"],
          StopGracePeriod: 1,
        },
        ForceUpdate: version,
        ...(host === undefined ? {} : { Placement: { Constraints: [`node.hostname==${host}`] } }),
        ...(this.#network === undefined ? {} : { Networks: [{ Target: this.#network }] }),
      },
      // Replace tasks one at a time, which is the default. Use a very short monitor period.
      UpdateConfig: { Parallelism: 1, Order: "start-first", Monitor: 1_000_000 },
      ...(port === undefined ? {} : { EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: port }] } }),
    };
  }
}

export async function getImageId({ lab }: Pick<Cluster, "lab">, name: string = benchImage): Promise<string> {
  const engine = new RestClient(lab.host("m1").engineSocket, 1);
  const { Id } = (await engine.requestOk("GET", `/images/${name}/json`)) as { Id: string };
  await engine.close();
  return Id;
}
