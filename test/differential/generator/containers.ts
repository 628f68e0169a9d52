import { type ContainerModel, command, type Operation, type Role, type Scenario, type Step } from "./scenario.ts";

const containersMax = 4;

function getAlias(scenario: Scenario): string {
  return scenario.dnsName(`${scenario.prefix}${scenario.oneOf("pool", "cache")}`);
}

function publishFlag(scenario: Scenario): string {
  return `--publish ${scenario.oneOf("", "", "127.0.0.1:")}${scenario.newPort()}:8080`;
}

/** Runs or creates a standalone container on an overlay. */
export function createContainer(scenario: Scenario, node: Role, isRunning: boolean): Step | undefined {
  const network = scenario.pick(scenario.networks.filter(({ isAttachable }) => isAttachable));
  if (network === undefined || scenario.containers.length >= containersMax) return undefined;
  const name = scenario.dnsName(scenario.newName("box"));
  scenario.dnsName(`${name}.${network.name}`);
  const isAutoRemoved = scenario.chance(0.15);
  scenario.containers.push({ name, node, isRunning, isAutoRemoved, networks: [network.name] });
  const line = command(
    `docker ${isRunning ? "run --detach" : "create"} --name ${name} --network ${network.name}`,
    isAutoRemoved && "--rm",
    scenario.chance(0.4) && `--network-alias ${getAlias(scenario)}`,
    scenario.chance(0.3) && `--hostname ${scenario.dnsName(scenario.newName("host"))}`,
    network.subnet !== undefined && scenario.chance(0.5) && `--ip ${scenario.newAddress(network.subnet)}`,
    scenario.chance(0.4) && publishFlag(scenario),
    `busybox sh -c "$SERVER" ${name}`,
  );
  return { node, line };
}

/**
 * Creates an operation on a container. The operation usually picks a container that is in the given state. Occasionally
 * it picks a container regardless of its state.
 */
function onContainer(
  state: "running" | "stopped" | "any",
  lineOf: (container: ContainerModel, scenario: Scenario) => string | undefined,
): Operation {
  return (scenario) => {
    const isAny = state === "any" || scenario.chance(0.1);
    const container = scenario.pick(
      scenario.containers.filter(({ isRunning }) => isAny || isRunning === (state === "running")),
    );
    const line = container && lineOf(container, scenario);
    return container === undefined || line === undefined ? undefined : { node: container.node, line };
  };
}

function forget(scenario: Scenario, container: ContainerModel): void {
  scenario.containers = scenario.containers.filter((other) => other !== container);
}

export function removeContainer(scenario: Scenario, container: ContainerModel): Step {
  forget(scenario, container);
  return { node: container.node, line: `docker rm --force ${container.name}` };
}

const stop = onContainer("running", (container, scenario) => {
  if (container.isAutoRemoved && container.isRunning) forget(scenario, container);
  container.isRunning = false;
  return `docker ${scenario.oneOf("stop", "stop", "kill")} ${container.name}`;
});

function markStarted(container: ContainerModel, scenario: Scenario): void {
  container.isRunning = container.networks.every((name) => scenario.networks.some((other) => other.name === name));
}

const start = onContainer("stopped", (container, scenario) => {
  markStarted(container, scenario);
  return `docker start ${container.name}`;
});

const restart = onContainer("running", (container, scenario) => {
  // Docker Engine 20.10 sometimes removes a `--rm` container during a restart, even without Skein or Swarm.
  if (container.isRunning && container.isAutoRemoved) return undefined;
  markStarted(container, scenario);
  return `docker restart ${container.name}`;
});

/**
 * Swarm cannot rename a running container on an overlay network (moby/moby#42351). On Swarm, the test therefore stops
 * the container, renames it and starts it again. On Skein, the test restarts the container and then renames the running
 * container.
 */
const rename: Operation = (scenario) => {
  const container = scenario.pick(scenario.containers);
  if (container === undefined || (container.isRunning && container.isAutoRemoved)) return undefined;
  const { name: from, node, isRunning } = container;
  container.name = scenario.dnsName(scenario.newName("box"));
  const line = `docker rename ${from} ${container.name}`;
  if (!isRunning) return { node, line };
  const swarmLine = `docker stop ${from} && ${line} && docker start ${container.name}`;
  return { node, line: `docker restart ${from} && ${line}`, swarmLine };
};

const update = onContainer(
  "any",
  ({ name }, scenario) => `docker update --cpu-shares ${500 + scenario.unique()} ${name}`,
);

/** Without --force, both clusters must reject the removal of a running container. */
const remove = onContainer("any", (container, scenario) => {
  if (scenario.chance(0.5)) return removeContainer(scenario, container).line;
  if (!container.isRunning) forget(scenario, container);
  return `docker rm ${container.name}`;
});

const connect = onContainer("any", (container, scenario) => {
  const network = scenario.pick(
    scenario.networks.filter(({ name, isAttachable }) => isAttachable && !container.networks.includes(name)),
  );
  if (network === undefined) return undefined;
  container.networks = [...container.networks, network.name];
  const alias = scenario.chance(0.5) && `--alias ${getAlias(scenario)}`;
  return command("docker network connect", alias, network.name, container.name);
});

const disconnect = onContainer("any", (container, scenario) => {
  const network = container.networks.length < 2 ? undefined : scenario.pick(container.networks);
  if (network === undefined) return undefined;
  container.networks = container.networks.filter((name) => name !== network);
  return `docker network disconnect ${network} ${container.name}`;
});

/** Commands that run to completion, or that both clusters must reject. */
const runOnce: Operation = (scenario) => {
  const network = scenario.pick(scenario.networks)?.name;
  if (network === undefined) return undefined;
  const name = scenario.dnsName(scenario.newName("box"));
  const target = scenario.chance(0.2) ? `${scenario.prefix}missing` : network;
  const line = `docker run --rm --name ${name} --network ${target} busybox sh -c 'exit ${scenario.oneOf(0, 3)}'`;
  return { node: scenario.role(), line };
};

const query: Operation = (scenario) => {
  const container = scenario.pick(scenario.containers);
  if (container === undefined) return undefined;
  const { name, node } = container;
  const line = scenario.oneOf(
    `docker port ${name}`,
    `docker ps --all --filter name=${name}$ --format '{{.Names}} {{.State}} {{.Ports}} {{.Networks}}'`,
  );
  return { node, line, isQuery: true };
};

export const containerOperations: readonly (readonly [weight: number, Operation])[] = [
  [6, (scenario) => createContainer(scenario, scenario.role(), scenario.chance(0.7))],
  [5, stop],
  [7, start],
  [2, restart],
  [4, rename],
  [1, update],
  [2, remove],
  [4, connect],
  [8, disconnect],
  [1.5, runOnce],
  [2, query],
];
