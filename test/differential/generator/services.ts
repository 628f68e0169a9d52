import { command, type Operation, type Scenario, type ServiceModel, type Step } from "./scenario.ts";

/*
 * Services use DNS round robin and host-mode ports, because Swarm's virtual IPs and routing mesh need IPVS, which not
 * every kernel has. Replicated services are constrained to one node, so that their placement can be compared.
 */

const servicesMax = 3;
const create = "docker service create --quiet --no-resolve-image --endpoint-mode dnsrr";
/** Short restart and monitor periods, because the docker CLI and Swarm wait for each period to elapse. */
const fastUpdates = "--restart-delay 100ms --update-monitor 100ms --rollback-monitor 100ms";

const containerFlags = [
  "--label team=a",
  "--container-label tier=web",
  "--env 'TEMPLATED={{.Service.Name}}'",
  "--limit-memory 64M",
  "--reserve-memory 8M",
  "--workdir /tmp",
  "--user nobody",
  "--stop-grace-period 20s",
  "--host db.example:192.0.2.1",
  "--mount type=tmpfs,target=/scratch",
  "--update-parallelism 2",
  "--cap-drop NET_RAW",
  "--ulimit nofile=1024:2048",
  "--init",
];

function addService(scenario: Scenario, kind: ServiceModel["kind"], replicas = 1): ServiceModel {
  const name = scenario.dnsName(scenario.newName(kind === "job" ? "job" : "svc"));
  scenario.dnsName(`tasks.${name}`);
  const networks = scenario.sample(scenario.networks, 0.65).map((network) => network.name);
  const service = { name, kind, node: scenario.role(), replicas, networks, port: undefined };
  scenario.services.push(service);
  return service;
}

function networkOption(scenario: Scenario, network: string): string {
  if (!scenario.chance(0.4)) return network;
  return `name=${network},alias=${scenario.dnsName(`${scenario.prefix}${scenario.oneOf("pool", "db")}`)}`;
}

function networkFlags(scenario: Scenario, { networks }: ServiceModel): string[] {
  return networks.map((network) => `--network ${networkOption(scenario, network)}`);
}

function hostnameFlag(scenario: Scenario, { name, kind }: ServiceModel): string {
  if (kind === "global" || scenario.chance(0.4)) return `--hostname ${scenario.dnsName(scenario.newName("host"))}`;
  for (const slot of [1, 2]) scenario.dnsName(`${name}-${slot}`);
  return "--hostname '{{.Service.Name}}-{{.Task.Slot}}'";
}

const hostPort = (port: number): string => `mode=host,published=${port},target=8080`;
const onManager = (line: string): Step => ({ node: "manager", line });

const createService: Operation = (scenario) => {
  if (scenario.services.length >= servicesMax) return undefined;
  const service = addService(scenario, scenario.chance(0.25) ? "global" : "replicated", scenario.oneOf(1, 1, 2));
  const { name, kind, node, replicas, networks } = service;
  if (replicas === 1 && scenario.chance(0.5)) service.port = scenario.newPort();
  service.isStartFirst = service.port === undefined && scenario.chance(0.4);
  if (networks[0] !== undefined) scenario.dnsName(`${name}.${networks[0]}`);
  return onManager(
    command(
      `${create} ${fastUpdates} --name ${name}`,
      scenario.chance(0.5) && "--detach",
      kind === "global" ? "--mode global" : `--replicas ${replicas} --constraint node.role==${node}`,
      ...networkFlags(scenario, service),
      service.port !== undefined && `--publish ${hostPort(service.port)}`,
      service.isStartFirst && "--update-order start-first",
      scenario.chance(0.5) && hostnameFlag(scenario, service),
      ...scenario.sample(containerFlags, 0.15),
      `--env VERSION=0 busybox sh -c "$SERVER" ${name}`,
    ),
  );
};

const createJob: Operation = (scenario) => {
  if (scenario.services.length >= servicesMax) return undefined;
  const service = addService(scenario, "job");
  const replicated = `--mode replicated-job --constraint node.role==${service.node}`;
  return onManager(
    command(
      `${create} --name ${service.name}`,
      scenario.chance(0.5) && "--detach",
      scenario.oneOf("--mode global-job", replicated, `${replicated} --replicas 2 --max-concurrent 1`),
      ...networkFlags(scenario, service),
      `--env VERSION=0 busybox sh -c 'echo "done $VERSION"' ${service.name}`,
    ),
  );
};

