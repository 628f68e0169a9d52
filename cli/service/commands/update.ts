import { resolve } from "node:path";
import { pinImage } from "../../../client/api/image.ts";
import { CliError } from "../../../client/error.ts";
import { getPreviousUpdateStartTime } from "../../../client/service/rollout.ts";
import type { RequestedConfig } from "../../../client/service/spec/attachment.ts";
import { expandBareVariable } from "../../../client/service/spec/environment.ts";
import { resolveFileReferences } from "../../../client/service/spec/file-references.ts";
import { sendSpec } from "../../../client/service/spec/send.ts";
import { reportKeptImages, waitForServices } from "../../../client/service/wait.ts";
import type { Service } from "../../../model/api/responses.ts";
import { getRegistryAuthHeader } from "../../api/registry-auth.ts";
import { type Context, command } from "../../command.ts";
import { yesFlag } from "../../confirm.ts";
import { type UpdateValues, updateFlags } from "../spec/flags.ts";
import { resolveNetworkIds, resolveRemovedNetworks } from "../spec/resolve.ts";
import { applyUpdateFlags } from "../spec/update.ts";
import { losesMajority } from "./scale.ts";

/** Reads the spec, applies the flags and sends the whole spec back. */
export const update = command({
  usage: "service update [OPTIONS] SERVICE",
  summary: "Update a service with a rolling update",
  about:
    "Update a service with a rolling update (see --update-parallelism and --update-delay). Settings that you do not specify are " +
    "unchanged. The command waits until the new tasks are running and stable, and exits with code 1 if the update is paused or rolled back.",
  examples: [
    ["skein service update --image nginx:1.27 web", "Roll out a new image"],
    [
      "skein service update --update-order start-first --update-failure-action pause web",
      "Start new tasks first, and keep a failed update for inspection",
    ],
  ],
  next: "run 'skein service rollback NAME' to revert the last update",
  flags: { ...updateFlags, yes: yesFlag },
  arguments: { min: 1, max: 1 },
  run: async (context, values, [name = ""]) => {
    const { api, terminal } = context;
    const service = await api.get<Service>(`/services/${encodeURIComponent(name)}`);
    if (values.rollback === true) rejectFlagsWithRollback(values);
    const spec = applyUpdateFlags(service.Spec, values, await resolveInputs(context, values, service));
    const sendsAuth = values["with-registry-auth"] === true;
    const auth = sendsAuth
      ? await getRegistryAuthHeader(spec.TaskTemplate.ContainerSpec.Image, context.environment)
      : undefined;
    const resolvesImage = values.image !== undefined && values["no-resolve-image"] !== true;
    const pinResult = resolvesImage ? await pinImage(api, spec.TaskTemplate, auth) : { task: spec.TaskTemplate };
    const isRollback = values.rollback === true;
    const query = {
      registryAuthFrom: auth === undefined ? "spec" : undefined,
      rollback: isRollback ? "previous" : undefined,
    };
    const updateResult = await sendSpec(api, service, { ...spec, TaskTemplate: pinResult.task }, { query, auth });
    const { keptImage } = updateResult;
    const clientWarnings = "warning" in pinResult && keptImage === undefined ? [pinResult.warning ?? []].flat() : [];
    for (const warning of [...updateResult.warnings, ...clientWarnings]) terminal.warn(`${warning}\n`);
    terminal.print(`${name}\n`);
    const waitTarget = {
      id: service.ID,
      previousUpdateStartTime: getPreviousUpdateStartTime(updateResult.before),
      isRollback,
      keptImage,
      hasLostMajority: losesMajority(service, spec.Mode.Replicated?.Replicas ?? 0),
    };
    return values.detach === true
      ? reportKeptImages(context, [waitTarget])
      : waitForServices(context, [waitTarget], values);
  },
});

function rejectFlagsWithRollback(values: UpdateValues): void {
  const allowedFlags = ["rollback", "detach", "quiet", "timeout", "yes"];
  const rest = Object.entries(values).filter(([name, value]) => {
    const isFlagSet = Array.isArray(value) ? value.length > 0 : value !== undefined;
    return isFlagSet && !allowedFlags.includes(name);
  });
  if (rest.length > 0) throw new CliError("other flags may not be combined with --rollback");
}

async function resolveInputs(context: Context, values: UpdateValues, { Spec: before, Endpoint }: Service) {
  const { api, environment, directory, terminal } = context;
  const warn = (text: string): void => terminal.warn(`warning: ${text}\n`);
  const attachedNetworks = (before.TaskTemplate.Networks ?? []).map(({ Target }) => Target);
  const credential = values["credential-spec"]?.Config;
  const hasCredentialConfig = before.TaskTemplate.ContainerSpec.Configs?.some(
    (file) => file.Runtime !== undefined && file.ConfigName === credential,
  );
  const addsCredentialConfig = credential !== undefined && hasCredentialConfig !== true;
  const runtime: readonly RequestedConfig[] = addsCredentialConfig
    ? [{ source: credential, reference: { Runtime: {} } }]
    : [];
  return {
    removedNetworkIds: await resolveRemovedNetworks(api, attachedNetworks, { values, warn }),
    addedNetworks: await resolveNetworkIds(api, values["network-add"]),
    addedSecrets: await resolveFileReferences(api, "secret", values["secret-add"]),
    addedConfigs: await resolveFileReferences(api, "config", [...values["config-add"], ...runtime]),
    environment: values["env-add"].map((line) => expandBareVariable(environment, line)),
    resolvePath: (path: string) => resolve(directory, path),
    currentPorts: Endpoint?.Ports ?? [],
    warn,
  };
}
