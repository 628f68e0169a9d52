import type { Labels } from "../model/cluster/meta.ts";
import type { Mount } from "../model/service/spec.ts";

/*
 * The driver and options of a volume. If a volume with the requested name already exists, the engine uses it and
 * ignores the requested options. The worker therefore compares the options first, and rejects the task if the requested
 * options cannot take effect.
 */

interface Volume {
  readonly driver: string;
  readonly options: Labels;
}

/**
 * Returns the volume driver and options that a mount requests. Returns undefined if the mount accepts any volume with
 * the given name.
 */
export function getRequestedVolume({ Type, Source = "", VolumeOptions }: Mount): Volume | undefined {
  const { Name: driver = "", Options: options = {} } = VolumeOptions?.DriverConfig ?? {};
  if (Type !== "volume" || Source === "" || (driver === "" && Object.keys(options).length === 0)) return undefined;
  return { driver, options };
}

/** Whether the volume has the requested driver and options, ignoring order and equivalent spellings. */
export function matchesRequest(volume: Volume, requested: Volume): boolean {
  if (requested.driver !== "" && normalizeDriverName(requested.driver) !== normalizeDriverName(volume.driver))
    return false;
  if (Object.keys(requested.options).length === 0) return true;
  // If a plugin volume was created on another node, this engine has no record of its options, so they cannot be
  // compared.
  if (volume.driver !== "local" && Object.keys(volume.options).length === 0) return true;
  return canonicalizeOptions(volume.options) === canonicalizeOptions(requested.options);
}

/**
 * Returns true if the volume only refers to a device or remote share. Such a volume holds no data itself, so it can
 * safely be recreated.
 */
export function refersToExternalStorage({ driver, options }: Volume): boolean {
  return driver === "local" && (options["device"] ?? "") !== "";
}

/**
 * Formats the volume's driver and options without passwords, such as `driver local, device=:/data, o=addr=192.0.2.7,
 * type=nfs`.
 */
export function formatVolume({ driver, options }: Volume): string {
  const pairs = Object.entries(options).sort(([left], [right]) => (left < right ? -1 : 1));
  const parts = pairs.map(
    ([key, value]) =>
      `${key}=${isSecret(key) ? redactedPlaceholder : value.replace(secretOptionPattern, `$1${redactedPlaceholder}`)}`,
  );
  return [...(driver === "" ? [] : [`driver ${driver}`]), ...(parts.length === 0 ? ["no options"] : parts)].join(", ");
}

const redactedPlaceholder = "…";
const secretOptionPattern = /((?:^|,)[^,=]*(?:pass|secret|token|key)[^,=]*=)[^,]*/gi;

function isSecret(key: string): boolean {
  return /pass|secret|token|key/i.test(key);
}

/** Normalizes a driver name. The engine adds the `latest` tag to a plugin name that has no tag. */
function normalizeDriverName(name: string): string {
  return name.replace(/:latest$/, "");
}

function canonicalizeOptions(options: Labels): string {
  const pairs = Object.entries(options).flatMap(([key, value]) => {
    const normalized =
      key === "o"
        ? normalizeMountOptions(value)
        : key === "device"
          ? value.replace(/(?<=[^/:])\/+$/, "")
          : value.trim();
    return normalized === "" ? [] : [`${key}=${normalized}`];
  });
  return JSON.stringify(pairs.sort());
}

/** Normalizes mount options. As in mount(8), the last value of an option wins, and defaults can be omitted. */
function normalizeMountOptions(text: string): string {
  const parts = new Map<string, string>();
  for (const part of text.split(",").map((one) => one.trim())) {
    const at = part.indexOf("=");
    const [key, value] = at < 0 ? [part, ""] : [part.slice(0, at), part.slice(at + 1)];
    if (key === "rw") parts.delete("ro");
    else if (key !== "" && key !== "defaults")
      parts.set(aliases[key] ?? key, key === "size" ? parseSize(value) : value);
  }
  return [...parts]
    .map((pair) => pair.join("="))
    .sort()
    .join(",");
}

const aliases: Readonly<Record<string, string>> = { vers: "nfsvers", user: "username", pass: "password" };

/** Converts a tmpfs size to bytes. */
function parseSize(size: string): string {
  const [, count = "", unit = ""] = /^(\d+)([kmg])$/i.exec(size) ?? [];
  return count === "" ? size : `${Number(count) * 1024 ** ("kmg".indexOf(unit.toLowerCase()) + 1)}`;
}
