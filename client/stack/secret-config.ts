import type { SecretOrConfig } from "../../model/api/responses.ts";
import type { SecretOrConfigSpec } from "../../model/service/secret.ts";
import { type Api, ApiError, ignoreNotFound } from "../api/api.ts";
import { encodeFilters } from "../api/filters.ts";
import type { ClientContext } from "../context.ts";

export type SecretConfigKind = "secret" | "config";

/**
 * The label on every version of a secret or config except the original. The label's value is the name of the original
 * version.
 */
export const versionLabel = "skein.version-of";

/** Stores the content as the next version, unless the newest version already has that content. Returns its name. */
export async function storeFile(
  context: ClientContext,
  kind: SecretConfigKind,
  spec: SecretOrConfigSpec,
): Promise<string> {
  const { api, terminal } = context;
  const newest = (await listVersions(api, kind, spec.Name)).at(-1);
  try {
    if (newest !== undefined && (await tryUpdateLabels(api, kind, newest, spec))) return newest.Spec.Name;
    const next = getNextVersionName(spec, newest);
    terminal.printLine(`Creating ${kind} ${next}`);
    await api.post(`/${kind}s/create`, { body: toVersionSpec(spec, next) });
    return next;
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    // A concurrent deploy may have stored a newer version.
    const current = (await listVersions(api, kind, spec.Name)).at(-1);
    if (current?.ID === newest?.ID && current?.Version.Index === newest?.Version.Index) throw error;
    return await storeFile(context, kind, spec);
  }
}

export function getNextVersionName(
  { Name }: Pick<SecretOrConfigSpec, "Name">,
  newest: SecretOrConfig | undefined,
): string {
  return newest === undefined ? Name : `${Name}.${getVersionNumber(newest) + 1}`;
}

/** Lists all versions, oldest first. */
export async function listVersions(api: Api, kind: SecretConfigKind, name: string): Promise<readonly SecretOrConfig[]> {
  const first = await findByName(api, kind, name);
  const filters = encodeFilters([], { label: [`${versionLabel}=${name}`] });
  const labeledVersions = await api.get<readonly SecretOrConfig[]>(`/${kind}s`, { filters });
  const laterVersions = labeledVersions.filter(({ Spec }) => Spec.Labels[versionLabel] === name);
  return [...(first === undefined ? [] : [first]), ...laterVersions].toSorted(
    (left, right) => getVersionNumber(left) - getVersionNumber(right),
  );
}

function getVersionNumber({ Spec }: SecretOrConfig): number {
  const first = Spec.Labels[versionLabel];
  return first === undefined ? 1 : Number(Spec.Name.slice(first.length + 1));
}

function toVersionSpec(spec: SecretOrConfigSpec, name: string): SecretOrConfigSpec {
  return name === spec.Name ? spec : { ...spec, Name: name, Labels: { ...spec.Labels, [versionLabel]: spec.Name } };
}

/**
 * Updates the labels of one version. Returns false if the stored content differs from the given content, because
 * content cannot be updated.
 */
async function tryUpdateLabels(
  api: Api,
  kind: SecretConfigKind,
  { ID, Version, Spec }: SecretOrConfig,
  spec: SecretOrConfigSpec,
): Promise<boolean> {
  try {
    const query = { version: String(Version.Index), compare: "true" };
    await api.post(`/${kind}s/${ID}/update`, { query, body: toVersionSpec(spec, Spec.Name) });
    return true;
  } catch (error) {
    if (error instanceof ApiError && error.reason.includes("only updates to Labels are allowed")) return false;
    throw error;
  }
}

function findByName(api: Api, kind: SecretConfigKind, name: string): Promise<SecretOrConfig | undefined> {
  return ignoreNotFound(api.get<SecretOrConfig>(`/${kind}s/${encodeURIComponent(name)}`));
}
