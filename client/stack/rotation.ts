import type { SecretOrConfig, Service } from "../../model/api/responses.ts";
import type { IngressResponse } from "../../model/http/ingress.ts";
import { type Api, ApiError } from "../api/api.ts";
import type { ServiceSpec } from "../api/service-spec.ts";
import { listLabelReferences, renameRouteReferences, toRouteKeys } from "../compose/convert/route-references.ts";
import type { ClientContext } from "../context.ts";
import { CliError } from "../error.ts";
import { sendSpec } from "../service/spec/send.ts";
import { getNextVersionName, listVersions, type SecretConfigKind, storeFile, versionLabel } from "./secret-config.ts";

/*
 * Rotates a secret or config: stores a new version in the same way as `stack deploy`, and then updates every service to
 * use that version. No progress is recorded. A rotation is simply incomplete as long as any service uses an older
 * version, so any client can resume it. The dashboard also runs this code.
 */

const stackLabel = "com.docker.stack.namespace";
/** Lets the leader refuse a deploy that undoes the rotation, even after the older version has been removed. */
const rotatedLabel = "skein.rotated";
const maxNameLength = 64;

export interface RotationPlan {
  readonly kind: SecretConfigKind;
  /** The name of the first version. */
  readonly baseName: string;
  /** All versions, oldest first. */
  readonly versions: readonly SecretOrConfig[];
  readonly newest: SecretOrConfig;
  readonly nextName: string;
  /** The services that use any version, sorted by name. */
  readonly users: readonly RotationUser[];
  /**
   * The ingress settings that refer to any version of this secret or config. Each setting is given as a flag of `skein
   * ingress update`. A rotation does not change these settings.
   */
  readonly ingressFlags: readonly string[];
}

export interface RotationUser {
  readonly service: Service;
  /**
   * The places where the service uses the secret or config. The list has each file path in the container, plus "HTTP
   * route" if one of the service's routes uses it.
   */
  readonly targets: readonly string[];
  readonly mountsFile: boolean;
  /** Whether the service uses a version other than the newest. */
  readonly isOutdated: boolean;
}

/**
 * Reads all versions of a secret or config, and the services that use them. `nameOrId` can refer to any of the
 * versions. The original name stays valid after a deploy or a user has removed the first version.
 */
export async function planRotation(api: Api, kind: SecretConfigKind, nameOrId: string): Promise<RotationPlan> {
  const selectedVersion =
    (await listVersions(api, kind, nameOrId)).at(-1) ??
    (await api.get<SecretOrConfig>(`/${kind}s/${encodeURIComponent(nameOrId)}`));
  const baseName = selectedVersion.Spec.Labels[versionLabel] ?? selectedVersion.Spec.Name;
  const [found, services, ingress] = await Promise.all([
    listVersions(api, kind, baseName),
    api.get<readonly Service[]>("/services"),
    kind === "secret" ? readIngress(api) : undefined,
  ]);
  // Find the versions by filtering the list. Inspecting the original version by name would be unsafe: if that version
  // has been removed, the API could match the name against the ID prefix of an unrelated object.
  const versions = found.filter(({ Spec }) => (Spec.Labels[versionLabel] ?? Spec.Name) === baseName);
  const newest = versions.at(-1) ?? selectedVersion;
  const names = new Set(versions.map(({ Spec }) => Spec.Name));
  const users = services.flatMap((service): RotationUser[] => {
    const uses = listUses(kind, service.Spec).filter(({ name }) => names.has(name));
    if (uses.length === 0) return [];
    const targets = [...new Set(uses.map(({ path = "HTTP route" }) => path))];
    const mountsFile = uses.some(({ path }) => path !== undefined);
    return [{ service, targets, mountsFile, isOutdated: uses.some(({ name }) => name !== newest.Spec.Name) }];
  });
  users.sort((left, right) => left.service.Spec.Name.localeCompare(right.service.Spec.Name));
  const settings = { "--acme-eab-secret": ingress?.AcmeEabSecret, "--dns-secret": ingress?.DnsSecret };
  const ingressFlags = Object.entries(settings).flatMap(([flag, name = ""]) => (names.has(name) ? [flag] : []));
  const nextName = getNextVersionName({ Name: baseName }, newest);
  return { kind, baseName, versions, newest, nextName, users, ingressFlags };
}

/** Lists the secrets or configs that a service spec uses. A secret or config that an HTTP route uses has no `path`. */
export function listUses(kind: SecretConfigKind, Spec: Service["Spec"]): readonly { name: string; path?: string }[] {
  const { Secrets = [], Configs = [] } = Spec.TaskTemplate.ContainerSpec;
  const resolve = (directory: string, target = ""): string => (target.startsWith("/") ? target : directory + target);
  const files =
    kind === "secret"
      ? Secrets.map(({ SecretName, File }) => ({ name: SecretName, path: resolve("/run/secrets/", File?.Name) }))
      : Configs.map(({ ConfigName, File }) => ({ name: ConfigName, path: resolve("/", File?.Name) }));
  return [...files, ...listLabelReferences(Spec.Labels).filter((reference) => reference.kind === kind)];
}

