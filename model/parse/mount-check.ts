import type { Mount } from "../service/spec.ts";
import { invalid, notImplemented } from "../shared/error.ts";
import { cleanPath, isAbsolutePath } from "./path.ts";

/** Throws INVALID for mounts that every engine rejects, and 501 for mount types that Skein does not support. */
export function validateMounts(mounts: readonly Mount[]): void {
  for (const mount of mounts) {
    if (mount.Type === "cluster" || mount.ClusterOptions !== undefined) {
      throw notImplemented("ContainerSpec: cluster volumes (CSI) are not supported by this version");
    }
    if (mount.Type === "image") throw notImplemented("ContainerSpec: image mounts are not supported by this version");
    if (mount.Type === "npipe") throw invalid("ContainerSpec: npipe mounts need Windows nodes");
    validatePaths(mount);
    const problem =
      checkOptionsMatchType(mount) ?? checkBindMount(mount) ?? checkVolumeMount(mount) ?? checkTmpfsMount(mount);
    if (problem !== undefined) throw invalid(`ContainerSpec: invalid mount ${mount.Target}: ${problem}`);
  }
}

/**
 * Docker Swarm accepts invalid paths and then fails every task, so Skein rejects such paths up front. Paths may still
 * contain templates, which are expanded only on the node.
 */
function validatePaths({ Type, Target, Source = "" }: Mount): void {
  if (Target === "") throw invalid("ContainerSpec: mount target must be provided");
  if (!isAbsolute(Target)) {
    throw invalid(`ContainerSpec: invalid mount target, must be an absolute path: ${Target}`);
  }
  if (cleanPath(Target.replaceAll("\\", "/")) === "/") {
    throw invalid(`ContainerSpec: invalid mount target, must be a path below /: ${Target}`);
  }
  if (Type === "bind" && !isAbsolute(Source)) {
    throw invalid(`ContainerSpec: invalid bind mount source, must be an absolute path: ${Source}`);
  }
  if (Type === "volume" && Source.startsWith("/")) {
    throw invalid(`ContainerSpec: invalid volume mount source, must not be an absolute path: ${Source}`);
  }
  if (Type === "tmpfs" && Source !== "") throw invalid("ContainerSpec: invalid tmpfs source, source must be empty");
}

function isAbsolute(path: string): boolean {
  return path.includes("{{") ? /^(?:\/|\{\{)/.test(path) : isAbsolutePath(path);
}

function checkOptionsMatchType({ Type, BindOptions, VolumeOptions, TmpfsOptions }: Mount): string | undefined {
  const problem =
    (BindOptions !== undefined && Type !== "bind" && "BindOptions") ||
    (VolumeOptions !== undefined && Type !== "volume" && "VolumeOptions") ||
    (TmpfsOptions !== undefined && Type !== "tmpfs" && "TmpfsOptions");
  return problem ? `${problem} cannot be used with type ${Type}` : undefined;
}

function checkBindMount({ BindOptions: options, ReadOnly }: Mount): string | undefined {
  if (!options?.ReadOnlyForceRecursive) return undefined;
  if (!ReadOnly) return "BindOptions.ReadOnlyForceRecursive needs ReadOnly";
  return options.ReadOnlyNonRecursive
    ? "BindOptions.ReadOnlyNonRecursive and BindOptions.ReadOnlyForceRecursive are mutually exclusive"
    : undefined;
}

function checkVolumeMount({ Type, Source = "", ReadOnly, VolumeOptions: options }: Mount): string | undefined {
  if (Type !== "volume") return undefined;
  const { Subpath = "", DriverConfig: driver } = options ?? {};
  if (Source === "" && ReadOnly) return "an anonymous volume cannot be ReadOnly, because it would always be empty";
  if (Subpath !== "" && Source === "") return "VolumeOptions.Subpath requires a named volume";
  if (!staysInsideVolume(Subpath)) return `VolumeOptions.Subpath "${Subpath}" must be a path inside the volume`;
  // Check the name only if the `local` driver is specified. Without a driver, the name may refer to an existing volume
  // that uses any driver.
  if (driver?.Name === "local" && Source !== "" && !/^[a-z\d][\w.-]+$/i.test(Source) && !Source.includes("{{")) {
    return `"${Source}" is not a valid local volume name; use two or more characters from a-z, A-Z, 0-9, "_", "." and "-"`;
  }
  return undefined;
}

function staysInsideVolume(path: string): boolean {
  let depth = 0;
  for (const name of path.split("/")) {
    if (name === "..") depth -= 1;
    else if (name !== "" && name !== ".") depth += 1;
    if (depth < 0) return false;
  }
  return !path.startsWith("/");
}

const maxFileMode = 0o7777;

function checkTmpfsMount({ TmpfsOptions: { Mode = 0, Options = [] } = {} }: Mount): string | undefined {
  if (Mode > maxFileMode) return "TmpfsOptions.Mode cannot be more than 07777";
  const problem = Options.find((option) => !isTmpfsOption(option));
  return problem && `TmpfsOptions.Options contains ${JSON.stringify(problem)}, which is not a tmpfs mount option`;
}

export function isTmpfsOption([name = "", value, ...more]: readonly string[]): boolean {
  if (more.length > 0) return false;
  return value === undefined ? tmpfsFlagPattern.test(name) : tmpfsValuePatterns.get(name)?.test(value) === true;
}

const number = /^\d+$/;
const amount = /^\d+[kmgtpe]?$/i;

const tmpfsValuePatterns: ReadonlyMap<string, RegExp> = new Map([
  ["uid", number],
  ["gid", number],
  ["mode", /^[0-7]+$/],
  ["size", /^\d+[kmgtpe%]?$/i],
  ["nr_inodes", amount],
  ["nr_blocks", amount],
  ["mpol", /^[^,]+$/],
]);

const tmpfsFlagPattern =
  /^(?:|defaults|r[ow]|a?sync|dirsync|(?:no)?(?:suid|dev|exec|mand|(?:dir|rel|strict)?atime)|r?(?:private|shared|slave|unbindable))$/;
