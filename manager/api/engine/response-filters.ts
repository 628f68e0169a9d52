import { asArray, asObject, asString, getField } from "../../../base/json.ts";
import type { Labels } from "../../../model/cluster/meta.ts";
import { mask, redactEngineError } from "../../../model/task/redact-output.ts";
import { redactCommand, redactHealthTest } from "../../authz/rbac/redact-values.ts";
import { getImageNames, type VisibleObjects } from "./visible-objects.ts";

/** A parsed engine response. */
type Document = Readonly<Record<string, unknown>>;
/** Fetches another, unfiltered document from the engine. */
type FetchDocument = (path: string) => Promise<unknown>;
/** Returns the part of a document that the caller may see, or undefined if the whole object is hidden. */
export type ResponseFilter = (document: unknown, objects: VisibleObjects, fetchDocument: FetchDocument) => unknown;

export const filterContainers: ResponseFilter = (list, objects) =>
  asArray(list)
    .filter((container) => objects.hasContainer(getLabels(container)))
    .map((container) => withoutHiddenNetworks(container, objects));

export const filterContainer: ResponseFilter = (container, objects) =>
  objects.hasContainer(getLabels(getField(container, "Config")))
    ? withoutHiddenNetworks(container, objects)
    : undefined;

/**
 * Removes the networks that the caller may not see. An admin may have connected a service to a network of another
 * stack.
 */
function withoutHiddenNetworks(container: unknown, objects: VisibleObjects): unknown {
  const settings = asObject(getField(container, "NetworkSettings"));
  const networks = Object.entries(asObject(settings["Networks"]));
  const visibleNetworks = networks.filter(([name]) => objects.hasNetworkNamed(name));
  if (visibleNetworks.length === networks.length) return container;
  const host = asObject(getField(container, "HostConfig"));
  const mode = objects.hasNetworkNamed(asString(host["NetworkMode"])) ? host["NetworkMode"] : "default";
  return {
    ...asObject(container),
    HostConfig: { ...host, NetworkMode: mode },
    NetworkSettings: { ...settings, Networks: Object.fromEntries(visibleNetworks) },
  };
}

export const filterNetworks: ResponseFilter = async (list, objects, fetchDocument) => {
  const filteredNetworks = await Promise.all(
    asArray(list).map((network) => filterNetwork(network, objects, fetchDocument)),
  );
  return filteredNetworks.filter((network) => network !== undefined);
};

export const filterNetwork: ResponseFilter = async (network, objects, fetchDocument) => {
  if (!objects.hasNetwork(network)) return undefined;
  const attachedContainers = Object.entries(asObject(getField(network, "Containers")));
  if (attachedContainers.length === 0) return network;
  const visibleContainerIds = new Set(
    asArray(await filterContainers(await fetchDocument(allContainersPath), objects, fetchDocument)).map(getId),
  );
  return {
    ...asObject(network),
    Containers: Object.fromEntries(attachedContainers.filter(([id]) => visibleContainerIds.has(id))),
  };
};

const allContainersPath = "/containers/json?all=1";

export const filterImages: ResponseFilter = (list, objects) => {
  const visibleNames = objects.getVisibleImageNames();
  return asArray(list).flatMap((image) => withVisibleNames(image, visibleNames) ?? []);
};

export const filterImage: ResponseFilter = (image, objects) => withVisibleNames(image, objects.getVisibleImageNames());

/**
 * Keeps only the image names that the caller's services use. Other stacks may have added their own tags to the same
 * image.
 */
function withVisibleNames(image: unknown, visibleNames: ReadonlySet<string>): unknown {
  if (!getImageNames(image).some((name) => visibleNames.has(name))) return undefined;
  const getVisibleNames = (key: string): readonly unknown[] =>
    asArray(getField(image, key)).filter((name) => visibleNames.has(asString(name)));
  // Drop `Identity`, because it lists every repository that the image was pulled from.
  const { Identity: _, Manifests, ...rest } = asObject(image);
  const manifests = Array.isArray(Manifests) && { Manifests: Manifests.map(withoutIdentity) };
  return { ...rest, ...manifests, RepoTags: getVisibleNames("RepoTags"), RepoDigests: getVisibleNames("RepoDigests") };
}

function withoutIdentity(manifest: unknown): unknown {
  const { Identity, ...ImageData } = asObject(getField(manifest, "ImageData"));
  return Identity === undefined ? manifest : { ...asObject(manifest), ImageData };
}

/** Filters the tags in an image's history, because a tag on a layer may name an image of another stack. */
export const filterHistory: ResponseFilter = (layers, objects) => {
  const visibleNames = objects.getVisibleImageNames();
  return asArray(layers).map((layer) => {
    const tags = asArray(getField(layer, "Tags")).filter((name) => visibleNames.has(asString(name)));
    return { ...asObject(layer), Tags: tags.length === 0 ? null : tags };
  });
};

export const filterVolumes: ResponseFilter = (response, objects) => ({
  ...asObject(response),
  Volumes: asArray(getField(response, "Volumes")).filter((volume) => objects.hasVolume(volume)),
});

export const filterVolume: ResponseFilter = (volume, objects) => (objects.hasVolume(volume) ? volume : undefined);