/**
 * Returns the manual steps that the user must take after rotating to the version `newName`. Without these steps, the
 * rotation would be incomplete or in conflict with a compose file.
 */
export function listRotationWarnings(plan: RotationPlan, newName: string): readonly string[] {
  const { kind, newest, users, ingressFlags } = plan;
  const owner = newest.Spec.Labels[stackLabel];
  const effect = kind === "secret" ? "is refused" : "undoes this rotation";
  const stacks = new Set(users.flatMap(({ service }) => service.Spec.Labels[stackLabel] ?? []));
  return [
    ...(owner === undefined
      ? []
      : [
          `The next deploy of stack ${owner} ${effect}, unless you also update the source of this ${kind} in the compose file.`,
        ]),
    ...[...stacks]
      .filter((stack) => stack !== owner)
      .map(
        (stack) =>
          `The next deploy of stack ${stack} ${effect}, unless you set "name: ${newName}" for this external ${kind} in the compose file.`,
      ),
    ...ingressFlags.map(
      (flag) => `The ingress settings are not updated. To update them, run: skein ingress update ${flag} ${newName}`,
    ),
  ];
}

/** Stores the base64 content as a new version, unless the newest version has that content. Returns the version's name. */
export async function storeVersion(context: ClientContext, plan: RotationPlan, content: string): Promise<string> {
  const { kind, baseName, newest, nextName } = plan;
  // Reject empty content. The managers would interpret it as "keep the existing content", so the rotation would
  // silently do nothing.
  if (content === "") throw new CliError(`the new content of ${kind} ${baseName} is empty`);
  if (nextName.length > maxNameLength)
    throw new CliError(
      `the name of the next version, ${nextName}, exceeds ${maxNameLength} characters: create a ${kind} with a shorter name and update the services`,
    );
  const { [versionLabel]: _, ...labels } = newest.Spec.Labels;
  const Labels = stackLabel in labels ? { ...labels, [rotatedLabel]: "true" } : labels;
  return await storeFile(context, kind, { ...newest.Spec, Name: baseName, Labels, Data: content });
}

export interface ServiceUpdateResult {
  /** The service as it was before the update. */
  readonly service: Service;
  readonly warnings: readonly string[];
  readonly error?: string;
}

/** Updates every outdated service to the newest version. A rejected update does not stop the remaining updates. */
export async function switchServices(api: Api, plan: RotationPlan): Promise<readonly ServiceUpdateResult[]> {
  const results: ServiceUpdateResult[] = [];
  for (const { service } of plan.users.filter(({ isOutdated }) => isOutdated)) {
    try {
      const spec = withNewestVersion(service.Spec, plan);
      const { before, warnings } = await sendSpec(api, service, spec, { query: { registryAuthFrom: "spec" } });
      results.push({ service: before, warnings });
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      results.push({ service, warnings: [], error: error instanceof ApiError ? error.reason : error.message });
    }
  }
  return results;
}

/** Keeps each file's target, owner and mode, so that only the content changes in the container. */
function withNewestVersion(spec: Service["Spec"], { kind, versions, newest }: RotationPlan): ServiceSpec {
  const { ID, Spec } = newest;
  const isVersionName = (name: string): boolean => versions.some((version) => version.Spec.Name === name);
  const container = spec.TaskTemplate.ContainerSpec;
  const Secrets = container.Secrets?.map((file) =>
    kind === "secret" && isVersionName(file.SecretName) ? { ...file, SecretID: ID, SecretName: Spec.Name } : file,
  );
  const Configs = container.Configs?.map((file) =>
    kind === "config" && isVersionName(file.ConfigName) ? { ...file, ConfigID: ID, ConfigName: Spec.Name } : file,
  );
  const routeKeys = renameRouteReferences(toRouteKeys(spec.Labels), (reference) =>
    reference.kind === kind && isVersionName(reference.name) ? Spec.Name : reference.name,
  );
  const routeLabels = Object.entries(routeKeys).map(([key, value]) => [`skein.${key}`, value] as const);
  const ContainerSpec = { ...container, ...(Secrets && { Secrets }), ...(Configs && { Configs }) };
  const Labels = { ...spec.Labels, ...Object.fromEntries(routeLabels) };
  return { ...spec, Labels, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec } };
}

/** Only admins can read the ingress settings. A denied request would appear in the audit log, so the role is checked first. */
async function readIngress(api: Api): Promise<IngressResponse | undefined> {
  const { Role } = await api.get("/skein/v1/access/whoami");
  return Role === "admin" ? api.get("/skein/v1/ingress") : undefined;
}
