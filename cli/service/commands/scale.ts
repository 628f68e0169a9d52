import { getIfAllowed } from "../../../client/api/api.ts";
import type { ServiceSpec } from "../../../client/api/service-spec.ts";
import { CliError } from "../../../client/error.ts";
import type { WaitTarget } from "../../../client/service/rollout.ts";
import { sendSpec, wouldOnlyResumeUpdate } from "../../../client/service/spec/send.ts";
import { waitForServices } from "../../../client/service/wait.ts";
import type { Service } from "../../../model/api/responses.ts";
import { command } from "../../command.ts";
import { yesFlag } from "../../confirm.ts";
import { waitFlags } from "../spec/flags.ts";

export const scale = command({
  usage: "service scale SERVICE=REPLICAS [SERVICE=REPLICAS...]",
  summary: "Scale one or more replicated services",
  about:
    "Set the number of replicas of one or more services and wait for them to converge. Existing tasks are not restarted. " +
    "Scaling a set of members below its majority needs a confirmation.",
  examples: [
    ["skein service scale web=5", "Scale a service to five replicas"],
    ["skein service scale web=0 worker=2", "Scale two services (0 stops all tasks but keeps the service)"],
  ],
  next: "run 'skein service ps NAME' to see where the tasks are running",
  flags: { ...waitFlags, yes: yesFlag },
  arguments: { min: 1 },
  run: async (context, values, rest) => {
    const { api, terminal } = context;
    const scaleRequests = rest.map(parseScaleArgument);
    // A refused loss must leave the other services unchanged. The errors of unknown services are reported below.
    const minorities = new Set<string>();
    for (const { name, replicas } of scaleRequests) {
      const service = await getIfAllowed<Service>(api, `/services/${encodeURIComponent(name)}`);
      if (service !== undefined && losesMajority(service, replicas)) minorities.add(name);
    }
    scaleRequests.sort((left, right) => Number(minorities.has(right.name)) - Number(minorities.has(left.name)));
    const waitTargets: WaitTarget[] = [];
    for (const { name, replicas } of scaleRequests) {
      const service = await api.get<Service>(`/services/${encodeURIComponent(name)}`);
      const spec = withReplicas(service.Spec, replicas);
      const sent = wouldOnlyResumeUpdate(service, spec) ? undefined : await sendSpec(api, service, spec);
      for (const warning of sent?.warnings ?? []) terminal.warn(`${warning}\n`);
      terminal.print(`${name} scaled to ${replicas}\n`);
      waitTargets.push({
        id: service.ID,
        previousUpdateStartTime: sent?.before.UpdateStatus?.StartedAt,
        ignoresReleaseAndCanary: true,
        hasLostMajority: minorities.has(name),
      });
    }
    return values.detach === true ? 0 : waitForServices(context, waitTargets, values);
  },
});

export function losesMajority({ Majority = 0 }: Service, replicas: number): boolean {
  return replicas > 0 && replicas < Majority;
}

/** Returns the spec with a new replica count. Throws for global services. */
export function withReplicas(spec: ServiceSpec, replicas: number): ServiceSpec {
  const { Mode } = spec;
  if (Mode.Replicated !== undefined)
    return { ...spec, Mode: { Replicated: { ...Mode.Replicated, Replicas: replicas } } };
  if (Mode.ReplicatedJob === undefined) {
    throw new CliError(`${spec.Name}: scale can only be used with replicated or replicated-job mode`);
  }
  return { ...spec, Mode: { ReplicatedJob: { ...Mode.ReplicatedJob, TotalCompletions: replicas } } };
}

function parseScaleArgument(text: string): { readonly name: string; readonly replicas: number } {
  const [, name, replicas] = /^([^=]+)=(\d+)$/.exec(text) ?? [];
  if (name === undefined)
    throw new CliError(`invalid scale specifier '${text}': expected SERVICE=REPLICAS, such as web=3`);
  return { name, replicas: Number(replicas) };
}
