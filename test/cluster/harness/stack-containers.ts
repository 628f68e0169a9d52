/* Fake Docker Engine responses for one container per task, plus one standalone container. */

// biome-ignore lint/suspicious/noExplicitAny: untyped JSON from the API.
type Row = any;

/**
 * Returns the responses for a `FakeEngine`. Each container is named after its stack. For example, "c-shop" belongs to
 * the stack "shop".
 */
export function engineResponses(services: readonly Row[], tasks: readonly Row[]) {
  const all = buildContainers(services, tasks);
  const images = all.map(({ stack }) => ({
    Id: `sha256:${stack}`,
    RepoTags: [`${stack}/api:1`, "basalt/same:1"],
    RepoDigests: [],
    Config: { Env: ["BAKED=opal"] },
  }));
  const volumes = all.map(({ stack }) => ({
    Name: `${stack}_data`,
    Labels: null,
    Mountpoint: `/var/lib/docker/volumes/${stack}_data`,
    Options: { o: "password=opal" },
  }));
  const documents: Readonly<Record<string, unknown>> = {
    "/containers/json": all.map(({ listed }) => listed),
    "/images/json": images,
    "/volumes": { Volumes: volumes, Warnings: null },
    "/system/df": {
      Images: images,
      Containers: all.map(({ listed }) => listed),
      Volumes: volumes,
      BuildCache: [{ ID: "b1", Description: "RUN TOKEN=opal basalt" }],
    },
    "/plugins": [{ Name: "vieux/sshfs:latest", Settings: { Env: ["KEY=opal"] }, Config: { Env: [{ Value: "opal" }] } }],
  };
  return (url: string): { readonly status: number; readonly value: unknown } => {
    const path = decodeURIComponent(url.replace(/^\/v1\.\d+/, "").split("?", 1)[0] ?? "");
    const [, noun, key = "", verb] = /^\/(\w+)\/(.+?)(?:\/(json|history|top|exec|changes))?$/.exec(path) ?? [];
    const document = documents[path] ?? findDocument(noun, key, verb);
    return document === undefined
      ? { status: 404, value: { message: `No such thing: ${key}` } }
      : { status: 200, value: document };
  };

  function findDocument(noun: string | undefined, key: string, verb: string | undefined): unknown {
    const container = all.find(({ inspected: { Id, Name } }) => Id === key || Name === `/${key}`);
    if (noun === "containers" && verb !== "json") return container && { Titles: ["PID"], of: container.stack };
    if (noun === "containers") return container?.inspected;
    if (noun === "exec") return { ID: key, ContainerID: key.replace("s-", "c-"), ProcessConfig: { privileged: false } };
    if (noun === "volumes") return volumes.find(({ Name }) => Name === key);
    const image = noun === "images" ? images.find(({ RepoTags }) => RepoTags.includes(key)) : undefined;
    return verb === "history" && image !== undefined ? [{ Id: image.Id, Tags: image.RepoTags }] : image;
  }
}

/** Returns the engine's past events: one event of each type per container. */
export function engineEvents(services: readonly Row[], tasks: readonly Row[]): string {
  const events = buildContainers(services, tasks).flatMap(({ stack, listed: { Id, Labels } }) => [
    { Type: "container", Action: "start", Actor: { ID: Id, Attributes: { ...Labels, name: `c-${stack}` } } },
    { Type: "network", Action: "connect", Actor: { ID: "n1", Attributes: { container: Id, name: `${stack}_net` } } },
    { Type: "volume", Action: "mount", Actor: { ID: `${stack}_data`, Attributes: { container: Id } } },
    { Type: "image", Action: "pull", Actor: { ID: `${stack}/api:1`, Attributes: { name: `${stack}/api` } } },
  ]);
  return events.map((event) => `${JSON.stringify({ ...event, timeNano: 1_500_000_000 })}\n`).join("");
}

/** Returns all containers in the format of a network's `Containers` field. */
export function buildNetworkContainers(
  services: readonly Row[],
  tasks: readonly Row[],
): Readonly<Record<string, unknown>> {
  return Object.fromEntries(
    buildContainers(services, tasks).map(({ stack, listed: { Id } }) => [Id, { Name: `c-${stack}` }]),
  );
}

function buildContainers(services: readonly Row[], tasks: readonly Row[]) {
  const containers = tasks.map((task) => {
    const service = services.find(({ ID }) => ID === task.ServiceID);
    const stack: string = service.Spec.Labels["com.docker.stack.namespace"];
    const Labels = {
      ...service.Spec.Labels,
      "com.docker.swarm.task.id": task.ID,
      "com.docker.swarm.service.id": task.ServiceID,
      "com.docker.swarm.service.name": service.Spec.Name,
    };
    return buildContainer(stack, Labels, service.Spec.TaskTemplate.ContainerSpec.Env);
  });
  return [...containers, buildContainer("basalt", { by: "basalt" }, ["TOKEN=opal"])];
}

function buildContainer(stack: string, Labels: Readonly<Record<string, string>>, Env: readonly string[]) {
  const Id = Buffer.from(stack).toString("hex").padEnd(64, "0");
  const NetworkSettings = { Networks: { [`${stack}_net`]: { NetworkID: `${stack}-net` } } };
  const LogConfig = { Type: "splunk", Config: { "splunk-token": "opal" } };
  return {
    stack,
    listed: { Id, Names: [`/c-${stack}`], Image: `${stack}/api:1`, State: "running", Labels, NetworkSettings },
    inspected: { Id, Name: `/c-${stack}`, Config: { Labels, Env }, HostConfig: { LogConfig }, NetworkSettings },
  };
}
