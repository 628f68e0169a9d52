import type { Network, SecretOrConfig } from "../../model/api/responses.ts";
import { type Api, ApiFailure } from "../api/client.ts";
import { filtersOf } from "../api/filters.ts";
import type { ConfigReference, NetworkAttachment, SecretReference } from "../api/service-spec.ts";
import { CliFailure } from "../failure.ts";
import type { WantedConfig, WantedFile } from "./attachment.ts";
import { type Removals, singles, unmatched } from "./removal.ts";

/** Resolves the name or ID of a swarm-scoped network to its ID. */
async function networkId(api: Api, name: string): Promise<string> {
  return (await api.get<Network>(`/networks/${encodeURIComponent(name)}`, { scope: "swarm" })).Id;
}

/** Resolves the attachments' network names to IDs. */
export async function networkIds(
  api: Api,
  wanted: readonly NetworkAttachment[],
): Promise<readonly NetworkAttachment[]> {
  const found: NetworkAttachment[] = [];
  for (const attachment of wanted) found.push({ ...attachment, Target: await networkId(api, attachment.Target) });
  return found;
}

/**
 * Resolves the --network-rm values to IDs. As in the docker CLI, a nonexistent network is an error, but a network that
 * the service is not attached to is not.
 */
export async function networksGone(
  api: Api,
  attached: readonly string[],
  { values, warn }: Removals,
): Promise<readonly string[]> {
  const meant = async (value: string): Promise<readonly string[]> => {
    const id = (await networkIfAny(api, value))?.Id;
    const parts = singles(value);
    if (id === undefined && parts.length > 1) return (await Promise.all(parts.map(meant))).flat();
    if (id !== undefined && attached.includes(id)) return [id];
    const names = attached.map(async (target) => (await networkIfAny(api, target))?.Name ?? target);
    const text = unmatched("network-rm", value, await Promise.all(names));
    if (id === undefined) throw new CliFailure(text);
    warn(text);
    return [];
  };
  return (await Promise.all(values["network-rm"].map(meant))).flat();
}

async function networkIfAny(api: Api, name: string): Promise<Network | undefined> {
  try {
    return await api.get<Network>(`/networks/${encodeURIComponent(name)}`, { scope: "swarm" });
  } catch (error) {
    if (error instanceof ApiFailure && error.status === 404) return undefined;
    throw error;
  }
}

type FileReference = Partial<SecretReference> & Partial<ConfigReference>;

/** Resolves secret or config names to references with IDs. The error lists all missing objects. */
export async function fileReferences(
  api: Api,
  kind: "secret",
  wanted: readonly WantedFile[],
): Promise<readonly SecretReference[]>;
export async function fileReferences(
  api: Api,
  kind: "config",
  wanted: readonly WantedConfig[],
): Promise<readonly ConfigReference[]>;
export async function fileReferences(
  api: Api,
  kind: "secret" | "config",
  wanted: readonly WantedConfig[],
): Promise<readonly FileReference[]> {
  if (wanted.length === 0) return [];
  const targets = wanted.flatMap(({ reference }) => (reference.File === undefined ? [] : [reference.File.Name]));
  const twice = targets.find((target, index) => targets.indexOf(target) !== index);
  if (twice !== undefined) throw new CliFailure(`duplicate ${kind} target for ${twice} not allowed`);
  const named = await storedBy(api, kind, { name: wanted.map(({ source }) => source) });
  const objects = new Map(named.map((object) => [object.Spec.Name, object]));
  const others = wanted.map(({ source }) => source).filter((source) => !objects.has(source));
  if (others.length > 0) for (const object of await storedBy(api, kind, { id: others })) objects.set(object.ID, object);
  const missing = others.filter((source) => !objects.has(source));
  if (missing.length > 0) throw new CliFailure(`${kind} not found: ${[...new Set(missing)].join(", ")}`);
  return wanted.flatMap(({ source, reference }) => {
    const object = objects.get(source);
    return object === undefined ? [] : [referenceTo(kind, object, { source, reference })];
  });
}

function storedBy(api: Api, kind: "secret" | "config", wanted: Readonly<Record<string, readonly string[]>>) {
  return api.get<readonly SecretOrConfig[]>(`/${kind}s`, { filters: filtersOf([], wanted) });
}

/** The default target is the object's name, even if the user specified its ID. */
function referenceTo(
  kind: "secret" | "config",
  { ID, Spec: { Name } }: SecretOrConfig,
  { source, reference }: WantedConfig,
): FileReference {
  const { File } = reference;
  const file = File?.Name === source ? { ...reference, File: { ...File, Name } } : reference;
  return kind === "secret" ? { ...file, SecretID: ID, SecretName: Name } : { ...file, ConfigID: ID, ConfigName: Name };
}
