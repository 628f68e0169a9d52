import { stringify } from "yaml";
import { omit } from "../../../base/collections.ts";
import type { Network } from "../../../model/api/responses.ts";
import { isReservation } from "../../../model/http/reservation.ts";
import { dependsOnLabel } from "../../../model/labels/stack.ts";
import type { NetworkSpec } from "../../../model/network/network.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import { compareStrings } from "../../text/strings.ts";
import { namespaceLabel } from "../convert/stack-plan.ts";
import { isMapping } from "../tree.ts";
import { escapeDollars } from "./serialize.ts";
import { type Declarations, exportService, withoutStackLabels } from "./service.ts";

/** A stored revision has only the specs of its networks. */
type ExportedNetwork = Network | NetworkSpec;

type Section = "networks" | "volumes" | "secrets" | "configs";

/**
 * Exports services as a compose file. Deploying that file under the same stack name normally changes nothing. However,
 * settings that have no compose key cannot be exported. A comment at the top of the file lists those settings. Secrets
 * and configs are declared as external, so the file does not include their contents. `dependencies` maps each
 * service's name to its `depends_on`. Without it, the start order remains a label, as suits a part of a stack.
 */
export function exportCompose(
  specs: readonly ServiceSpec[],
  networks: readonly ExportedNetwork[],
  dependencies?: ReadonlyMap<string, readonly string[]>,
): string {
  const stack = specs[0]?.Labels[namespaceLabel];
  const file = new TopLevelDeclarations(stack, networks);
  const comments: string[] = [];
  const services = specs
    .filter((spec) => !isReservation(spec))
    .toSorted((left, right) => compareStrings(left.Name, right.Name))
    .map((spec) => {
      const key = file.shortName(spec.Name);
      const names = dependencies?.get(spec.Name);
      const Labels = names === undefined ? spec.Labels : omit(spec.Labels, [dependsOnLabel]);
      const service = {
        ...exportService({ ...spec, Labels }, key, file),
        depends_on: names?.map((name) => file.shortName(name)),
      };
      const omitted = [...new Set(file.omitted.splice(0))].join(", ");
      if (omitted !== "")
        comments.push(`# These settings of ${key} cannot be expressed in a compose file: ${omitted}.\n`);
      return [key, service] as const;
    });
  const document = omitEmptyValues({ name: stack, services: Object.fromEntries(services), ...file.sections() });
  // YAML 1.1 parsers misread unquoted values such as "no" and "22:22".
  const options = { lineWidth: 0, aliasDuplicateObjects: false, nullStr: "", compat: "yaml-1.1" };
  return comments.join("") + stringify(escapeDollars(document), options);
}

class TopLevelDeclarations implements Declarations {
  readonly omitted: string[] = [];
  readonly #stack: string | undefined;
  readonly #networks: readonly ExportedNetwork[];
  readonly #objects: { section: Section; name: string; key: string; value: object | null }[] = [];

  constructor(stack: string | undefined, networks: readonly ExportedNetwork[]) {
    this.#stack = stack;
    this.#networks = networks;
  }

  shortName(name: string): string {
    return this.#stack !== undefined && name.startsWith(`${this.#stack}_`) ? name.slice(this.#stack.length + 1) : name;
  }

  declare(section: Section, name: string, settings?: object): string {
    const sectionObjects = this.#objects.filter((object) => object.section === section);
    const existingObject = sectionObjects.find((object) => object.name === name);
    if (existingObject !== undefined) return existingObject.key;
    const usedKeys = new Set(sectionObjects.map((object) => object.key));
    // A volume name may contain a template, so strip any characters that are invalid in a compose key.
    let key = this.shortName(name).replace(/[^\w.-]|^\./g, "");
    while (key === "" || usedKeys.has(key)) key += "_";
    const impliedName = settings === undefined ? key : `${this.#stack}_${key}`;
    const value = { ...(settings ?? { external: true }), name: name === impliedName ? undefined : name };
    this.#objects.push({ section, name, key, value: isSame(value, {}) ? null : value });
    return key;
  }

  network(target: string): string {
    const found = this.#networks.find(
      (network) => network.Name === target || ("Id" in network && network.Id === target),
    );
    const belongsToStack = this.#stack !== undefined && found?.Labels?.[namespaceLabel] === this.#stack;
    return this.declare("networks", found?.Name ?? target, belongsToStack ? exportNetworkSettings(found) : undefined);
  }

  omit(fields: object): void {
    for (const [name, value] of Object.entries(fields)) if (!isSame(value, undefined)) this.omitted.push(name);
  }

  sections(): object {
    const sections = (["networks", "volumes", "secrets", "configs"] as const).map((section) => {
      const objects = this.#objects.filter((object) => object.section === section);
      return [section, Object.fromEntries(objects.map(({ key, value }) => [key, value]))] as const;
    });
    return Object.fromEntries(sections);
  }
}

/**
 * Returns a network's compose settings, or undefined if a compose file cannot create the network. Omits overlay subnets
 * and VXLAN IDs, because the managers usually assign them and a copy of the stack could not reuse them.
 */
function exportNetworkSettings(network: ExportedNetwork): object | undefined {
  const { Driver, ConfigFrom, IPAM, Internal, Attachable, EnableIPv6, Options, Labels } = network;
  if (Driver === "bridge" || ConfigFrom?.Network) return undefined;
  const config = IPAM.Config.map((pool) => ({
    subnet: pool.Subnet,
    gateway: pool.Gateway,
    ip_range: pool.IPRange,
    aux_addresses: pool.AuxiliaryAddresses,
  }));
  const { "com.docker.network.driver.overlay.vxlanid_list": _, ...options } = Options ?? {};
  return {
    ...(Driver !== "overlay" && { driver: Driver, ipam: { config } }),
    internal: Internal || undefined,
    attachable: Attachable || undefined,
    enable_ipv6: EnableIPv6 || undefined,
    driver_opts: options,
    labels: withoutStackLabels(Labels),
  };
}

function omitEmptyValues(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(omitEmptyValues);
  if (!isMapping(value)) return value;
  const nonEmptyEntries = Object.entries(value).filter(([, field]) => !isSame(field, undefined));
  return Object.fromEntries(nonEmptyEntries.map(([key, field]) => [key, omitEmptyValues(field)]));
}
