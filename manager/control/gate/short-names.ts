import { type Loss, toLossName } from "../../../model/cluster/loss.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import { tolerateInvalidSpec } from "../../../model/service/invalid-spec.ts";
import type { Service } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { getNetworks } from "../../store/index.ts";
import type { IndexedView } from "../../store/reads.ts";
import { listNames } from "../service/shared-names.ts";
import type { ServiceTransition, Transition } from "./transition.ts";

/** Lists the short names, such as `db`, by which a client newly reaches another stack on a shared network. */
export function listCrossStackNames(transition: Transition, { before, after }: ServiceTransition): readonly Loss[] {
  const list = (view: IndexedView, service: Service | undefined): readonly Loss[] =>
    service === undefined ? [] : tolerateInvalidSpec(() => listUsesOf(view, service), []);
  const uses = list(transition.after, after);
  // The stored service may lack the names of its file, although its uses are not new.
  const known =
    uses.length === 0
      ? []
      : list(transition.before, before && { ...before, ...(after?.composeFile && { composeFile: after.composeFile }) });
  return [...new Map(uses.map((use) => [use.Name, use])).values()].filter(
    ({ Name }) => !known.some((old) => old.Name === Name),
  );
}

/** `service` is either the client or the server. The messages name no service of another stack, which may be hidden. */
function listUsesOf(view: IndexedView, service: Service): readonly Loss[] {
  const { Name: Service, Labels } = service.spec;
  const stack = Labels[stackLabel];
  if (stack === undefined) return [];
  const toLoss = (name: string, Message: string): Loss => ({
    Kind: "access",
    Name: toLossName("access", `${Service}+${name}`),
    Service,
    Message,
  });
  return getNetworks(getRequestedService(service)).flatMap(({ Target }) => {
    if (view.get("network", Target)?.spec.Labels[stackLabel] === stack) return [];
    const others = view
      .find("service", "network", Target)
      .filter((other) => other.removedAt === undefined && other.spec.Labels[stackLabel] !== stack);
    // Without the names of the file, the stack's own service of that name may only be deployed later.
    const servers = service.composeFile?.names === undefined ? [] : others;
    // A restricted name takes no traffic from another service.
    const clients = service.restrictedNames === undefined ? others : [];
    return [
      ...servers
        .flatMap((server) => listUsedName(view, service, server, Target))
        .map((name) =>
          toLoss(
            name,
            `service ${Service} connects to "${name}", which its own stack does not define, so it would reach another stack: use the full name of the intended service`,
          ),
        ),
      ...clients
        .flatMap((client) => listUsedName(view, client, service, Target))
        .map((name) =>
          toLoss(
            name,
            `service ${Service} would get the connections of another stack to "${name}": rename the service, or use the full name in that stack`,
          ),
        ),
    ];
  });
}

function listUsedName(view: IndexedView, client: Service, server: Service, network: string): readonly string[] {
  const { Name, Labels } = server.spec;
  const name = Name.slice(`${Labels[stackLabel]}_`.length);
  const hasName = getNetworks(getRequestedService(server)).some(
    ({ Target, Aliases }) => Target === network && Aliases?.includes(name),
  );
  return hasName && mentionsHost(client, name) && !isDefinedInStack(view, client, name) ? [name] : [];
}

function mentionsHost(service: Service, name: string): boolean {
  return listMentionedHosts(getRequestedService(service).spec, name).includes(name);
}

/**
 * Recognizes `NAME:5432`, `//NAME`, `user@NAME` and `DB_HOST=NAME`, but not a value such as `DRIVER=redis`. Searches
 * only the values that contain `filter`.
 */
export function listMentionedHosts({ TaskTemplate }: ServiceSpec, filter = ""): readonly string[] {
  const { Env = [], Command = [], Args = [] } = TaskTemplate.ContainerSpec;
  const hosts = /(?:\/\/|@|host\w{0,20}=)([\w.-]+)(?=$|[\s/,?;]|:\d)|(?:^|[\s=,])([\w.-]+):\d/gi;
  return [...Env, ...Command, ...Args]
    .filter((text) => text.includes(filter))
    .flatMap((text) => [...text.matchAll(hosts)].flatMap((match) => match[1] ?? match[2] ?? []));
}

function isDefinedInStack(view: IndexedView, client: Service, name: string): boolean {
  const stack = client.spec.Labels[stackLabel];
  return (stack === undefined ? [] : view.find("service", "stack", stack)).some(
    (sibling) => sibling.composeFile?.names?.includes(name) || listNames(sibling).some((entry) => entry.name === name),
  );
}
