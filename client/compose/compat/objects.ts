import type { SecretOrConfig } from "../../../model/api/responses.ts";
import type { SecretOrConfigSpec } from "../../../model/service/secret.ts";
import { describeForeignFile, withFileVersions } from "../../../model/stack/file-references.ts";
import { fileKinds } from "../../../model/stack/file-versions.ts";
import { type Api, ApiError } from "../../api/api.ts";
import type { ClientContext } from "../../context.ts";
import { CliError } from "../../error.ts";
import { fetchStackNetworks } from "../../stack/networks.ts";
import type { Deployment, FileService } from "../../stack/request.ts";
import { listVersions, previewFile, type SecretConfigKind, storeFile } from "../../stack/secret-config.ts";
import { enforceStrict, printWarnings } from "../../stack/warnings.ts";
import { namespaceLabel } from "../convert/stack-plan.ts";

export interface StackFile {
  readonly kind: SecretConfigKind;
  /** The name according to the compose file. */
  readonly source: string;
  /** The name of the version that has the file's content. */
  readonly name: string;
  /** The object to store. Absent if the stack reuses another stack's object. */
  readonly spec?: SecretOrConfigSpec;
  /** Set in a dry run if the version does not exist. */
  readonly isMissing?: boolean;
}

/** Keeps the deploy from changing a secret or config that has a fixed name and belongs to another stack. */
export async function planFiles({ api, terminal }: ClientContext, deployment: Deployment): Promise<StackFile[]> {
  const { stack, plan, options } = deployment;
  const [files, warnings]: [StackFile[], string[]] = [[], []];
  for (const kind of fileKinds) {
    for (const spec of plan[`${kind}s`]) {
      const source = spec.Name;
      const owner = (await listVersions(api, kind, source)).at(-1)?.Spec.Labels[namespaceLabel] ?? stack;
      const foreign = owner === stack ? undefined : await previewFile(api, kind, spec);
      const copy = foreign?.effect === "create" ? `${stack}_${source}` : undefined;
      if (foreign !== undefined) warnings.push(describeForeignFile(`${kind} ${source}`, owner, copy));
      if (foreign !== undefined && copy === undefined) files.push({ kind, source, name: foreign.name });
      else files.push({ kind, source, name: source, spec: { ...spec, Name: copy ?? source } });
    }
  }
  printWarnings(terminal, warnings);
  enforceStrict(options, warnings.length);
  return files;
}

export async function createObjects(context: ClientContext, deployment: Deployment): Promise<readonly StackFile[]> {
  const [{ api, terminal }, { stack, plan }] = [context, deployment];
  const [files, networks] = [await planFiles(context, deployment), await fetchStackNetworks(api, stack)];
  for (const network of plan.networks.filter(({ Name }) => !networks.has(Name))) {
    terminal.printLine(`Creating network ${network.Name}`);
    await api.post("/networks/create", { body: network }).catch(async (error: unknown) => {
      // A concurrent deploy may have created the network first.
      const isNameTaken = error instanceof ApiError && error.status === 409;
      if (!isNameTaken || !(await fetchStackNetworks(api, stack)).has(network.Name)) throw error;
    });
  }
  for (const [index, file] of files.entries())
    if (file.spec !== undefined) files[index] = { ...file, name: await storeFile(context, file.kind, file.spec) };
  return files;
}

export async function resolveServices(
  api: Api,
  { services }: Deployment,
  files: readonly StackFile[],
): Promise<readonly FileService[]> {
  const list = (path: string): Promise<readonly SecretOrConfig[]> => api.get(path);
  const stored = { secret: await list("/secrets"), config: await list("/configs") };
  const getName = (kind: SecretConfigKind, source: string): string =>
    files.find((file) => file.kind === kind && file.source === source)?.name ?? source;
  return services.map((service) => ({
    ...service,
    spec: withFileVersions(service.spec, getName, (kind, name) => {
      const found = stored[kind].find(({ Spec }) => Spec.Name === name) ?? stored[kind].find(({ ID }) => ID === name);
      if (found !== undefined) return { id: found.ID, name: found.Spec.Name };
      if (files.some((file) => file.isMissing && file.kind === kind && file.name === name)) return { id: "new", name };
      throw new CliError(`${kind} not found: ${name}`);
    }),
  }));
}
