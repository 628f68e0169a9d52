import { resolve } from "node:path/posix";
import { fail, inside, type Place, warn } from "./place.ts";
import { fileMode, ignored, oneOfTexts, record, type Shape, size, text, truth, wordOf } from "./shape.ts";

const longForm = record({
  type: oneOfTexts("volume", "bind", "tmpfs", "image", "cluster", "npipe"),
  source: text,
  target: text,
  read_only: truth,
  consistency: wordOf("default", "consistent", "cached", "delegated"),
  bind: record({
    selinux: ignored("files are not relabeled for SELinux"),
    propagation: wordOf("private", "rprivate", "shared", "rshared", "slave", "rslave"),
    create_host_path: truth,
    recursive: oneOfTexts("enabled", "disabled", "writable", "readonly"),
  }),
  volume: record({ nocopy: truth, subpath: text, labels: ignored("set labels in the top-level volumes section") }),
  image: record({ subpath: text }),
  tmpfs: record({ size, mode: fileMode }),
  cluster: record({}),
});

export type Volume = ReturnType<typeof longForm>;

const propagations = ["rprivate", "private", "rshared", "shared", "rslave", "slave"] as const;

/** Parses a service volume in short ("source:target:options") or long syntax, and makes bind mount sources absolute. */
export const volume: Shape<Volume> = (value, place) => withAbsoluteSource(readVolume(value, place), place);

const unsupported: Readonly<Record<string, string>> = {
  image: "images cannot be mounted; copy the files into the service's image",
  cluster: "cluster volumes (CSI) are not available; use a volume with a driver",
  npipe: "this requires Windows nodes",
};

const readVolume: Shape<Volume> = (value, place) => {
  if (typeof value === "string") return shortForm(value, place);
  const read = longForm(value, place);
  const { type = fail(place, "type is required: volume, bind or tmpfs"), target = "", source = "" } = read;
  const why = unsupported[type];
  if (why !== undefined) fail(inside(place, "type"), `"${type}" is not supported by services: ${why}`);
  checkTarget(target, place);
  const wrong = (["bind", "volume", "tmpfs", "image", "cluster"] as const).find(
    (option) => option !== type && Object.keys(read[option] ?? {}).length > 0,
  );
  if (wrong !== undefined) fail(inside(place, wrong), `cannot be used with type ${type}`);
  if (type === "tmpfs" && source !== "") fail(inside(place, "source"), "a tmpfs mount cannot have a source");
  if (type === "volume" && source.startsWith("/")) fail(inside(place, "source"), "a host path requires type: bind");
  return read;
};

function checkTarget(target: string, place: Place): void {
  if (target === "") fail(place, "target is required (the path in the container)");
  if (!target.startsWith("/") && !target.startsWith("{{")) {
    fail(place, `the target must be an absolute path in the container, not "${target}"`);
  }
}

function shortForm(spec: string, place: Place): Volume {
  const parts = spec.split(":");
  const [first = "", second, modes, ...rest] = parts;
  if (spec === "" || parts.includes("")) return fail(place, `invalid volume "${spec}": empty section between colons`);
  if (rest.length > 0) return fail(place, `invalid volume "${spec}": too many colons`);
  checkTarget(second ?? first, place);
  if (second === undefined) return { type: "volume", target: first };
  return { type: /^[./~]/.test(first) ? "bind" : "volume", source: first, target: second, ...modesOf(modes, place) };
}

function modesOf(modes: string | undefined, place: Place): Volume {
  let result: Volume = {};
  for (const mode of modes?.split(",") ?? []) {
    const propagation = propagations.find((known) => known === mode);
    if (mode === "ro") result = { ...result, read_only: true };
    else if (mode === "nocopy") result = { ...result, volume: { nocopy: true } };
    else if (propagation !== undefined) result = { ...result, bind: { propagation } };
    else if (mode !== "rw") warn(place, `the volume option "${mode}" is ignored`);
  }
  return result;
}

function withAbsoluteSource(given: Volume, place: Place): Volume {
  if (given.type !== "bind") return given;
  const { source } = given;
  if (source === undefined || source === "") return fail(place, "a bind mount requires a source");
  if (source.startsWith("{{")) return given;
  if (place.source.isPasted === true && !source.startsWith("/")) {
    fail(
      place,
      `relative paths cannot be used in a pasted file: replace "${source}" with an absolute path on the nodes`,
    );
  }
  const home = place.source.variables["HOME"];
  if (source.startsWith("~") && home === undefined) warn(place, "cannot expand '~': HOME is not set");
  const expanded = home === undefined ? source : source.replace(/^~/, home);
  return { ...given, source: resolve(place.source.directory, expanded) };
}
