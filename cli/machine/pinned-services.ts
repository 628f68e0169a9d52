import type { Api } from "../../client/api/api.ts";
import { escapeLine } from "../../client/text/escape.ts";
import type { Service } from "../../model/api/responses.ts";
import { isGlobal } from "../../model/cluster/replica.ts";
import { isAnonymousVolumeName } from "../../model/cluster/volume.ts";
import { volumeAffinityLabel } from "../../model/labels/volume-affinity.ts";
import { isHostPath } from "../../model/volume/data-mount.ts";

/** Lists the services that stay on their node for a host path, or for an anonymous volume that an upgrade has adopted. */
export async function describePinnedServices(api: Pick<Api, "get">): Promise<readonly string[]> {
  const [copies, services] = await Promise.all([
    api.get("/skein/v1/volumes"),
    api.get<readonly Service[]>("/services"),
  ]);
  const names = new Set(
    services.flatMap(({ Spec }) => (isGlobal(Spec) || Spec.Labels[volumeAffinityLabel] === "off" ? [] : Spec.Name)),
  );
  const lines = copies.flatMap(({ Name, Hostname, Content, Services, Tasks }) => {
    const holds = isHostPath(Name) ? Content !== "remote" : isAnonymousVolumeName(Name) && Content === "data";
    if (!holds) return [];
    const data = isHostPath(Name) ? Name : `anonymous volume ${Name.slice(0, 12)}`;
    // `Services` includes those that mount the same path on another node.
    const users = Services.filter((name) => names.has(name) && Tasks.some((task) => task.Name.startsWith(`${name}.`)));
    return users.map((name) => escapeLine(`  ${name} on ${Hostname} (${data})`));
  });
  if (lines.length === 0) return [];
  return [
    "These services stay on their node, because their data is there:",
    ...lines.sort(),
    `If a service may start elsewhere without its data, set the label ${volumeAffinityLabel}=off.`,
  ];
}
