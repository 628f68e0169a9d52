import type { Labels } from "../../../model/cluster/meta.ts";
import { listOf, memberOf, objectOf, textOf } from "../json.ts";
import { namesIn, type VisibleObjects } from "./visible-objects.ts";

/** A parsed engine response. */
type Document = Readonly<Record<string, unknown>>;
/** Fetches another, unfiltered document from the engine. */
type Ask = (path: string) => Promise<unknown>;
/** Returns the part of a document that the caller may see, or undefined if the whole object is hidden. */
export type Show = (document: unknown, objects: VisibleObjects, ask: Ask) => unknown;

export const showContainers: Show = (list, objects) =>
  listOf(list)
    .filter((container) => objects.hasContainer(labelsOf(container)))
    .map((container) => withoutHiddenNetworks(container, objects));

export const showContainer: Show = (container, objects) =>
  objects.hasContainer(labelsOf(memberOf(container, "Config"))) ? withoutHiddenNetworks(container, objects) : undefined;

/** An admin may have connected a service to a network of another stack. */
function withoutHiddenNetworks(container: unknown, objects: VisibleObjects): unknown {
  const settings = objectOf(memberOf(container, "NetworkSettings"));
  const networks = Object.entries(objectOf(settings["Networks"]));
  const visible = networks.filter(([name]) => objects.hasNetworkNamed(name));
  if (visible.length === networks.length) return container;
  const host = objectOf(memberOf(container, "HostConfig"));
  const mode = objects.hasNetworkNamed(textOf(host["NetworkMode"])) ? host["NetworkMode"] : "default";
  return {
    ...objectOf(container),
    HostConfig: { ...host, NetworkMode: mode },
    NetworkSettings: { ...settings, Networks: Object.fromEntries(visible) },
  };
}

export const showNetworks: Show = async (list, objects, ask) => {
  const shown = await Promise.all(listOf(list).map((network) => showNetwork(network, objects, ask)));
  return shown.filter((network) => network !== undefined);
};

export const showNetwork: Show = async (network, objects, ask) => {
  if (!objects.hasNetwork(network)) return undefined;
  const members = Object.entries(objectOf(memberOf(network, "Containers")));
  if (members.length === 0) return network;
  const visible = new Set(listOf(await showContainers(await ask(allContainers), objects, ask)).map(idOf));
  return { ...objectOf(network), Containers: Object.fromEntries(members.filter(([id]) => visible.has(id))) };
};

const allContainers = "/containers/json?all=1";

export const showImages: Show = (list, objects) => {
  const own = objects.imageNames();
  return listOf(list).flatMap((image) => withNames(image, own) ?? []);
};

export const showImage: Show = (image, objects) => withNames(image, objects.imageNames());

/** Keeps only the image names that the caller's services use, because other stacks may have added their own tags. */
function withNames(image: unknown, own: ReadonlySet<string>): unknown {
  if (!namesIn(image).some((name) => own.has(name))) return undefined;
  const visible = (key: string): readonly unknown[] =>
    listOf(memberOf(image, key)).filter((name) => own.has(textOf(name)));
  // `Identity` lists every repository that the image was pulled from.
  const { Identity: _, Manifests, ...rest } = objectOf(image);
  const manifests = Array.isArray(Manifests) && { Manifests: Manifests.map(withoutIdentity) };
  return { ...rest, ...manifests, RepoTags: visible("RepoTags"), RepoDigests: visible("RepoDigests") };
}

function withoutIdentity(manifest: unknown): unknown {
  const { Identity, ...ImageData } = objectOf(memberOf(manifest, "ImageData"));
  return Identity === undefined ? manifest : { ...objectOf(manifest), ImageData };
}

/** Filters the tags in an image's history, because some layers may be other stacks' images. */
export const showHistory: Show = (layers, objects) => {
  const own = objects.imageNames();
  return listOf(layers).map((layer) => {
    const tags = listOf(memberOf(layer, "Tags")).filter((name) => own.has(textOf(name)));
    return { ...objectOf(layer), Tags: tags.length === 0 ? null : tags };
  });
};

