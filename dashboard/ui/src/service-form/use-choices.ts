import { useMemo } from "react";
import type { Network } from "../../../../model/api/responses.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { useNetworks } from "../compose/networks.ts";
import { useClusterSelector } from "../data/live.ts";
import { useFetch } from "../data/use-fetch.ts";
import type { Catalog, NamedObject } from "./spec/lists.ts";

/** The objects and settings that the server would accept from this user. */
export interface Choices {
  /** The objects that the user may attach, and the networks that the service already uses. */
  readonly catalog: Catalog;
  readonly attachableNetworks: readonly NamedObject[];
  /** Whether the user may use settings that give root access to a node, such as bind mounts. */
  readonly isPrivileged: boolean;
}

/** The API lists only the objects that the user may see, so other stacks' objects need no filter here. */
export function useChoices(spec: ServiceSpec): Choices {
  const isPrivileged = useClusterSelector(({ caller }) => caller?.role === "admin" || caller?.privileged === true);
  const secrets = useNamedObjects("secret");
  const configs = useNamedObjects("config");
  const { data: listed } = useFetch<readonly Network[]>("/networks", useNamedObjects("network"));
  const { data: attached } = useNetworks(useMemo(() => [spec], [spec]));
  return useMemo(() => {
    const toNamedObject = ({ Id, Name }: Network): NamedObject => ({ id: Id, name: Name });
    const used = (attached ?? []).map(toNamedObject);
    const allowedNetworks = (listed ?? []).filter(
      ({ Scope, Driver, Ingress }) => Scope === "swarm" && !Ingress && (isPrivileged || Driver === "overlay"),
    );
    // The API does not list the cluster's record of the host network, but accepts its name.
    const host = used.find(({ name }) => name === "host") ?? { id: "host", name: "host" };
    const attachableNetworks = [...sortByName(allowedNetworks.map(toNamedObject)), ...(isPrivileged ? [host] : [])];
    const catalog = {
      network: [...attachableNetworks, ...used],
      secret: secrets,
      config: configs,
    };
    return { catalog, attachableNetworks, isPrivileged };
  }, [listed, attached, secrets, configs, isPrivileged]);
}

/** The live tables are changed in place, so this hook compares their IDs to detect added and removed objects. */
function useNamedObjects(kind: keyof Catalog): readonly NamedObject[] {
  const ids = useClusterSelector(({ tables }) => [...tables[kind].keys()].join());
  const table: ReadonlyMap<string, NamedObject> = useClusterSelector(({ tables }) => tables[kind]);
  return useMemo(() => sortByName(ids.split(",").flatMap((id) => table.get(id) ?? [])), [ids, table]);
}

function sortByName(objects: Iterable<NamedObject>): readonly NamedObject[] {
  return [...objects].sort((left, right) => left.name.localeCompare(right.name));
}
