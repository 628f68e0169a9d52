import { resolve } from "node:path";
import { pinImage } from "../../../client/api/image.ts";
import { CliError } from "../../../client/error.ts";
import type { RequestedConfig } from "../../../client/service/spec/attachment.ts";
import { expandBareVariable, parseEnvFile } from "../../../client/service/spec/environment.ts";
import { resolveFileReferences } from "../../../client/service/spec/file-references.ts";
import { fetchServiceUrls } from "../../../client/service/urls.ts";
import { waitForServices } from "../../../client/service/wait.ts";
import { decodeText } from "../../../client/text/encoding.ts";
import { indentContinuationLines } from "../../../client/text/escape.ts";
import { isImageReference, withTag } from "../../../client/text/image.ts";
import type { ServiceCreateResponse } from "../../../model/api/responses.ts";
import { getRegistryAuthHeader } from "../../api/registry-auth.ts";
import { type Context, command } from "../../command.ts";
import { yesFlag } from "../../confirm.ts";
import { readFileLimited } from "../../read-limited.ts";
import { buildServiceSpec } from "../spec/create.ts";
import { type CreateValues, createFlags } from "../spec/flags.ts";
import { resolveNetworkIds } from "../spec/resolve.ts";

/**
 * The command resolves references, sends the request and waits for convergence. The pure function `buildServiceSpec`
 * builds the spec.
 */
export const create = command({
  usage: "service create [OPTIONS] IMAGE [COMMAND] [ARG...]",
  summary: "Create a new service",
  about:
    "Create a service and wait until all of its tasks are running and stable. The exit code is 1 if the service does not converge. " +
    "Arguments after IMAGE are passed to the container.",
  examples: [
    [
      "skein service create --name web --replicas 3 -p 8080:80 nginx",
      "Run three replicas and publish port 8080 on every node",
    ],
    [
      "skein service create --name agent --mode global --mount type=bind,src=/proc,dst=/host/proc,ro exporter",
      "Run one task on every node",
    ],
  ],
  next: "run 'skein service ps NAME' to list the tasks, or 'skein service logs NAME' to view their logs",
  flags: { ...createFlags, yes: yesFlag },
  arguments: { min: 1 },
  stopAtArguments: true,
  run: async (context, values, rest) => {
    const { api, terminal } = context;
    const image = rest[0] ?? "";
    if (!isImageReference(withTag(image))) throw new CliError(`"${image}" is not a valid image reference`);
    const auth =
      values["with-registry-auth"] === true ? await getRegistryAuthHeader(image, context.environment) : undefined;
    const spec = buildServiceSpec(values, rest, await resolveInputs(context, values));
    const pinResult =
      values["no-resolve-image"] === true ? { task: spec.TaskTemplate } : await pinImage(api, spec.TaskTemplate, auth);
    const response = await api.post<ServiceCreateResponse>("/services/create", {
      body: { ...spec, TaskTemplate: pinResult.task },
      headers: auth === undefined ? {} : { "x-registry-auth": auth },
    });
    for (const warning of [
      ...(response.Warnings ?? []).map(indentContinuationLines),
      ...("warning" in pinResult && pinResult.warning !== undefined ? [pinResult.warning] : []),
    ]) {
      terminal.warn(`${warning}\n`);
    }
    terminal.print(`${response.ID}\n`);
    const exitCode = values.detach === true ? 0 : await waitForServices(context, [response.ID], values);
    if (exitCode !== 0 || values.quiet === true) return exitCode;
    // Do not print the URLs to standard output, because scripts read the service's ID from it.
    for (const line of await fetchServiceUrls(api, response.ID, spec.Labels)) terminal.warn(`${line}\n`);
    return 0;
  },
});

async function resolveInputs(context: Context, values: CreateValues) {
  const { api, environment, directory } = context;
  const lines: string[] = [];
  for (const file of values["env-file"]) lines.push(...parseEnvFile(readEnvFile(file, directory), environment, file));
  const credential = values["credential-spec"]?.Config;
  const runtimeConfigs: readonly RequestedConfig[] =
    credential === undefined ? [] : [{ source: credential, reference: { Runtime: {} } }];
  return {
    networks: await resolveNetworkIds(api, values.network),
    secrets: await resolveFileReferences(api, "secret", values.secret),
    configs: await resolveFileReferences(api, "config", [...values.config, ...runtimeConfigs]),
    environment: [...lines, ...values.env.map((line) => expandBareVariable(environment, line))],
    resolvePath: (path: string) => resolve(directory, path),
  };
}

function readEnvFile(file: string, directory: string): string {
  try {
    return decodeText(readFileLimited(resolve(directory, file), file), file);
  } catch (error) {
    if (error instanceof CliError) throw error;
    throw new CliError(`failed to read --env-file ${file}: ${error instanceof Error ? error.message : String(error)}`);
  }
}
