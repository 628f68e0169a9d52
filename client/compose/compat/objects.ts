import type { SecretOrConfig, Service } from "../../../model/api/responses.ts";
import type { SecretOrConfigSpec } from "../../../model/service/secret.ts";
import { type Api, ApiError } from "../../api/api.ts";
import type { ClientContext } from "../../context.ts";
import { resolveFileReferences } from "../../service/spec/file-references.ts";
import { fetchStackNetworks } from "../../stack/networks.ts";
import { removeIfExists } from "../../stack/remove.ts";
import type { Deployment } from "../../stack/request.ts";
import { listVersions, previewFile, type SecretConfigKind, storeFile } from "../../stack/secret-config.ts";
import { listStackServices } from "../../stack/services.ts";
import { enforceStrict } from "../../stack/warnings.ts";
import { escapeLine, indentContinuationLines } from "../../text/escape.ts";
import type { getRequestedFiles, toServiceSpec } from "../convert/service-spec.ts";
import { namespaceLabel } from "../convert/stack-plan.ts";

/* The networks, secrets and configs of a deploy that the client runs. */

export interface StackFile {
  readonly kind: SecretConfigKind;
  /** The name according to the compose file. */
  readonly source: string;
  /** The object to store. Absent if the stack reuses another stack's object. */
  readonly spec?: SecretOrConfigSpec;
  /** The name of the version that has the file's content. */
  readonly name: string;
  /** Set in a dry run if that version does not exist. */
  readonly isMissing?: boolean;
  readonly older: readonly SecretOrConfig[];
}

/** Keeps the deploy from changing a secret or config that has a fixed name and belongs to another stack. */
export async function planFiles(
  { api, terminal }: ClientContext,
  { stack, plan, options }: Deployment,
): Promise<readonly StackFile[]> {
  const files: StackFile[] = [];
  let warningCount = 0;
  for (const kind of ["secret", "config"] as const) {
    for (const spec of plan[`${kind}s`]) {
      const file = { kind, source: spec.Name, name: spec.Name, older: [] };
      const owner = (await listVersions(api, kind, spec.Name)).at(-1)?.Spec.Labels[namespaceLabel] ?? stack;
      if (owner === stack) {
        files.push({ ...file, spec });
        continue;
      }
      const { effect, name } = await previewFile(api, kind, spec);
      const Name = `${stack}_${spec.Name}`;
      files.push(effect === "create" ? { ...file, spec: { ...spec, Name } } : { ...file, name });
      const result = effect === "create" ? `this stack's content is stored as ${Name}` : "both stacks now use it";
      terminal.warn(
        `warning: ${kind} ${spec.Name} belongs to stack ${escapeLine(owner)}, and ${result}: remove its "name", or set "external: true"\n`,
      );
      warningCount += 1;
    }
  }
  enforceStrict(options, warningCount);
  return files;
}

export async function createObjects(
  context: ClientContext,
  { stack, plan }: Deployment,
  files: readonly StackFile[],
): Promise<readonly StackFile[]> {
  const { api, terminal } = context;
  const networks = await fetchStackNetworks(api, stack);
  for (const network of plan.networks.filter(({ Name }) => !networks.has(Name))) {
    terminal.printLine(`Creating network ${network.Name}`);
    try {
      await api.post("/networks/create", { body: network });
    } catch (error) {
      // A concurrent deploy created the network first. Reuse it unchanged, like any existing network.
      const isNameTaken = error instanceof ApiError && error.status === 409;
      if (!isNameTaken || !(await fetchStackNetworks(api, stack)).has(network.Name)) throw error;
    }
  }
  const stored: StackFile[] = [];
  for (const file of files)
    stored.push({ ...file, ...(file.spec && (await storeFile(context, file.kind, file.spec))) });
  return stored;
}

export async function resolveReferences(
  api: Api,
  requested: ReturnType<typeof getRequestedFiles>,
  files: readonly StackFile[],
): Promise<Parameters<typeof toServiceSpec>[3]> {
  const find = (kind: SecretConfigKind, name: string): StackFile | undefined =>
    files.find((file) => file.kind === kind && file.source === name);
  const listUses = (kind: SecretConfigKind, isMissing: boolean): (typeof requested)["secrets"] =>
    requested[`${kind}s`]
      .filter(({ source }) => (find(kind, source)?.isMissing ?? false) === isMissing)
      .map((use) => ({ ...use, source: find(kind, use.source)?.name ?? use.source }));
  return {
    getNewestName: ({ kind, name }) => find(kind, name)?.name,
    secrets: [
      ...(await resolveFileReferences(api, "secret", listUses("secret", false))),
      ...listUses("secret", true).map(({ reference, source }) => ({
        ...reference,
        SecretID: "new",
        SecretName: source,
      })),
    ],
    configs: [
      ...(await resolveFileReferences(api, "config", listUses("config", false))),
      ...listUses("config", true).map(({ reference, source }) => ({
        ...reference,
        ConfigID: "new",
        ConfigName: source,
      })),
    ],
  };
}

/** Returns the older versions that the stack owns and no rollback target mounts. */
export function listOutdatedVersions(
  stack: string,
  { older }: StackFile,
  rollbackSpecs: readonly (Service["Spec"] | undefined)[],
): readonly SecretOrConfig[] {
  const mountedIds: readonly string[] = rollbackSpecs.flatMap((spec) => {
    const { Secrets = [], Configs = [] } = spec?.TaskTemplate.ContainerSpec ?? {};
    return [...Secrets.map(({ SecretID }) => SecretID), ...Configs.map(({ ConfigID }) => ConfigID)];
  });
  return older.filter(({ ID, Spec }) => !mountedIds.includes(ID) && Spec.Labels[namespaceLabel] === stack);
}

export async function removeOutdatedVersions(
  { api, terminal }: ClientContext,
  stack: string,
  files: readonly StackFile[],
): Promise<void> {
  if (files.every(({ older }) => older.length === 0)) return;
  const rollbackSpecs = (await listStackServices(api, stack)).map(({ PreviousSpec }) => PreviousSpec);
  for (const file of files) {
    for (const { ID, Spec } of listOutdatedVersions(stack, file, rollbackSpecs)) {
      try {
        await removeIfExists(api, `/${file.kind}s/${ID}`);
        terminal.printLine(`Removing outdated ${file.kind} ${Spec.Name}`);
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        // A failed removal does not fail the deploy. The next deploy retries the removal.
        if (!error.reason.includes("is in use"))
          terminal.warn(
            `warning: failed to remove ${file.kind} ${Spec.Name}: ${indentContinuationLines(error.reason)}\n`,
          );
      }
    }
  }
}
