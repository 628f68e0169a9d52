import { type Loss, toLossName } from "../../../model/cluster/loss.ts";
import { releasedVolumeRetentionMs } from "../../../model/cluster/replica.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import { mountsData } from "../../../model/service/mount-kind.ts";
import { listRevisions } from "../../../model/service/revision.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { isAvailable } from "../../../model/task/task.ts";
import { normalizePath } from "../../../model/volume/data-mount.ts";
import { getImageName } from "../../../model/volume/database.ts";
import { formatVolumeName } from "../../../model/volume/display-name.ts";
import type { IndexedView } from "../../store/reads.ts";
import { createUserLookup } from "../../volume/copies.ts";
import { type LeftData, listReplacedLeftData } from "../service/left-data.ts";
import { listReplacedMounts } from "./data.ts";
import { listMentionedHosts } from "./short-names.ts";
import type { ServiceTransition, Transition } from "./transition.ts";

/*
 * Recognizes a service that is renamed together with its volume in separate writes. `docker stack deploy` prunes first,
 * and then sends the services of the file in random order.
 */

const fix = (from: string): string =>
  `to keep using the data, mount ${from} (in a compose file, set the volume's "name")`;

/** Lists the data of removed services that a new service replaces with an empty volume. */
export function listPrunedData(transition: Transition, { name, before, after }: ServiceTransition): readonly Loss[] {
  if (before !== undefined || after === undefined) return [];
  return listReplacedLeftData(transition.before, after)
    .filter((data) => !isMountedAgain(transition.after, data) && !isStackRecreated(transition.after, data))
    .map(({ former: { service, source }, mount }) => ({
      Kind: "data",
      Name: toLossName("data", source),
      Service: name,
      Message: `service ${name} replaces the removed service ${service}, and starts on the empty volume ${formatVolumeName(mount.Source ?? "", after.spec)}. The current data stays in ${source}: ${fix(source)}`,
    }));
}

/** A backup job that mounts the volume at another path does not take the place of the database. */
function isMountedAgain(view: IndexedView, { copy, former }: LeftData): boolean {
  return createUserLookup(view)(copy)
    .flatMap((user) => getRequestedService(user).spec.TaskTemplate.ContainerSpec.Mounts ?? [])
    .some(({ Target }) => normalizePath(Target) === former.target);
}

/** Unlike `--prune`, `stack rm` also removes the networks. The next deploy is then the first deploy of a stack. */
function isStackRecreated(view: IndexedView, { former }: LeftData): boolean {
  const own = [...view.networks()].filter(
    ({ spec, removedAt }) => spec.Labels[stackLabel] === former.stack && removedAt === undefined,
  );
  return own.length > 0 && own.every(({ meta }) => meta.createdAt > former.removedAt);
}

interface Replacement {
  readonly old: ConfiguredService;
  readonly successor: ConfiguredService;
}

/**
 * Without `--prune`, the old service keeps running, and the new service looks like a second database. It replaces the
 * old service only if it takes that service's name or a client. The later of the two writes is refused.
 */
export function listBypassedData({ after: view, changed }: Transition): readonly Loss[] {
  const losses = changed.flatMap(({ name: Service, before, after }) => {
    if (after === undefined) return [];
    const replacements = before === undefined ? listReplacedBy(view, after) : listSwitches(view, before.spec, after);
    return replacements
      .filter((replacement) => isRename(view, replacement))
      .flatMap(({ old, successor }) =>
        listReplacedMounts(old, successor).map(({ from, to }): Loss => {
          const Message = `service ${successor.spec.Name} gets the clients of ${old.spec.Name}, but has the empty or other data of ${to}: ${fix(from)}, and deploy with --prune`;
          return { Kind: "data", Name: toLossName("data", from), Service, Message };
        }),
      );
  });
  return [...new Map(losses.map((loss) => [loss.Name, loss])).values()];
}

/** The switch from a failed server to a replica is an emergency fix. */
function isRename(view: IndexedView, { old, successor }: Replacement): boolean {
  return (
    old.id !== successor.id &&
    getImageName(old.spec) === getImageName(successor.spec) &&
    [...view.tasksOfService(old.id)].some(isAvailable)
  );
}

function listReplacedBy(view: IndexedView, successor: ConfiguredService): readonly Replacement[] {
  const { Labels, TaskTemplate } = successor.spec;
  if (!mountsData(TaskTemplate)) return [];
  const aliases = (TaskTemplate.Networks ?? []).flatMap(({ Aliases = [] }) => Aliases);
  const key = successor.spec.Name.slice(`${Labels[stackLabel]}_`.length);
  // A refused deploy has left its clients updated, and its retry may have updated them again.
  const switches = view
    .find("service", "stack", Labels[stackLabel] ?? "")
    .filter(({ removedAt }) => removedAt === undefined)
    .map(getRequestedService)
    .filter(({ spec }) => listMentionedHosts(spec, key).length > 0)
    .flatMap((client) => listRevisions(client).flatMap(({ spec }) => listSwitches(view, spec, client)));
  return [
    ...findServices(view, successor.spec, aliases).map((old) => ({ old, successor })),
    ...switches.filter((replacement) => replacement.successor.id === successor.id),
  ];
}

/** Pairs the services to which a client no longer connects with the new services to which it connects instead. */
function listSwitches(view: IndexedView, older: ServiceSpec, client: ConfiguredService): readonly Replacement[] {
  const [before, after] = [new Set(listMentionedHosts(older)), new Set(listMentionedHosts(client.spec))];
  const listServers = (hosts: ReadonlySet<string>, others: ReadonlySet<string>): readonly ConfiguredService[] =>
    findServices(
      view,
      client.spec,
      [...hosts].filter((host) => !others.has(host)),
    ).filter(({ spec }) => mountsData(spec.TaskTemplate));
  const dropped = listServers(before, after);
  const changedAt = client.revision?.at ?? client.meta.createdAt;
  return listServers(after, before)
    .filter(({ meta }) => changedAt - meta.createdAt < releasedVolumeRetentionMs)
    .flatMap((successor) => dropped.map((old) => ({ old, successor })));
}

/** Resolves short and full names within the stack of `spec`. */
function findServices(view: IndexedView, spec: ServiceSpec, hosts: readonly string[]): readonly ConfiguredService[] {
  const stack = spec.Labels[stackLabel];
  return hosts
    .flatMap((host) => view.serviceByName(`${stack}_${host}`) ?? view.serviceByName(host) ?? [])
    .filter((service) => service.spec.Labels[stackLabel] === stack)
    .map(getRequestedService);
}
