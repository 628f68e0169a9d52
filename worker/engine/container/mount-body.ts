import type { Mount } from "../../../model/service/spec.ts";

/** Builds one entry of HostConfig.Mounts. */
export function toMountBody(mount: Mount): Readonly<Record<string, unknown>> {
  const { BindOptions: bind, VolumeOptions: volume, TmpfsOptions: tmpfs } = mount;
  return {
    Type: mount.Type,
    ...(mount.Source && { Source: mount.Source }),
    Target: mount.Target,
    ...(mount.ReadOnly && { ReadOnly: true }),
    ...(mount.Consistency && { Consistency: mount.Consistency }),
    ...(bind && {
      BindOptions: {
        Propagation: bind.Propagation ?? "",
        NonRecursive: bind.NonRecursive ?? false,
        ...(bind.CreateMountpoint && { CreateMountpoint: true }),
        // Older engines ignore this field. That is safe, because they never make a mount read-only recursively.
        ...(bind.ReadOnlyNonRecursive && { ReadOnlyNonRecursive: true }),
        ...(bind.ReadOnlyForceRecursive && { ReadOnlyForceRecursive: true }),
      },
    }),
    ...(volume && {
      VolumeOptions: {
        NoCopy: volume.NoCopy ?? false,
        Labels: volume.Labels ?? {},
        ...(volume.Subpath && { Subpath: volume.Subpath }),
        ...(volume.DriverConfig && {
          DriverConfig: { Name: volume.DriverConfig.Name ?? "", Options: volume.DriverConfig.Options ?? {} },
        }),
      },
    }),
    ...(tmpfs && { TmpfsOptions: { SizeBytes: tmpfs.SizeBytes ?? 0, Mode: tmpfs.Mode ?? 0 } }),
  };
}

/** Builds HostConfig.Tmpfs, which maps each target to its mount options. */
export function buildTmpfsOptions(mounts: readonly Mount[]): Readonly<Record<string, string>> | undefined {
  if (mounts.length === 0) return undefined;
  return Object.fromEntries(
    mounts.map(({ Target, ReadOnly, TmpfsOptions: options }) => {
      const parts = [
        ...(ReadOnly ? ["ro"] : []),
        ...(options?.SizeBytes ? [`size=${options.SizeBytes}`] : []),
        ...(options?.Mode ? [`mode=${options.Mode.toString(8)}`] : []),
        ...(options?.Options ?? []).map((pair) => pair.join("=")),
      ];
      return [Target, parts.filter((part) => part !== "").join(",")];
    }),
  );
}
