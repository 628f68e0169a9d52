import type { Loss } from "../../../../model/cluster/loss.ts";
import { toLossName } from "../../../../model/cluster/loss.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { isAnonymousVolumeName, volumeId } from "../../../../model/cluster/volume.ts";
import { getNodeName } from "../../../../model/node/description.ts";
import { isDataMount } from "../../../../model/service/mount-kind.ts";
import { isScratchPath } from "../../../../model/service/mount-paths.ts";
import { omitIgnoredData } from "../../../../model/service/outside-data.ts";
import { isJob } from "../../../../model/service/service.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import {
  type ComposeContainer,
  type ComposeMount,
  type ComposeProject,
  listReplacedContainers,
  type UnusedComposeVolume,
} from "../../../../model/stack/compose-takeover.ts";
import { servesTasks } from "../../../../model/volume/copy-state.ts";
import { isHostPath, normalizePath } from "../../../../model/volume/data-mount.ts";
import { listDifferences } from "./differences.ts";
import { listAdoptedVolumes } from "./store.ts";

interface Subject {
  readonly stack: string;
  readonly project: ComposeProject;
  readonly hostname: string;
  readonly specs: readonly ServiceSpec[];
}

/** One of the project's data mounts. */
export interface ProjectData extends ComposeMount {
  readonly container: ComposeContainer;
  readonly spec: ServiceSpec | undefined;
  readonly isKept: boolean;
}

export function listProjectData({ project, specs }: Pick<Subject, "project" | "specs">): readonly ProjectData[] {
  return project.containers.flatMap((container) => {
    const spec = specs.find((each) => listReplacedContainers(project, each).includes(container));
    const slot = spec === undefined ? 0 : listReplacedContainers(project, spec).indexOf(container) + 1;
    const isKept = ({ source, target }: ComposeMount): boolean => {
      if (spec === undefined) return false;
      const hasSlot = slot <= Math.max(1, spec.Mode.Replicated?.Replicas ?? 1);
      if (hasSlot && listAdoptedVolumes(container, spec).some(({ name }) => name === source)) return true;
      return (spec.TaskTemplate.ContainerSpec.Mounts ?? []).some(
        ({ Source = "", Target = "" }) =>
          (isHostPath(Source) ? normalizePath(Source) : Source) === source && normalizePath(Target) === target,
      );
    };
    return container.mounts
      .filter((mount) => isData(mount, spec))
      .map((mount) => ({ ...mount, container, spec, isKept: isKept(mount) }));
  });
}

function isData({ source, target, isWritable }: ComposeMount, spec: ServiceSpec | undefined): boolean {
  const Type = isHostPath(source) ? "bind" : "volume";
  if (!isDataMount({ Type, Source: source, Target: target, ReadOnly: !isWritable })) return false;
  if (spec !== undefined && omitIgnoredData([{ path: target }], spec).length === 0) return false;
  return !isAnonymousVolumeName(source) || !(isScratchPath(target) || (spec !== undefined && isJob(spec)));
}

export function listTakeoverLosses(subject: Subject): readonly Loss[] {
  const { stack, project, hostname, specs } = subject;
  const data = listProjectData(subject);
  const running = project.containers.filter(({ isRunning }) => isRunning);
  const kept = [...new Set(data.filter(({ isKept }) => isKept).map(describeData))];
  const effects = [
    ...(running.length === 0 ? [] : [`stops the containers ${running.map(({ name }) => name).join(", ")}`]),
    kept.length === 0 ? "keeps no data" : `keeps ${kept.join(", ")}`,
  ];
  const takeover: Loss = {
    Kind: "compose",
    Name: toLossName("compose", project.name),
    Message: `stack ${stack} takes over the Compose project ${project.name} on ${hostname}: it ${effects.join(", and ")}. To deploy a separate copy instead, pass --compose-project none`,
  };
  const hasService = (container: ComposeContainer): boolean =>
    specs.some((spec) => listReplacedContainers(project, spec).includes(container));
  const dropped = new Set(running.filter((container) => !hasService(container)).map(({ service }) => service));
  return [
    // A stopped project under its own name has the volumes that the stack would use anyway.
    ...(running.length === 0 && project.name === stack ? [] : [takeover]),
    ...listNetworkLosses(project),
    ...specs.flatMap((spec) => listDifferences(project, spec)),
    ...[...dropped].map(
      (service): Loss => ({
        Kind: "compose",
        Name: toLossName("compose", `${project.name}_${service}`),
        Message: `the Compose service ${service} stops, and nothing replaces it: to keep it, add it to the file, or enable its profile with --profile`,
      }),
    ),
    ...data.flatMap((each): readonly Loss[] => {
      if (each.isKept || each.spec === undefined) return [];
      const { source, target, container, spec } = each;
      const fix = isAnonymousVolumeName(source) ? `the external volume ${source}` : source;
      const Message = `service ${spec.Name} does not get ${describeData(each)}, which container ${container.name} mounts at ${target}: to keep the data, mount ${fix} there`;
      return [{ Kind: "data", Name: toLossName("data", source), Service: spec.Name, Message }];
    }),
  ];
}

/** Lists the project's data that the stack has left behind since the takeover, by a move or by another mount. */
export function listOutdatedData(view: View, stack: string, specs: readonly ServiceSpec[]): readonly Loss[] {
  const takeover = view.stack(stack)?.takeover;
  if (takeover?.phase !== "done") return [];
  const { project, nodeId } = takeover;
  const outdated = listProjectData({ project, specs }).filter(({ source, spec, isKept }) => {
    const copy = view.volume(volumeId(nodeId, source));
    return spec !== undefined && (!isKept || (copy !== undefined && !servesTasks(copy)));
  });
  if (outdated.length === 0) return [];
  const data = [...new Set(outdated.map(describeData))].join(", ");
  const Message = `the Compose project ${project.name} would start on outdated data, because the stack no longer uses ${data} on ${getNodeName(view, nodeId)}: before you run "docker compose up", bring the current data there, or change Compose's file`;
  return [{ Kind: "compose", Name: toLossName("compose", `${project.name}+data`), Message }];
}

function listNetworkLosses({ name, containers }: ComposeProject): readonly Loss[] {
  const others = [...new Set(containers.flatMap(({ neighbors = [] }) => neighbors))];
  if (others.length === 0) return [];
  const Message = `the containers ${others.join(", ")} and the services can no longer reach each other, because tasks cannot join the bridge network that they share with the project: take over their projects right after this project`;
  return [{ Kind: "compose", Name: toLossName("compose", `${name}+network`), Message }];
}

function describeData({ source, target, container }: ProjectData): string {
  if (isAnonymousVolumeName(source)) return `the anonymous volume at ${target} of ${container.name}`;
  return isHostPath(source) ? `the path ${source}` : `the volume ${source}`;
}

export function describeUnusedVolume(
  stack: string,
  { name, project, key }: UnusedComposeVolume,
  hostname: string,
): Loss {
  return {
    Kind: "data",
    Name: toLossName("data", name),
    Message: `volume ${stack}_${key} would start empty, although the unused volume ${name} of the Compose project ${project} on ${hostname} has files: to use them, set "name: ${name}" for the volume ${key}`,
  };
}
