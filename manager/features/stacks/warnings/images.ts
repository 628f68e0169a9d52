import type { View } from "../../../../model/cluster/view.ts";
import { needsImageStore } from "../../../../model/image/lookup.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { isDatabaseDirectory } from "../../../../model/volume/database.ts";

/** An image that was built or pushed is usually the user's application, whose volumes hold plain files such as uploads. */
export function hasOnlyOwnFiles(view: View, spec: ServiceSpec, sources: readonly string[]): boolean {
  const { TaskTemplate, Labels } = spec;
  const names = new Set(sources);
  const mounts = (TaskTemplate.ContainerSpec.Mounts ?? []).filter(({ Source = "" }) => names.has(Source));
  return (
    needsImageStore(view, { spec: TaskTemplate, serviceLabels: Labels }) &&
    !mounts.some((mount) => isDatabaseDirectory(spec, mount))
  );
}