/** Creates a service whose tasks keep exiting until the restart limit is reached. */
const createFailing: Operation = (scenario) => {
  if (scenario.services.length >= servicesMax) return undefined;
  const service = addService(scenario, "failing");
  const policy = scenario.oneOf("none", "on-failure --restart-max-attempts 1", "any --restart-max-attempts 2");
  const exit = (code: number): string => `sh -c 'echo exiting; exit ${code}' ${service.name}`;
  return onManager(
    command(
      `${create} --detach --name ${service.name} --constraint node.role==${service.node}`,
      `--restart-delay 100ms --restart-condition ${policy}`,
      ...networkFlags(scenario, service),
      `busybox ${scenario.oneOf(exit(0), exit(3), `/missing ${service.name}`)}`,
    ),
  );
};

const createUnschedulable: Operation = (scenario) => {
  if (scenario.services.length >= servicesMax) return undefined;
  const { name } = addService(scenario, "unschedulable");
  const obstacle = scenario.oneOf("--constraint node.labels.disk==ssd", "--reserve-memory 4096G");
  return onManager(`${create} --detach --name ${name} ${obstacle} busybox sh -c "$SERVER" ${name}`);
};

function pickService(scenario: Scenario, ...kinds: readonly ServiceModel["kind"][]): ServiceModel | undefined {
  return scenario.pick(scenario.services.filter(({ kind }) => kinds.includes(kind)));
}

/** Applies a change to the generator's model of the service, and returns the matching flags for `service update`. */
type Change = (scenario: Scenario, service: ServiceModel) => string | undefined;

const changes: readonly Change[] = [
  (scenario) => `--env-add VERSION=${scenario.unique()}`,
  (scenario) => `--label-add release=${scenario.unique()}`,
  (scenario) => `--container-label-add build=${scenario.unique()}`,
  (scenario) => `--limit-memory ${64 + scenario.unique()}M`,
  (scenario) => `--hostname ${scenario.dnsName(scenario.newName("host"))}`,
  (scenario, service) => {
    const network = scenario.pick(scenario.networks.filter(({ name }) => !service.networks.includes(name)))?.name;
    if (network === undefined) return undefined;
    service.networks = [...service.networks, network];
    return `--network-add ${networkOption(scenario, network)}`;
  },
  (scenario, service) => {
    const network = scenario.pick(service.networks);
    service.networks = service.networks.filter((name) => name !== network);
    return network && `--network-rm ${network}`;
  },
  (scenario, service) => {
    if (service.port !== undefined || service.replicas > 1 || service.isStartFirst) return undefined;
    service.port = scenario.newPort();
    return `--publish-add ${hostPort(service.port)}`;
  },
  (_, service) => {
    const { port } = service;
    service.port = undefined;
    return port === undefined ? undefined : `--publish-rm ${hostPort(port)}`;
  },
  (_, service) => {
    // Swarm can run two tasks in one slot if its constraint enforcer rejects the old task during a start-first update.
    if (service.kind === "global" || service.isStartFirst) return undefined;
    const from = service.node;
    service.node = from === "manager" ? "worker" : "manager";
    return `--constraint-rm node.role==${from} --constraint-add node.role==${service.node}`;
  },
];

function saveStateForRollback(service: ServiceModel): void {
  const { node, replicas, networks, port } = service;
  service.previous = { node, replicas, networks, port };
}

/**
 * Randomly chooses whether the docker CLI waits for the service to converge. Always returns --detach for a service
 * without replicas, because such a service has no progress to report.
 */
function detachFlag(scenario: Scenario, { replicas }: ServiceModel): string {
  return replicas === 0 || scenario.chance(0.5) ? "--detach" : "--quiet";
}

const updateService: Operation = (scenario) => {
  const service = pickService(scenario, "replicated", "global");
  if (service === undefined) return undefined;
  saveStateForRollback(service);
  let flags: string | undefined;
  while (flags === undefined) flags = scenario.pick(changes)?.(scenario, service);
  return onManager(`docker service update ${detachFlag(scenario, service)} ${flags} ${service.name}`);
};

