import { isInRange, parseIpRange } from "../../../base/ip/range.ts";
import { flatMapPausably, type Pausable } from "../../../base/pausable.ts";
import { type Loss, toLossName } from "../../../model/cluster/loss.ts";
import type { Labels } from "../../../model/cluster/meta.ts";
import { listAccessLabels, listLabeledRoutes, listWeakenedUrls } from "../../../model/http/serving-route.ts";
import { parsePublishOn, publishOnLabel } from "../../../model/labels/load-balancing.ts";
import { getRoutes, listUrlSharers } from "../../store/routes.ts";
import type { ServiceTransition, Transition } from "./transition.ts";

/** Lists the URLs and published ports that more clients can reach after the write. */
export function* listLostAccess(transition: Transition): Pausable<readonly Loss[]> {
  return [...(yield* listOpenedRoutes(transition)), ...transition.changed.flatMap(listOpenedPorts)];
}

/** Compares the routes of all changed services at once, because a URL can move from one service to another. */
function* listOpenedRoutes({ before: view, changed }: Transition): Pausable<readonly Loss[]> {
  const routed = changed.filter(({ before, after }) => getRoutes(before).length + getRoutes(after).length > 0);
  const owners = new Map<Labels, string>();
  for (const { name, before, after } of routed)
    for (const service of [before, after]) if (service !== undefined) owners.set(service.spec.Labels, name);
  const sharers = new Set(
    yield* flatMapPausably(routed, ({ before, after }) => {
      const spec = (after ?? before)?.spec;
      return spec === undefined ? [] : listUrlSharers(view, before, spec).filter((labels) => !owners.has(labels));
    }),
  );
  const weakened = listWeakenedUrls(
    yield* flatMapPausably(routed, ({ before }) => listLabeledRoutes(before?.spec.Labels ?? {})),
    yield* flatMapPausably(routed, ({ after }) => listLabeledRoutes(after?.spec.Labels ?? {})),
    yield* flatMapPausably(sharers, listLabeledRoutes),
  );
  const bySource = [...Map.groupBy(weakened, ({ source }) => source).values()];
  const pairs = bySource.flatMap((urls) => [...Map.groupBy(urls, ({ fallback }) => fallback).values()]);
  return yield* flatMapPausably(pairs, ([url, ...more]) => {
    if (url === undefined) return [];
    const { host, path, source, fallback, keys } = url;
    const subject = path === "/" ? host : host + path;
    const urls = more.length === 0 ? subject : `${subject} and ${more.length} more`;
    const remaining = new Map(listAccessLabels(fallback.labels, fallback.route.name));
    const Service = owners.get(source.labels) ?? owners.get(fallback.labels) ?? "";
    return keys.flatMap((key): readonly Loss[] => {
      const allow = key === "allow" ? remaining.get(key) : undefined;
      // Other passwords or another sign-in service still restrict the route.
      if (allow === undefined && remaining.has(key)) return [];
      const added = allow === undefined ? [] : listOutside(allow.split(","), source.route.allow ?? []);
      const Message =
        allow === undefined
          ? `service ${Service} opens ${urls}, which is protected by ${key}: to keep the protection, set ${key} on the route that serves it`
          : `service ${Service} opens ${urls} to ${added.join(", ")}: to keep the protection, restore the allow list`;
      return [{ Kind: "access", Name: toLossName("access", [subject, key, ...added].join("+")), Service, Message }];
    });
  });
}

function listOpenedPorts({ name, before, after }: ServiceTransition): readonly Loss[] {
  if (before === undefined || after === undefined) return [];
  const [old, next] = [before, after].map(({ spec }) => parsePublishOn(spec.Labels));
  const published = new Set(before.spec.EndpointSpec?.Ports?.map(({ TargetPort }) => TargetPort));
  const ports = (after.spec.EndpointSpec?.Ports ?? [])
    .map((port) => port.TargetPort)
    .filter((port) => published.has(port));
  if (old === undefined || ports.length === 0) return [];
  const added = listOutside(next ?? ["all"], old);
  if (added.length === 0) return [];
  const Message = `service ${name} publishes port ${[...new Set(ports)].join(", ")} on ${next === undefined ? "all addresses" : added.join(", ")} instead of only ${old.join(", ")}: to keep the restriction, restore the address of the port, or the label ${publishOnLabel}`;
  return [{ Kind: "access", Name: toLossName("access", [name, "ports", ...added].join("+")), Service: name, Message }];
}

/** Returns the addresses and subnets that are within none of the `allowed` blocks. */
function listOutside(blocks: readonly string[], allowed: readonly string[]): readonly string[] {
  const ranges = allowed.flatMap((block) => parseIpRange(block) ?? []);
  return blocks
    .map((block) => block.trim())
    .filter((block) => {
      const own = parseIpRange(block);
      return !own || !ranges.some((range) => range.prefix <= own.prefix && isInRange(`${own.address}`, range));
    });
}
