import type { Labels } from "../model/cluster/meta.ts";
import type { Mount } from "../model/service/spec.ts";

/*
 * If a volume with the requested name exists, the engine uses it and ignores the requested options. The worker
 * therefore compares them first, and rejects the task if they cannot take effect.
 */

interface Volume {
  readonly driver: string;
  readonly options: Labels;
}

/** Returns the driver and options that a mount requests, or undefined if it accepts any volume with that name. */
export function askedOf({ Type, Source = "", VolumeOptions }: Mount): Volume | undefined {
  const { Name: driver = "", Options: options = {} } = VolumeOptions?.DriverConfig ?? {};
  if (Type !== "volume" || Source === "" || (driver === "" && Object.keys(options).length === 0)) return undefined;
  return { driver, options };
}

/** Whether the volume has the requested driver and options, ignoring order and equivalent spellings. */
export function suits(volume: Volume, asked: Volume): boolean {
  if (asked.driver !== "" && driverName(asked.driver) !== driverName(volume.driver)) return false;
  if (Object.keys(asked.options).length === 0) return true;
  // The engine has no options for a plugin volume that was created on another node.
  if (volume.driver !== "local" && Object.keys(volume.options).length === 0) return true;
  return canonical(volume.options) === canonical(asked.options);
}

/** Whether the volume only refers to a device to mount. Such a volume holds no data itself, and can be recreated. */
export function isPointer({ driver, options }: Volume): boolean {
  return driver === "local" && (options["device"] ?? "") !== "";
}

/**
 * Formats the volume's driver and options without passwords, such as `driver local, device=:/data, o=addr=192.0.2.7,
 * type=nfs`.
 */
export function volumeText({ driver, options }: Volume): string {
  const pairs = Object.entries(options).sort(([left], [right]) => (left < right ? -1 : 1));
  const words = pairs.map(
    ([key, value]) => `${key}=${isSecret(key) ? hidden : value.replace(secretOption, `$1${hidden}`)}`,
  );
  return [...(driver === "" ? [] : [`driver ${driver}`]), ...(words.length === 0 ? ["no options"] : words)].join(", ");
}

const hidden = "…";
const secretOption = /((?:^|,)[^,=]*(?:pass|secret|token|key)[^,=]*=)[^,]*/gi;

function isSecret(key: string): boolean {
  return /pass|secret|token|key/i.test(key);
}

/** The engine adds the `latest` tag to an untagged plugin name. */
function driverName(name: string): string {
  return name.replace(/:latest$/, "");
}

function canonical(options: Labels): string {
  const pairs = Object.entries(options).flatMap(([key, value]) => {
    const same =
      key === "o" ? mountOptions(value) : key === "device" ? value.replace(/(?<=[^/:])\/+$/, "") : value.trim();
    return same === "" ? [] : [`${key}=${same}`];
  });
  return JSON.stringify(pairs.sort());
}

/** Normalizes mount options. As in mount(8), the last value of an option wins, and defaults can be omitted. */
function mountOptions(text: string): string {
  const words = new Map<string, string>();
  for (const word of text.split(",").map((one) => one.trim())) {
    const at = word.indexOf("=");
    const [key, value] = at < 0 ? [word, ""] : [word.slice(0, at), word.slice(at + 1)];
    if (key === "rw") words.delete("ro");
    else if (key !== "" && key !== "defaults") words.set(aliases[key] ?? key, key === "size" ? bytes(value) : value);
  }
  return [...words]
    .map((pair) => pair.join("="))
    .sort()
    .join(",");
}

const aliases: Readonly<Record<string, string>> = { vers: "nfsvers", user: "username", pass: "password" };

/** Converts a tmpfs size to bytes. */
function bytes(size: string): string {
  const [, count = "", unit = ""] = /^(\d+)([kmg])$/i.exec(size) ?? [];
  return count === "" ? size : `${Number(count) * 1024 ** ("kmg".indexOf(unit.toLowerCase()) + 1)}`;
}
