import { resolve } from "node:path";
import type { ServiceCreateResponse } from "../../model/api/responses.ts";
import { pinImage } from "../api/image.ts";
import { registryAuth } from "../api/registry-auth.ts";
import { type Context, command } from "../command.ts";
import { CliFailure } from "../failure.ts";
import { readWhole } from "../read-whole.ts";
import { isImage, withTag } from "../text/image.ts";
import { quoted } from "../text/visible.ts";
import type { WantedConfig } from "./attachment.ts";
import { envFileLines, filledFrom } from "./environment.ts";
import { type CreateValues, createFlags } from "./flags.ts";
import { fileReferences, networkIds } from "./look-up.ts";
import { specFrom } from "./spec.ts";
import { waitForServices } from "./wait.ts";

/**
 * Resolves references, sends the request and waits. The spec itself is built by the pure function `buildServiceSpec`.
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
  flags: createFlags,
  arguments: { min: 1 },
  stopAtArguments: true,
  run: async (context, values, rest) => {
    const { api, terminal } = context;
    const image = rest[0] ?? "";
    if (!isImage(withTag(image))) throw new CliFailure(`"${image}" is not a valid image reference`);
    const auth = values["with-registry-auth"] === true ? await registryAuth(image, context.environment) : undefined;
    const spec = specFrom(values, rest, await lookUp(context, values));
    const pinned =
      values["no-resolve-image"] === true ? { task: spec.TaskTemplate } : await pinImage(api, spec.TaskTemplate, auth);
    const answer = await api.post<ServiceCreateResponse>("/services/create", {
      body: { ...spec, TaskTemplate: pinned.task },
      headers: auth === undefined ? {} : { "x-registry-auth": auth },
    });
    for (const warning of [
      ...(answer.Warnings ?? []).map(quoted),
      ...("warning" in pinned && pinned.warning !== undefined ? [pinned.warning] : []),
    ]) {
      terminal.warn(`${warning}\n`);
    }
    terminal.print(`${answer.ID}\n`);
    return values.detach === true ? 0 : waitForServices(context, [answer.ID], values);
  },
});

async function lookUp(context: Context, values: CreateValues) {
  const { api, environment, directory } = context;
  const lines: string[] = [];
  for (const file of values["env-file"]) lines.push(...envFileLines(textOf(file, directory), environment, file));
  const credential = values["credential-spec"]?.Config;
  const runtime: readonly WantedConfig[] =
    credential === undefined ? [] : [{ source: credential, reference: { Runtime: {} } }];
  return {
    networks: await networkIds(api, values.network),
    secrets: await fileReferences(api, "secret", values.secret),
    configs: await fileReferences(api, "config", [...values.config, ...runtime]),
    environment: [...lines, ...values.env.map((line) => filledFrom(environment, line))],
    resolvePath: (path: string) => resolve(directory, path),
  };
}

function textOf(file: string, directory: string): string {
  try {
    return readWhole(resolve(directory, file), file).toString("utf8");
  } catch (error) {
    if (error instanceof CliFailure) throw error;
    throw new CliFailure(
      `failed to read --env-file ${file}: ${error instanceof Error ? error.message : String(error)}`,
    );
  }
}
