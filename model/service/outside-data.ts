import type { ServiceSpec } from "./spec.ts";

/** Data that a container keeps outside its named volumes. See `omitCopiedData` for the part that is copied. */
export interface OutsideData {
  /**
   * A `nested-mount` is a file system that is mounted inside a named volume. Only backups report `container-layer`, with
   * the path "/". It is a suspicion: the task is running, but all of its volumes are empty.
   */
  readonly kind: "anonymous-volume" | "bind-mount" | "nested-mount" | "container-layer";
  /** The path in the container. */
  readonly path: string;
}

/** Service label: a comma-separated list of container paths whose data backups and moves may leave behind. */
export const volumeIgnoreLabel = "skein.volume-ignore";

/**
 * Removes the entries that the service's `skein.volume-ignore` label accepts. A path in the label must match exactly,
 * so that it never hides a mount that is added below that path later.
 */
export function omitIgnoredData<Data extends Pick<OutsideData, "path">>(
  data: readonly Data[],
  spec: Pick<ServiceSpec, "Labels">,
): readonly Data[] {
  const ignoredPaths = new Set(listIgnoredPaths(spec));
  return data.filter(({ path }) => !ignoredPaths.has(toLabelPath(path)));
}

/** Returns a phrase such as "/data/db (anonymous volume), /uploads (bind mount)". */
export function describeOutsideData(data: readonly OutsideData[]): string {
  return data.map(({ kind, path }) => `${path} (${kindNames[kind]})`).join(", ");
}

/** Returns the label, as NAME=VALUE, that accepts leaving the data behind and keeps the paths that are accepted now. */
export function formatVolumeIgnoreLabel(
  data: readonly Pick<OutsideData, "path">[],
  spec: Pick<ServiceSpec, "Labels">,
): string {
  const paths = new Set([...listIgnoredPaths(spec), ...data.map(({ path }) => toLabelPath(path))]);
  return `${volumeIgnoreLabel}=${[...paths].join(",")}`;
}

export function isCertain({ kind }: OutsideData): boolean {
  return kind !== "container-layer";
}

/** Describes the data that is missing from a service's backups, and the fix. */
export function describeMissingData(data: readonly OutsideData[], spec: Pick<ServiceSpec, "Labels">): string {
  const certainData = data.filter(isCertain);
  if (certainData.length === 0)
    return `the volumes contain no data: check that they are mounted where the application writes; if they may be empty, set the label ${formatVolumeIgnoreLabel(data, spec)}`;
  const fix = `move that data into a volume or a mounted directory, or set the label ${formatVolumeIgnoreLabel(certainData, spec)} to leave it out`;
  return `the container has data outside its volumes, in ${describeOutsideData(certainData)}: ${fix}`;
}

const kindNames: Readonly<Record<OutsideData["kind"], string>> = {
  "anonymous-volume": "anonymous volume",
  "bind-mount": "bind mount",
  "nested-mount": "file system mounted inside a volume",
  "container-layer": "container file system",
};

function listIgnoredPaths({ Labels }: Pick<ServiceSpec, "Labels">): readonly string[] {
  const value = Labels[volumeIgnoreLabel];
  return value === undefined ? [] : splitPaths(value).map(toLabelPath);
}

function splitPaths(value: string): readonly string[] {
  return value.split(",").map((path) => path.trim());
}

/** Normalizes the slashes, and escapes commas, because they separate the paths in the label. */
function toLabelPath(path: string): string {
  const segments = path.split("/").filter((segment) => segment !== "");
  return `/${segments.join("/")}`.replaceAll(",", "%2C").trim();
}
