import { containerOperations, createContainer, removeContainer } from "./containers.ts";
import { createNetwork, networkOperations } from "./networks.ts";
import { type Operation, Scenario, type Step } from "./scenario.ts";
import { removeService, serviceOperations } from "./services.ts";
import { removeStack, stackOperations } from "./stacks.ts";

/**
 * A command, with all DNS names and ports that the sequence has used so far. These names and ports are probed after the
 * command runs.
 */
export interface ProbedStep extends Step {
  readonly dnsNames: readonly string[];
  readonly ports: readonly number[];
  /**
   * The services that have been scaled. Scaling down removes replica slots, and with them the task history of those
   * slots.
   */
  readonly scaledServices: readonly string[];
}

export interface Sequence {
  readonly seed: number;
  /** Every object name in the sequence starts with this prefix. */
  readonly prefix: string;
  readonly steps: readonly ProbedStep[];
}

const stepsBeforeRemoval = 16;
const groups = [serviceOperations, containerOperations, stackOperations];
/**
 * The seed selects one group of operations, whose weights are multiplied by this factor. As a result, several commands
 * usually run on an object before it is removed.
 */
const favoredWeight = 5;

/**
 * Generates a command sequence. The first commands create a network and a container on that network. The last commands
 * remove all objects.
 */
export function generateSequence(seed: number): Sequence {
  const scenario = new Scenario(seed);
  const operations = [networkOperations, ...groups].flatMap((group) =>
    group.flatMap(([weight, operation]): Operation[] => {
      const factor = group === groups[seed % groups.length] ? favoredWeight : 1;
      return Array.from({ length: weight * factor * 2 }, () => operation);
    }),
  );
  const steps: ProbedStep[] = [];
  const add = (step: Step | undefined): void => {
    if (step === undefined) return;
    const { dnsNames, ports, scaledServices } = scenario;
    steps.push({ ...step, dnsNames: [...dnsNames], ports: [...ports], scaledServices: [...scaledServices] });
  };
  add(createNetwork(scenario, true));
  if (scenario.chance(0.6)) add(createNetwork(scenario, true));
  add(createContainer(scenario, scenario.role(), true));
  while (steps.length < stepsBeforeRemoval) add(scenario.pick(operations)?.(scenario));
  add(removeStack(scenario));
  for (const service of scenario.services) add(removeService(scenario, service));
  for (const container of scenario.containers) add(removeContainer(scenario, container));
  for (const { name } of scenario.networks) add({ node: "manager", line: `docker network rm ${name}` });
  return { seed, prefix: scenario.prefix, steps };
}
