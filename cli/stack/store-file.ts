import { isDeepStrictEqual } from "node:util";
import type { SecretOrConfig } from "../../model/api/responses.ts";
import type { SecretOrConfigSpec } from "../../model/service/secret.ts";
import { type Api, ApiFailure } from "../api/client.ts";
import { filtersOf } from "../api/filters.ts";
import type { Context } from "../command.ts";
import type { WantedFile } from "../service/attachment.ts";
import { quoted } from "../text/visible.ts";
import { removeIfThere } from "./remove.ts";

type Kind = "secret" | "config";

/** The label of all later versions of a secret or config. Its value is the first version's name. */
export const versionLabel = "skein.version-of";

/** The secrets or configs of a stack as they are stored now. */
export interface Stock {
  readonly kind: Kind;
  /** From the name in the file to the name of the newest version. */
  readonly renamed: ReadonlyMap<string, string>;
  /** All versions but the newest two: a rollback needs the second newest. */
  readonly outdated: readonly SecretOrConfig[];
}

/**
 * Stores the secrets or configs. Their content can never change, so a changed file becomes another version, with a
 * number after its name. The services that use it are updated when they are deployed with the new name.
 */
export async function storeFiles(context: Context, kind: Kind, specs: readonly SecretOrConfigSpec[]): Promise<Stock> {
  const renamed = new Map<string, string>();
  const outdated: SecretOrConfig[] = [];
  for (const spec of specs) {
    const { name, older } = await storeFile(context, kind, spec);
    renamed.set(spec.Name, name);
    outdated.push(...older);
  }
  return { kind, renamed, outdated };
}

interface StoredFile {
  readonly name: string;
  /** Versions older than the one before the newest. */
  readonly older: readonly SecretOrConfig[];
}

async function storeFile(context: Context, kind: Kind, spec: SecretOrConfigSpec): Promise<StoredFile> {
  const { api, terminal } = context;
  const versions = await versionsOf(api, kind, spec.Name);
  const newest = versions.at(-1);
  try {
    if (newest !== undefined && (await takesLabels(api, kind, newest, spec))) {
      return { name: newest.Spec.Name, older: versions.slice(0, -2) };
    }
    const next = nextName(spec, newest);
    terminal.printLine(`Creating ${kind} ${next}`);
    await api.post(`/${kind}s/create`, { body: versionOf(spec, next) });
    return { name: next, older: versions.slice(0, -1) };
  } catch (error) {
    if (!(error instanceof ApiFailure)) throw error;
    // Another deploy of the stack may have stored a version of its own meanwhile, which is the newest then.
    const now = (await versionsOf(api, kind, spec.Name)).at(-1);
    if (now?.ID === newest?.ID && now?.Version.Index === newest?.Version.Index) throw error;
    return await storeFile(context, kind, spec);
  }
}

function nextName({ Name }: SecretOrConfigSpec, newest: SecretOrConfig | undefined): string {
  return newest === undefined ? Name : `${Name}.${numberOf(newest) + 1}`;
}

export interface FilePreview extends StoredFile {
  readonly effect: "create" | "change" | "keep";
  /** Absent if it is still to be created. */
  readonly id?: string;
}

/**
 * What `storeFile` would do. Managers never show a secret's content, so they are asked to store it with the labels that it
 * has: that changes nothing, and they refuse it if the content differs.
 */
export async function previewFile(api: Api, kind: Kind, spec: SecretOrConfigSpec): Promise<FilePreview> {
  const versions = await versionsOf(api, kind, spec.Name);
  const newest = versions.at(-1);
  if (newest === undefined || !(await takesLabels(api, kind, newest, { ...spec, Labels: newest.Spec.Labels }))) {
    return { effect: "create", name: nextName(spec, newest), older: versions.slice(0, -1) };
  }
  const { Name: name, Labels } = newest.Spec;
  const effect = isDeepStrictEqual(versionOf(spec, name).Labels, Labels) ? "keep" : "change";
  return { effect, name, id: newest.ID, older: versions.slice(0, -2) };
}

/** The files that a service asks for, under the names of their newest versions. */
export function newestOf(wanted: readonly WantedFile[], { renamed }: Stock): readonly WantedFile[] {
  return wanted.map((file) => ({ ...file, source: renamed.get(file.source) ?? file.source }));
}

/** Removes outdated versions, once all services use the newest. Versions that another stack still uses are kept. */
export async function removeOutdated({ api, terminal }: Context, { kind, outdated }: Stock): Promise<void> {
  for (const { ID, Spec } of outdated) {
    try {
      await removeIfThere(api, `/${kind}s/${ID}`);
      terminal.printLine(`Removing ${kind} ${Spec.Name}, which has newer versions`);
    } catch (error) {
      if (!(error instanceof ApiFailure)) throw error;
      // The services are deployed all the same; the next deploy tries again.
      if (!error.reason.includes("is in use"))
        terminal.warn(`warning: could not remove ${kind} ${Spec.Name}: ${quoted(error.reason)}\n`);
    }
  }
}

/** Oldest first. */
async function versionsOf(api: Api, kind: Kind, name: string): Promise<readonly SecretOrConfig[]> {
  const first = await existing(api, kind, name);
  const filters = filtersOf([], { label: [`${versionLabel}=${name}`] });
  const later = await api.get<readonly SecretOrConfig[]>(`/${kind}s`, { filters });
  const own = later.filter(({ Spec }) => Spec.Labels[versionLabel] === name);
  return [...(first === undefined ? [] : [first]), ...own].toSorted((left, right) => numberOf(left) - numberOf(right));
}

function numberOf({ Spec }: SecretOrConfig): number {
  const first = Spec.Labels[versionLabel];
  return first === undefined ? 1 : Number(Spec.Name.slice(first.length + 1));
}

function versionOf(spec: SecretOrConfigSpec, name: string): SecretOrConfigSpec {
  return name === spec.Name ? spec : { ...spec, Name: name, Labels: { ...spec.Labels, [versionLabel]: spec.Name } };
}

/** Changes a version's labels. False if the content differs: that cannot be changed. */
async function takesLabels(
  api: Api,
  kind: Kind,
  { ID, Version, Spec }: SecretOrConfig,
  spec: SecretOrConfigSpec,
): Promise<boolean> {
  try {
    const query = { version: String(Version.Index) };
    await api.post(`/${kind}s/${ID}/update`, { query, body: versionOf(spec, Spec.Name) });
    return true;
  } catch (error) {
    if (error instanceof ApiFailure && error.reason.includes("only updates to Labels are allowed")) return false;
    throw error;
  }
}

async function existing(api: Api, kind: Kind, name: string): Promise<SecretOrConfig | undefined> {
  try {
    return await api.get<SecretOrConfig>(`/${kind}s/${encodeURIComponent(name)}`);
  } catch (error) {
    if (error instanceof ApiFailure && error.status === 404) return undefined;
    throw error;
  }
}