export const showVolumes: Show = (answer, objects) => ({
  ...objectOf(answer),
  Volumes: listOf(memberOf(answer, "Volumes")).filter((volume) => objects.hasVolume(volume)),
});

export const showVolume: Show = (volume, objects) => (objects.hasVolume(volume) ? volume : undefined);

export const showUsage: Show = (usage, objects, ask) => {
  // The summaries of API 1.52 are dropped, because they cover every stack's objects.
  const { Images, Containers, Volumes, BuildCache, LayersSize, BuilderSize } = objectOf(usage);
  return {
    LayersSize,
    BuilderSize,
    // The engine omits types that the client did not request.
    ...(Images !== undefined && { Images: showImages(Images, objects, ask) }),
    ...(Containers !== undefined && { Containers: showContainers(Containers, objects, ask) }),
    ...(Volumes !== undefined && { Volumes: listOf(Volumes).filter((volume) => objects.hasVolume(volume)) }),
    ...(BuildCache !== undefined && { BuildCache: [] }),
  };
};

/** Rewrites the engine info so that it counts only the caller's containers and images. */
export const showInfo: Show = async (info, objects, ask) => {
  const [containers, images] = await Promise.all([ask(allContainers), ask("/images/json")]);
  const states = listOf(await showContainers(containers, objects, ask)).map((one) => memberOf(one, "State"));
  const count = (state: string): number => states.filter((one) => one === state).length;
  const [running, paused] = [count("running"), count("paused")];
  return {
    ...objectOf(info),
    Containers: states.length,
    ContainersRunning: running,
    ContainersPaused: paused,
    ContainersStopped: states.length - running - paused,
    Images: listOf(showImages(images, objects, ask)).length,
  };
};

/** Whether the caller may see an event of the engine. */
export function hasEvent(event: unknown, objects: VisibleObjects): boolean {
  const actor = memberOf(event, "Actor");
  const attributes = labelsOf({ Labels: memberOf(actor, "Attributes") });
  switch (memberOf(event, "Type")) {
    case "container":
      return objects.hasContainer(attributes);
    case "image": {
      const own = objects.imageNames();
      return [textOf(memberOf(actor, "ID")), attributes["name"] ?? ""].some((name) => own.has(name));
    }
    case "volume":
      return objects.hasVolumeNamed(textOf(memberOf(actor, "ID")));
    case "daemon":
    case "plugin":
      return true;
    default:
      // Network events are hidden, because they can name other stacks' containers.
      return false;
  }
}

function labelsOf(value: unknown): Labels {
  return objectOf(memberOf(value, "Labels")) as Labels; // The cast follows Docker's API schema.
}

function idOf(container: unknown): string {
  return textOf(memberOf(container, "Id"));
}

/** A `parseExact` reviver that redacts potentially sensitive values from an engine response. */
export function withoutValues(key: string, value: unknown): unknown {
  if (key === "Env" && Array.isArray(value)) return value.map(nameAlone);
  // A step's description is its command line.
  if (key === "BuildCache") return listOf(value).map((step) => ({ ...objectOf(step), Description: "" }));
  if (typeof value !== "object" || value === null) return value;
  // These options can hold network file system passwords and log server tokens.
  if (key === "DriverConfig") return { ...value, Options: emptied(memberOf(value, "Options")) };
  if (key === "LogConfig") return withoutLogOptions(key, value);
  return "Mountpoint" in value && "Options" in value ? { ...value, Options: emptied(value.Options) } : value;
}

/** A reviver that redacts only log options, which include the swarm's and the engine's defaults. */
export function withoutLogOptions(key: string, value: unknown): unknown {
  if (key !== "LogConfig" || typeof value !== "object" || value === null) return value;
  return { ...value, Config: emptied(memberOf(value, "Config")) };
}

/** Turns "TOKEN=abc" into "TOKEN=". Plugins describe an environment variable with an object instead of a string. */
function nameAlone(variable: unknown): unknown {
  return typeof variable === "string" ? variable.replace(/=.*$/s, "=") : { ...objectOf(variable), Value: "" };
}

function emptied(options: unknown): Document | null {
  const names = Object.keys(objectOf(options));
  return names.length === 0 ? null : Object.fromEntries(names.map((name) => [name, ""]));
}
