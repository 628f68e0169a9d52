import { command, type Operation, type Scenario, type StackModel, variables } from "./scenario.ts";

/** Returns a compose file in JSON, which is valid YAML and fits on one line. */
function composeFile(scenario: Scenario, stack: StackModel): string {
  const { name, subnet, port, sharedNetwork, node, version } = stack;
  const placement = { constraints: [`node.role==${node}`] };
  const deploy = { endpoint_mode: "dnsrr", update_config: { monitor: "100ms" } };
  const server = { image: "busybox", command: ["sh", "-c", variables.SERVER.replaceAll("$", () => "$$"), name] };
  const web = {
    ...server,
    environment: { VERSION: String(version) },
    networks: { default: { aliases: ["www"] }, ...(sharedNetwork !== undefined && { shared: {} }) },
    ports: [{ mode: "host", published: port, target: 8080 }],
    deploy: { ...deploy, placement },
  };
  const agent = { ...server, hostname: "agent-host", deploy: { ...deploy, mode: "global" } };
  const migrate = {
    image: "busybox",
    command: ["sh", "-c", `echo migrated ${version}`, name],
    deploy: { endpoint_mode: "dnsrr", mode: "replicated-job", placement },
  };
  return JSON.stringify({
    version: "3.8",
    services: { web, ...(scenario.chance(0.6) && { agent }), ...(scenario.chance(0.4) && { migrate }) },
    networks: {
      default: subnet === undefined ? {} : { ipam: { config: [{ subnet: `${subnet}.0/24` }] } },
      ...(sharedNetwork !== undefined && { shared: { external: true, name: sharedNetwork } }),
    },
  });
}

function newStack(scenario: Scenario): StackModel {
  const name = scenario.newName("app");
  for (const dnsName of ["web", "www", "agent", "agent-host", "tasks.web", `${name}_web`, `tasks.${name}_agent`]) {
    scenario.dnsName(dnsName);
  }
  return {
    name,
    subnet: scenario.chance(0.4) ? scenario.newSubnet() : undefined,
    port: scenario.newPort(),
    sharedNetwork: scenario.chance(0.7) ? scenario.pick(scenario.networks)?.name : undefined,
    node: scenario.role(),
    version: 0,
  };
}

/** Deploys a new stack, or redeploys the existing stack after changing, adding or removing services. */
const deployStack: Operation = (scenario) => {
  scenario.stack ??= newStack(scenario);
  const { stack } = scenario;
  if (scenario.chance(0.7)) stack.version += 1;
  const line = command(
    `printf %s '${composeFile(scenario, stack)}' |`,
    "docker stack deploy --detach --resolve-image never --compose-file -",
    scenario.chance(0.6) && "--prune",
    stack.name,
  );
  return { node: "manager", line };
};

export const removeStack: Operation = (scenario) => {
  const name = scenario.stack?.name;
  scenario.stack = undefined;
  if (name === undefined) return undefined;
  const line = `docker stack rm ${name}`;
  // On Swarm, retry the command until it succeeds. After a service is removed, Swarm marks its tasks for removal
  // asynchronously. The service's networks cannot be removed until all those tasks are marked.
  return { node: "manager", line, swarmLine: `until ${line}; do :; done` };
};

const query: Operation = (scenario) => {
  const name = scenario.stack?.name;
  if (name === undefined) return undefined;
  const line = scenario.oneOf(
    `docker stack ls --format '{{.Name}} {{.Services}}' | grep ${scenario.prefix}`,
    `docker stack services --format '{{.Name}} {{.Mode}} {{.Replicas}} {{.Image}} {{.Ports}}' ${name}`,
    `docker stack ps --filter desired-state=running --format '{{.Name}} {{.Node}} {{.Error}} {{.Ports}}' ${name}`,
  );
  return { node: "manager", line, isQuery: true };
};

export const stackOperations: readonly (readonly [weight: number, Operation])[] = [
  [4, deployStack],
  [2, removeStack],
  [2, query],
];