const forceUpdate: Operation = (scenario) => {
  const service = pickService(scenario, "replicated", "global");
  if (service === undefined) return undefined;
  // Do not generate a rollback after --force. In that case Skein deliberately differs from Swarm, and rolls back to an
  // earlier spec.
  service.previous = undefined;
  return onManager(`docker service update ${detachFlag(scenario, service)} --force ${service.name}`);
};

const rerunJob: Operation = (scenario) => {
  const job = pickService(scenario, "job");
  if (job === undefined) return undefined;
  const flags = scenario.oneOf("--force", `--env-add VERSION=${scenario.unique()}`);
  return onManager(`docker service update --detach ${flags} ${job.name}`);
};

const scaleService: Operation = (scenario) => {
  const service = pickService(scenario, "replicated", "global");
  if (service === undefined) return undefined;
  // Both clusters must reject scaling a global service.
  if (service.kind === "global") return onManager(`docker service scale --detach ${service.name}=2`);
  saveStateForRollback(service);
  scenario.scaledServices.add(service.name);
  const counts = service.port === undefined ? [0, 1, 2] : [0, 1];
  service.replicas = scenario.pick(counts.filter((count) => count !== service.replicas)) ?? 0;
  return onManager(`docker service scale --detach ${service.name}=${service.replicas}`);
};

const rollBack: Operation = (scenario) => {
  const service = scenario.pick(scenario.services.filter(({ previous }) => previous !== undefined));
  if (service === undefined) return undefined;
  Object.assign(service, service.previous, { previous: undefined });
  return onManager(`docker service rollback --detach ${service.name}`);
};

const stopTask: Operation = (scenario) => {
  const service = pickService(scenario, "replicated");
  if (service === undefined || service.replicas !== 1) return undefined;
  const container = `$(docker ps --quiet --filter label=com.docker.swarm.service.name=${service.name})`;
  return { node: service.node, line: `docker ${scenario.oneOf("kill", "stop")} ${container}` };
};

export function removeService(scenario: Scenario, service: ServiceModel): Step {
  scenario.services = scenario.services.filter((other) => other !== service);
  return onManager(`docker service rm ${service.name}`);
}

const invalidCommand: Operation = (scenario) => {
  const name = scenario.pick(scenario.services)?.name;
  if (name === undefined) return undefined;
  const missing = `${scenario.prefix}missing`;
  return scenario.oneOf<Step>(
    onManager(`${create} --detach --name ${name} busybox true`),
    onManager(`${create} --detach --name ${missing} --network ${missing} busybox true`),
    onManager(`${create} --detach --name ${missing} --publish 80:80 busybox true`),
    onManager(`${create} --detach --name ${missing}.invalid busybox true`),
    onManager(`docker service update --detach --constraint-add invalid ${name}`),
    onManager(`docker service update --detach --force ${missing}`),
    onManager(`docker service rm ${missing}`),
    { node: "worker", line: `docker service rm ${name}` },
  );
};

const query: Operation = (scenario) => {
  const name = scenario.pick(scenario.services)?.name;
  if (name === undefined) return undefined;
  const line = scenario.oneOf(
    `docker service ls --filter name=${scenario.prefix} --format '{{.Name}} {{.Mode}} {{.Replicas}} {{.Image}} {{.Ports}}'`,
    `docker service ps --filter desired-state=running --format '{{.Name}} {{.Image}} {{.Node}} {{.Error}} {{.Ports}}' ${name}`,
    `docker service logs --raw ${name}`,
  );
  return { node: "manager", line, isQuery: true };
};

export const serviceOperations: readonly (readonly [weight: number, Operation])[] = [
  [7, createService],
  [3, createJob],
  [1.5, createFailing],
  [1, createUnschedulable],
  [18, updateService],
  [1.5, forceUpdate],
  [3, rerunJob],
  [3, scaleService],
  [5, rollBack],
  [2, stopTask],
  [1.5, invalidCommand],
  [3, query],
  [
    3,
    (scenario) => {
      const service = scenario.pick(scenario.services);
      return service && removeService(scenario, service);
    },
  ],
];
