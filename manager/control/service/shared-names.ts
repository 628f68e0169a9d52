import type { Instant } from "../../../base/clock.ts";
import type { Caller } from "../../../model/cluster/access.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { containerNameLabel } from "../../../model/labels/stack.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import { tolerateInvalidSpec } from "../../../model/service/invalid-spec.ts";
import { listRevisions } from "../../../model/service/revision.ts";
import type { RestrictedName, Service } from "../../../model/service/service.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import type { Draft } from "../../store/draft.ts";
import { getNetworks } from "../../store/index.ts";

/* Handles the short DNS names of stacks that share a network, for clients whose own stack does not define the name. */

type NetworkName = Omit<RestrictedName, "since">;

/** Runs after a service was created or updated. Stores `Service.restrictedNames`, and returns warnings. */
export function checkSharedNames(
  draft: Draft,
  { id, caller }: { readonly id?: string | undefined; readonly caller?: Caller },
  now: Instant,
): readonly string[] {
  const service = id === undefined ? undefined : draft.get("service", id);
  if (service === undefined) return [];
  const before = draft.before("service", service.id);
  if (before === service) return [];
  const isLimited = caller?.stacks !== undefined;
  if (isLimited) recordRestrictedNames(draft, service, before, now);
  // A limited user must not learn about the services of other stacks.
  return isLimited ? [] : tolerateInvalidSpec(() => listAmbiguousUses(draft, service), []);
}

function recordRestrictedNames(draft: Draft, service: Service, before: Service | undefined, now: Instant): void {
  const known = before === undefined ? [] : listNames(before);
  const restrictedNames = listNames(service).flatMap((entry): readonly RestrictedName[] => {
    const isEntry = ({ network, name }: NetworkName): boolean => network === entry.network && name === entry.name;
    return known.some(isEntry) ? (before?.restrictedNames?.filter(isEntry) ?? []) : [{ ...entry, since: now }];
  });
  if (!isSame(restrictedNames, service.restrictedNames ?? [])) draft.put("service", { ...service, restrictedNames });
}

/** Includes the names of older revisions, because a rollback restores them. */
function listNames(service: Service): readonly NetworkName[] {
  const names = listRevisions(service).flatMap(({ spec }) => {
    const { Hostname = "" } = spec.TaskTemplate.ContainerSpec;
    return getNetworks({ spec }).flatMap(({ Target, Aliases = [] }) =>
      [...Aliases, Hostname, spec.Labels[containerNameLabel] ?? ""]
        .filter((name) => name !== "")
        .map((name) => ({ network: Target, name })),
    );
  });
  return [...new Map(names.map((entry) => [`${entry.network}/${entry.name}`, entry])).values()];
}

/** Finds the services that reach another stack by a short name, where `service` is either the client or the server. */
function listAmbiguousUses(draft: Draft, service: Service): readonly string[] {
  const stack = service.spec.Labels[stackLabel];
  if (stack === undefined) return [];
  const warnings = getNetworks(getRequestedService(service)).flatMap(({ Target }) => {
    if (draft.get("network", Target)?.spec.Labels[stackLabel] === stack) return [];
    return draft
      .find("service", "network", Target)
      .filter((other) => other.removedAt === undefined && other.spec.Labels[stackLabel] !== stack)
      .flatMap((other) => [
        ...listUses(draft, other, service, Target),
        // Without the names of the file, the stack's own service of that name may only be deployed later.
        ...(service.composeFile?.names === undefined ? [] : listUses(draft, service, other, Target)),
      ]);
  });
  return [...new Set(warnings)];
}

function listUses(draft: Draft, client: Service, server: Service, network: string): readonly string[] {
  const { Name, Labels } = server.spec;
  const name = Name.slice(`${Labels[stackLabel]}_`.length);
  const hasName = getNetworks(getRequestedService(server)).some(
    ({ Target, Aliases }) => Target === network && Aliases?.includes(name),
  );
  if (!hasName || !mentionsHost(client, name) || isDefinedInStack(draft, client, name)) return [];
  return [
    `service ${client.spec.Name} connects to "${name}", which its own stack does not define, so it can reach ${Name} of another stack: use the full name of the intended service`,
  ];
}

/** Recognizes `NAME:5432`, `//NAME`, `user@NAME` and `DB_HOST=NAME`, but not a value such as `DRIVER=redis`. */
function mentionsHost(service: Service, name: string): boolean {
  const { Env = [], Command = [], Args = [] } = getRequestedService(service).spec.TaskTemplate.ContainerSpec;
  const hosts = /(?:\/\/|@|host\w{0,20}=)([\w.-]+)(?=$|[\s/,?;]|:\d)|(?:^|[\s=,])([\w.-]+):\d/gi;
  return [...Env, ...Command, ...Args].some(
    (text) => text.includes(name) && [...text.matchAll(hosts)].some((match) => (match[1] ?? match[2]) === name),
  );
}

function isDefinedInStack(draft: Draft, client: Service, name: string): boolean {
  const stack = client.spec.Labels[stackLabel];
  return (stack === undefined ? [] : draft.find("service", "stack", stack)).some(
    (sibling) => sibling.composeFile?.names?.includes(name) || listNames(sibling).some((entry) => entry.name === name),
  );
}
