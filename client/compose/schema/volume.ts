import { resolve } from "../path.ts";
import { childLocation, fail, noteHarmless, type SourceLocation, warn } from "../source-location.ts";
import {
  bool,
  fileMode,
  ignored,
  oneOfIgnoringCase,
  oneOfStrings,
  type Parser,
  record,
  size,
  text,
} from "./parsers.ts";

const relabeling = "SELinux relabeling (:z)";

const longSyntax = record({
  type: oneOfStrings("volume", "bind", "tmpfs", "image", "cluster", "npipe"),
  source: text,
  target: text,
  read_only: bool,
  consistency: oneOfIgnoringCase("default", "consistent", "cached", "delegated"),
  bind: record({
    selinux: (_, location) => noteHarmless(location, relabeling),
    propagation: oneOfIgnoringCase("private", "rprivate", "shared", "rshared", "slave", "rslave"),
    create_host_path: bool,
    recursive: oneOfStrings("enabled", "disabled", "writable", "readonly"),
  }),
  volume: record({ nocopy: bool, subpath: text, labels: ignored }),
  image: record({ subpath: text }),
  tmpfs: record({ size, mode: fileMode }),
  cluster: record({}),
});

export type Volume = ReturnType<typeof longSyntax> & {
  /** The source as written, if it is a path on the client, such as ./data or ~/data. `source` is its absolute form. */
  readonly localSource?: string;
  /** The other mount options of an item of `tmpfs`, such as ["exec"] or ["uid", "5"]. */
  readonly tmpfsOptions?: readonly (readonly string[])[];
};

const propagationModes = ["rprivate", "private", "rshared", "shared", "rslave", "slave"] as const;

/** Parses a service volume in short ("source:target:options") or long syntax, and makes bind mount sources absolute. */
export const volume: Parser<Volume> = (value, location) => withAbsoluteSource(readVolume(value, location), location);

const unsupportedTypeReasons: Readonly<Record<string, string>> = {
  image: "images cannot be mounted; copy the files into the service's image",
  cluster: "cluster volumes (CSI) are not available; use a volume with a driver",
  npipe: "this requires Windows nodes",
};

const readVolume: Parser<Volume> = (value, location) => {
  if (typeof value === "string") return parseShortSyntax(value, location);
  const read = longSyntax(value, location);
  const { type = fail(location, "type is required: volume, bind or tmpfs"), target = "", source = "" } = read;
  const reason = unsupportedTypeReasons[type];
  if (reason !== undefined) fail(childLocation(location, "type"), `"${type}" is not supported by services: ${reason}`);
  checkTarget(target, location);
  const mismatchedOption = (["bind", "volume", "tmpfs", "image", "cluster"] as const).find(
    (option) => option !== type && Object.keys(read[option] ?? {}).length > 0,
  );
  if (mismatchedOption !== undefined)
    fail(childLocation(location, mismatchedOption), `cannot be used with type ${type}`);
  if (type === "tmpfs" && source !== "") fail(childLocation(location, "source"), "a tmpfs mount cannot have a source");
  if (type === "volume" && source.startsWith("/"))
    fail(childLocation(location, "source"), "a host path requires type: bind");
  return read;
};

function checkTarget(target: string, location: SourceLocation): void {
  if (target === "") fail(location, "target is required (the path in the container)");
  if (!target.startsWith("/") && !target.startsWith("{{")) {
    fail(location, `the target must be an absolute path in the container, not "${target}"`);
  }
}

function parseShortSyntax(spec: string, location: SourceLocation): Volume {
  const parts = spec.split(":");
  const [first = "", second, modes, ...rest] = parts;
  if (spec === "" || parts.includes(""))
    return fail(location, `invalid volume "${spec}": empty section between colons`);
  if (rest.length > 0) return fail(location, `invalid volume "${spec}": too many colons`);
  checkTarget(second ?? first, location);
  if (second === undefined) return { type: "volume", target: first };
  return {
    type: /^[./~]/.test(first) ? "bind" : "volume",
    source: first,
    target: second,
    ...parseVolumeModes(modes, location),
  };
}

function parseVolumeModes(modes: string | undefined, location: SourceLocation): Volume {
  let result: Volume = {};
  for (const mode of modes?.split(",") ?? []) {
    const propagation = propagationModes.find((known) => known === mode);
    if (mode === "ro") result = { ...result, read_only: true };
    else if (mode === "nocopy") result = { ...result, volume: { nocopy: true } };
    else if (propagation !== undefined) result = { ...result, bind: { propagation } };
    else if (mode === "z" || mode === "Z") noteHarmless(location, relabeling);
    else if (["cached", "consistent", "delegated"].includes(mode)) noteHarmless(location, `:${mode}`);
    else if (/^(ro|read[-_]?only)$/i.test(mode)) fail(location, `unknown volume option "${mode}": write "ro"`);
    else if (["noexec", "nosuid", "nodev"].includes(mode))
      fail(location, `Docker cannot apply "${mode}" to a volume or a bind mount: remove the option, or use a tmpfs`);
    else if (mode !== "rw") warn(location, `the volume option "${mode}" is ignored`);
  }
  return result;
}

function withAbsoluteSource(input: Volume, location: SourceLocation): Volume {
  if (input.type !== "bind") return input;
  const { source } = input;
  if (source === undefined || source === "") return fail(location, "a bind mount requires a source");
  if (source.startsWith("{{")) return input;
  if (source.startsWith("/")) return { ...input, source: resolve("/", source) };
  const home = location.source.variables["HOME"];
  if (source.startsWith("~") && home === undefined)
    fail(location, "cannot expand '~', because HOME is not set: write an absolute path");
  const expandedSource = home === undefined ? source : source.replace(/^~/, home);
  return { ...input, source: resolve(location.source.directory, expandedSource), localSource: source };
}
