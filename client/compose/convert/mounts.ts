import type { Labels } from "../../../model/cluster/meta.ts";
import { type Mount, omitEmpty } from "../../api/service-spec.ts";
import { optionalField } from "../../text/strings.ts";
import type { Compose, VolumeObject } from "../schema/compose-file.ts";
import { isExternal } from "../schema/parsers.ts";
import type { Volume } from "../schema/volume.ts";
import { getObjectName, withStackLabel } from "./stack-plan.ts";

/** Converts a service's volumes to mounts. Nodes create named volumes on first use, with the options in the mount. */
export function toMounts(stack: string, volumes: readonly Volume[], declared: Compose["volumes"]): readonly Mount[] {
  return volumes.map((volume) => {
    const baseMount = omitEmpty<Mount>({
      Type: volume.type ?? "volume",
      Target: volume.target,
      ReadOnly: volume.read_only,
      Source: volume.source,
      Consistency: volume.consistency,
    });
    return { ...baseMount, ...toMountOptions({ stack, volume, declared: declared ?? {} }) };
  });
}

interface MountInput {
  readonly stack: string;
  readonly volume: Volume;
  readonly declared: NonNullable<Compose["volumes"]>;
}

function toMountOptions(input: MountInput): Partial<Mount> {
  const { volume } = input;
  if (volume.type === "tmpfs" && (volume.tmpfs ?? volume.tmpfsOptions) !== undefined) {
    const { size, mode } = volume.tmpfs ?? {};
    return {
      TmpfsOptions: omitEmpty<NonNullable<Mount["TmpfsOptions"]>>({
        SizeBytes: size,
        Mode: mode,
        Options: volume.tmpfsOptions,
      }),
    };
  }
  if (volume.type === "bind") return volume.bind === undefined ? {} : { BindOptions: toBindOptions(volume.bind) };
  return volume.type === "volume" ? toNamedVolumeOptions(input) : {};
}

function toBindOptions(bind: NonNullable<Volume["bind"]>): NonNullable<Mount["BindOptions"]> {
  const { propagation, recursive, create_host_path: isCreated } = bind;
  return {
    ...optionalField("Propagation", propagation),
    ...(isCreated === true ? { CreateMountpoint: true } : {}),
    ...(recursive === "disabled" ? { NonRecursive: true } : {}),
    ...(recursive === "writable" ? { ReadOnlyNonRecursive: true } : {}),
    ...(recursive === "readonly" ? { ReadOnlyForceRecursive: true } : {}),
  };
}

function toNamedVolumeOptions({ stack, volume, declared }: MountInput): Partial<Mount> {
  if (volume.source === undefined || volume.source === "") return {};
  const object = declared[volume.source] ?? {};
  const volumeOptions = {
    ...(volume.volume?.nocopy === true ? { NoCopy: true } : {}),
    ...optionalField("Subpath", volume.volume?.subpath),
  };
  const source = { Source: getObjectName(stack, volume.source, object) };
  if (isExternal(object)) return { ...source, VolumeOptions: volumeOptions };
  const labels: Labels = withStackLabel(stack, object.labels);
  return {
    ...source,
    VolumeOptions: { ...volumeOptions, Labels: labels, ...optionalField("DriverConfig", toDriverConfig(object)) },
  };
}

function toDriverConfig(object: VolumeObject) {
  if (object.driver === undefined && object.driver_opts === undefined) return undefined;
  return { ...optionalField("Name", object.driver), ...optionalField("Options", object.driver_opts) };
}