export const filterDiskUsage: ResponseFilter = (usage, objects, fetchDocument) => {
  // Drop the summary fields that API 1.52 added, because their totals include the objects of all stacks.
  const { Images, Containers, Volumes, BuildCache, LayersSize, BuilderSize } = asObject(usage);
  return {
    LayersSize,
    BuilderSize,
    // The engine omits types that the client did not request.
    ...(Images !== undefined && { Images: filterImages(Images, objects, fetchDocument) }),
    ...(Containers !== undefined && { Containers: filterContainers(Containers, objects, fetchDocument) }),
    ...(Volumes !== undefined && { Volumes: asArray(Volumes).filter((volume) => objects.hasVolume(volume)) }),
    ...(BuildCache !== undefined && { BuildCache: [] }),
  };
};

/** Rewrites the engine info so that it counts only the caller's containers and images. */
export const filterInfo: ResponseFilter = async (info, objects, fetchDocument) => {
  const [containers, images] = await Promise.all([fetchDocument(allContainersPath), fetchDocument("/images/json")]);
  const states = asArray(await filterContainers(containers, objects, fetchDocument)).map((object) =>
    getField(object, "State"),
  );
  const count = (state: string): number => states.filter((candidate) => candidate === state).length;
  const [running, paused] = [count("running"), count("paused")];
  return {
    ...asObject(info),
    Containers: states.length,
    ContainersRunning: running,
    ContainersPaused: paused,
    ContainersStopped: states.length - running - paused,
    Images: asArray(filterImages(images, objects, fetchDocument)).length,
  };
};

/** Whether the caller may see an event of the engine. */
export function isEventVisible(event: unknown, objects: VisibleObjects): boolean {
  const actor = getField(event, "Actor");
  const attributes = getLabels({ Labels: getField(actor, "Attributes") });
  switch (getField(event, "Type")) {
    case "container":
      return objects.hasContainer(attributes);
    case "image": {
      const visibleNames = objects.getVisibleImageNames();
      return [asString(getField(actor, "ID")), attributes["name"] ?? ""].some((name) => visibleNames.has(name));
    }
    case "volume":
      return objects.hasVolumeNamed(asString(getField(actor, "ID")));
    case "daemon":
    case "plugin":
      return true;
    default:
      // Network events are hidden, because they can name other stacks' containers.
      return false;
  }
}

function getLabels(value: unknown): Labels {
  return asObject(getField(value, "Labels")) as Labels; // The cast follows Docker's API schema.
}

function getId(container: unknown): string {
  return asString(getField(container, "Id"));
}

/** A `parseJsonLossless` reviver that redacts potentially sensitive values from an engine response. */
export function redactValues(key: string, value: unknown): unknown {
  if (key === "Env" && Array.isArray(value)) return value.map(redactEnvValue);
  if (["Cmd", "Entrypoint", "Args"].includes(key) && Array.isArray(value)) return redactCommand(value);
  if (key === "Test" && Array.isArray(value)) return redactHealthTest(value);
  // These strings are the command line in a list of containers, a build step, and the output of a health check.
  if (["Command", "CreatedBy", "Output"].includes(key) && typeof value === "string") return value && mask;
  if (key === "Error" && typeof value === "string") return redactEngineError(value);
  if (key === "Path" && typeof value === "string") return redactAfterProgram(value);
  if (key === "Processes" && Array.isArray(value)) return value.map(withoutArguments);
  // Redact the description of each build step, because the description contains the step's command line.
  if (key === "BuildCache") return asArray(value).map((step) => ({ ...asObject(step), Description: "" }));
  if (typeof value !== "object" || value === null) return value;
  // These options can contain passwords for network file systems and tokens for log servers.
  if (key === "DriverConfig") return { ...value, Options: redactOptions(getField(value, "Options")) };
  if (key === "LogConfig") return redactLogOptions(key, value);
  return "Mountpoint" in value && "Options" in value ? { ...value, Options: redactOptions(value.Options) } : value;
}

/**
 * A JSON reviver that redacts only log options. Log options include the default options of the swarm and of the engine.
 */
export function redactLogOptions(key: string, value: unknown): unknown {
  if (key !== "LogConfig" || typeof value !== "object" || value === null) return value;
  return { ...value, Config: redactOptions(getField(value, "Config")) };
}

/** The last column of `docker top` is the command line. */
function withoutArguments(row: unknown): unknown {
  const columns = asArray(row);
  return [...columns.slice(0, -1), redactAfterProgram(asString(columns.at(-1)))];
}

/** A command that was meant for a shell can have its arguments, or a variable assignment, in place of the program. */
function redactAfterProgram(command: string): string {
  return command.replace(/([ =]).*/s, `$1${mask}`);
}

/** Masks the command in the events of `docker exec` and of health checks, such as "exec_start: redis-cli -a PASSWORD". */
export function redactEventLine(line: string): string {
  return line.replace(/"(exec_(?:create|start)): (?:[^"\\]|\\.)*"/g, `"$1: ${mask}"`);
}

/** Turns "TOKEN=abc" into "TOKEN=". Plugins describe an environment variable with an object instead of a string. */
function redactEnvValue(variable: unknown): unknown {
  return typeof variable === "string" ? variable.replace(/=.*$/s, "=") : { ...asObject(variable), Value: "" };
}

function redactOptions(options: unknown): Document | null {
  const names = Object.keys(asObject(options));
  return names.length === 0 ? null : Object.fromEntries(names.map((name) => [name, ""]));
}
