import type { VolumeDetails } from "../../model/api/volume-responses.ts";
import { type Api, getIfAllowed } from "../api/api.ts";
import type { ServiceSpec } from "../api/service-spec.ts";
import { namespaceLabel } from "../compose/convert/stack-plan.ts";
import { escapeLine } from "../text/escape.ts";
import type { Deployment } from "./request.ts";

/** Checks the volumes that the stack mounts for the first time, as in a migration from Docker Compose. */
export async function listAdoptedVolumeWarnings(
  api: Api,
  { services, existing }: Pick<Deployment, "services" | "existing">,
): Promise<readonly string[]> {
  const listMounts = ({ TaskTemplate }: ServiceSpec) => TaskTemplate.ContainerSpec.Mounts ?? [];
  const known = new Set(existing.flatMap(({ Spec }) => listMounts(Spec)).map(({ Source }) => Source));
  const added = services
    .flatMap(({ spec }) => listMounts(spec))
    .filter(({ Type, Source }) => Type === "volume" && Source && !Source.includes("{{") && !known.has(Source));
  const all = added.length === 0 ? undefined : await getIfAllowed<VolumeDetails["Copies"]>(api, "/skein/v1/volumes");
  if (all === undefined) return [];
  const checks = [...Map.groupBy(added, ({ Source = "" }) => Source)].flatMap(([name, mounts]) => {
    if (all.some(({ Name }) => Name === name)) return [];
    const isExternal = mounts.every(({ VolumeOptions }) => VolumeOptions?.Labels?.[namespaceLabel] === undefined);
    return isExternal
      ? [`no node reports the external volume ${name}, so it starts empty: check the name with "skein volume ls"`]
      : [];
  });
  return checks.map((warning) => escapeLine(`warning: ${warning}`));
}
