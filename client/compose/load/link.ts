import { cut } from "../../text/strings.ts";
import type { Service } from "../schema/compose-file.ts";
import { addError, type SourceLocation, warn } from "../source-location.ts";

type Services = Readonly<Record<string, Service>>;

/** A service's DNS alias on some of its networks. */
interface Alias {
  readonly target: string;
  readonly networks: readonly string[];
  readonly name: string;
}

interface LinkContext {
  readonly services: Services;
  /** The names of services in inactive profiles. */
  readonly disabled: readonly string[];
  readonly locate: (service: string) => SourceLocation;
}

/**
 * Removes `links`, because services on the same network can already resolve each other by name. Each link alias becomes
 * a network alias. Every service on the network can resolve that alias.
 */
export function convertLinksToAliases(context: LinkContext): Services {
  const { services, locate } = context;
  const links = Object.entries(services).flatMap(([from, { links: declaredLinks = [] }]) =>
    declaredLinks.flatMap((link) => parseLink(from, link, context).map((alias) => ({ from, alias }))),
  );
  const aliases = links.map(({ alias }) => alias).filter(({ name, target }) => name !== target);
  const owners = indexDnsNames(services, aliases);
  for (const { from, alias } of links) {
    const { target, networks, name } = alias;
    const nameOwners = networks.flatMap((network) => [...(owners.get(`${network} ${name}`) ?? [])]);
    const other = nameOwners.find((owner) => owner !== target);
    if (other === undefined) continue;
    addError(
      locate(from),
      `cannot use "${name}" as an alias for ${target}: it already refers to ${other} on their shared network`,
    );
  }
  const aliasesByTarget = Map.groupBy(aliases, ({ target }) => target);
  const entries = Object.entries(services).map(([name, { links: _, ...service }]): [string, Service] => {
    return [name, (aliasesByTarget.get(name) ?? []).reduce(withAlias, service)];
  });
  return Object.fromEntries(entries);
}

function parseLink(from: string, link: string, { services, disabled, locate }: LinkContext): readonly Alias[] {
  const { key: target, value: name = target } = cut(link, ":");
  const linkedService = Object.hasOwn(services, target) ? services[target] : undefined;
  if (linkedService === undefined) {
    if (!disabled.includes(target)) addError(locate(from), `undefined service "${target}"`);
    return [];
  }
  const sourceNetworks = getNetworkKeys(services[from] ?? {});
  const networks = getNetworkKeys(linkedService).filter((network) => sourceNetworks.includes(network));
  if (networks.length > 0) return [{ target, networks, name }];
  warn(locate(from), `"${name}" will not resolve: ${from} and ${target} do not share a network`);
  return [];
}

/** Maps "<network> <name>" to the services that have that DNS name on the network. */
function indexDnsNames(services: Services, links: readonly Alias[]): ReadonlyMap<string, ReadonlySet<string>> {
  const owners = new Map<string, Set<string>>();
  const add = ({ target, networks, name }: Alias): void => {
    for (const network of networks) {
      const key = `${network} ${name}`;
      owners.set(key, (owners.get(key) ?? new Set()).add(target));
    }
  };
  for (const [target, service] of Object.entries(services)) {
    for (const network of getNetworkKeys(service)) {
      const names = [target, ...(service.networks?.[network]?.aliases ?? [])];
      for (const name of names) add({ target, networks: [network], name });
    }
  }
  links.forEach(add);
  return owners;
}

export function getNetworkKeys(service: Service): readonly string[] {
  if (service.network_mode !== undefined) return [];
  const networkKeys = Object.keys(service.networks ?? {});
  return networkKeys.length === 0 ? ["default"] : networkKeys;
}

export function withAlias(service: Service, { networks, name }: Alias): Service {
  const entries = getNetworkKeys(service).map((network) => {
    const settings = service.networks?.[network] ?? null;
    const { aliases = [] } = settings ?? {};
    const needsAlias = networks.includes(network) && !aliases.includes(name);
    return [network, needsAlias ? { ...settings, aliases: [...aliases, name] } : settings] as const;
  });
  return { ...service, networks: Object.fromEntries(entries) };
}
