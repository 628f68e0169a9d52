import type { Labels } from "../../model/cluster/meta.ts";
import { type Mount, omitEmpty } from "../api/service-spec.ts";
import { withKey } from "../text/words.ts";
import { objectName, stackLabels } from "./plan.ts";
import type { Compose, VolumeObject } from "./schema.ts";
import { isExternal } from "./shape.ts";
import type { Volume } from "./volume.ts";

/** Converts a service's volumes to mounts. Nodes create named volumes on first use, with the options in the mount. */
export function mountsOf(stack: string, volumes: readonly Volume[], declared: Compose["volumes"]): readonly Mount[] {
  return volumes.map((volume) => {
    const base = omitEmpty<Mount>({
      Type: volume.type ?? "volume",
      Target: volume.target,
      ReadOnly: volume.read_only,
      Source: volume.source,
      Consistency: volume.consistency,
    });
    return { ...base, ...optionsOf({ stack, volume, declared: declared ?? {} }) };
  });
}

interface Given {
  readonly stack: string;
  readonly volume: Volume;
  readonly declared: NonNullable<Compose["volumes"]>;
}

function optionsOf(given: Given): Partial<Mount> {
  const { volume } = given;
  if (volume.type === "tmpfs" && volume.tmpfs !== undefined) {
    const { size, mode } = volume.tmpfs;
    return { TmpfsOptions: omitEmpty<NonNullable<Mount["TmpfsOptions"]>>({ SizeBytes: size, Mode: mode }) };
  }
  if (volume.type === "bind") return volume.bind === undefined ? {} : { BindOptions: bindOptionsOf(volume.bind) };
  return volume.type === "volume" ? namedVolume(given) : {};
}

function bindOptionsOf(bind: NonNullable<Volume["bind"]>): NonNullable<Mount["BindOptions"]> {
  const { propagation, recursive, create_host_path: isCreated } = bind;
  return {
    ...withKey("Propagation", propagation),
    ...(isCreated === true ? { CreateMountpoint: true } : {}),
    ...(recursive === "disabled" ? { NonRecursive: true } : {}),
    ...(recursive === "writable" ? { ReadOnlyNonRecursive: true } : {}),
    ...(recursive === "readonly" ? { ReadOnlyForceRecursive: true } : {}),
  };
}

function namedVolume({ stack, volume, declared }: Given): Partial<Mount> {
  if (volume.source === undefined || volume.source === "") return {};
  const object = declared[volume.source] ?? {};
  const own = {
    ...(volume.volume?.nocopy === true ? { NoCopy: true } : {}),
    ...withKey("Subpath", volume.volume?.subpath),
  };
  const source = { Source: objectName(stack, volume.source, object) };
  if (isExternal(object)) return { ...source, VolumeOptions: own };
  const labels: Labels = stackLabels(stack, object.labels);
  return { ...source, VolumeOptions: { ...own, Labels: labels, ...withKey("DriverConfig", driverOf(object)) } };
}

function driverOf(object: VolumeObject) {
  if (object.driver === undefined && object.driver_opts === undefined) return undefined;
  return { ...withKey("Name", object.driver), ...withKey("Options", object.driver_opts) };
}
