import { command, type Operation, type Scenario, type Step } from "./scenario.ts";

export function createNetwork(scenario: Scenario, isAttachable = scenario.chance(0.8)): Step {
  const name = scenario.newName("net");
  const subnet = scenario.chance(0.4) ? scenario.newSubnet() : undefined;
  scenario.networks.push({ name, isAttachable, ...(subnet !== undefined && { subnet }) });
  const line = command(
    "docker network create --driver overlay",
    isAttachable && "--attachable",
    subnet !== undefined && `--subnet ${subnet}.0/24`,
    subnet !== undefined && scenario.chance(0.3) && `--gateway ${subnet}.254`,
    scenario.chance(0.3) && "--label tier=back",
    name,
  );
  return { node: "manager", line };
}

/** Removes a random network. If that network is in use, both clusters must reject the removal. */
const removeNetwork: Operation = (scenario) => {
  const network = scenario.pick(scenario.networks);
  if (network === undefined) return undefined;
  const users = [...scenario.services, ...scenario.containers.filter(({ isRunning }) => isRunning)];
  const isUsed =
    users.some(({ networks }) => networks.includes(network.name)) || scenario.stack?.sharedNetwork === network.name;
  if (!isUsed) {
    scenario.networks = scenario.networks.filter((other) => other !== network);
    for (const service of scenario.services) service.previous = undefined;
  }
  return { node: "manager", line: `docker network rm ${network.name}` };
};

const createDuplicate: Operation = (scenario) => {
  const network = scenario.pick(scenario.networks);
  return network && { node: "manager", line: `docker network create --driver overlay ${network.name}` };
};

const listNetworks: Operation = ({ prefix }) => ({
  node: "manager",
  line: `docker network ls --format '{{.Name}} {{.Driver}} {{.Scope}} {{.Internal}} {{.IPv6}}' | grep ${prefix}`,
  isQuery: true,
});

export const networkOperations: readonly (readonly [weight: number, Operation])[] = [
  [4, (scenario) => (scenario.networks.length < 3 ? createNetwork(scenario) : undefined)],
  [3, removeNetwork],
  [0.5, createDuplicate],
  [1, listNetworks],
];
