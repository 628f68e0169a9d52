import type { Labels } from "../model/cluster/meta.ts";
import type { Mount } from "../model/service/spec.ts";

/*
 * If the engine already has a volume of the requested name, it uses that and ignores the requested options. So the
 * worker compares them first: requested options must take effect, or the task is refused.
 */

interface Volume {
  readonly driver: string;
  readonly options: Labels;
}

/** The driver and options that a mount requests for its volume; undefined if it takes any volume of that name. */
export function askedOf({ Type, Source = "", VolumeOptions }: Mount): Volume | undefined {
  const { Name: driver = "", Options: options = {} } = VolumeOptions?.DriverConfig ?? {};
  if (Type !== "volume" || Source === "" || (driver === "" && Object.keys(options).length === 0)) return undefined;
  return { driver, options };
}

/** Whether the volume has the requested driver and options, in whatever order and spelling. */
export function suits(volume: Volume, asked: Volume): boolean {
  if (asked.driver !== "" && driverName(asked.driver) !== driverName(volume.driver)) return false;
  if (Object.keys(asked.options).length === 0) return true;
  // For a plugin's volume that was created on another node, the engine does not know the options.
  if (volume.driver !== "local" && Object.keys(volume.options).length === 0) return true;
  return canonical(volume.options) === canonical(asked.options);
}

/** Whether the volume only names a device to mount. Then it holds no data itself, and can be created again. */
export function isPointer({ driver, options }: Volume): boolean {
  return driver === "local" && (options["device"] ?? "") !== "";
}

/**
 * The volume's driver and options for users, without passwords: `driver local, device=:/data, o=addr=192.0.2.7,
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

/** The engine adds the tag `latest` to the name of a plugin that has none. */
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

/** Normalizes mount options. As in mount(8), the last of a kind wins, and defaults need not be given. */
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

/** The size of a tmpfs in bytes. */
function bytes(size: string): string {
  const [, count = "", unit = ""] = /^(\d+)([kmg])$/i.exec(size) ?? [];
  return count === "" ? size : `${Number(count) * 1024 ** ("kmg".indexOf(unit.toLowerCase()) + 1)}`;
}
