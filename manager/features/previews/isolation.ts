import type { Labels } from "../../../model/cluster/meta.ts";
import { getOwner, ownerLabel } from "../../../model/cluster/nested-stacks.ts";
import { listHostClaims, listRouteReferences } from "../../../model/http/claims.ts";
import { getRouteLabel } from "../../../model/http/route.ts";
import { isProtected, listLabeledRoutes } from "../../../model/http/serving-route.ts";
import { getStackName } from "../../../model/image/lookup.ts";
import { parsePublishOn } from "../../../model/labels/load-balancing.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import { isDatabasePort } from "../../../model/network/database-ports.ts";
import type { NetworkSpec } from "../../../model/network/network.ts";
import { classifyMount } from "../../../model/service/mount-kind.ts";
import type { Mount, ServiceSpec } from "../../../model/service/spec.ts";
import { expandServiceName } from "../../../model/service/volume-name.ts";
import { invalid, precondition, type SkeinError } from "../../../model/shared/error.ts";
import { asId } from "../../../model/shared/id.ts";
import { getPreviewScope, previewFileName } from "../../../model/shared/preview.ts";
import { findPreview, type Preview } from "../../../model/stack/preview.ts";
import { AuthorizationError } from "../../authz/rbac/errors.ts";
import { listSpecPrivileges } from "../../authz/rbac/privileges.ts";
import { getNetworks } from "../../store/index.ts";
import type { IndexedView } from "../../store/reads.ts";
import { findReferencedSecretOrConfig } from "../../store/routes.ts";
import type { ServiceCheck } from "../feature.ts";
import { delaysDrains, listDisabledLabels, reservesCapacity } from "./specs.ts";

/* The rules that keep a preview away from other stacks. They apply to admins too, because a pull request writes the file. */

export interface Subject {
  readonly view: IndexedView;
  readonly stack: string;
  readonly preview: Preview;
}

const problemsMax = 10;

/** Checks every spec that is stored, so that no command can bypass the rules after the deploy. */
export function checkService(view: IndexedView, spec: ServiceSpec, { service }: ServiceCheck): readonly string[] {
  const [stack, preview] = [getStackName(spec.Labels), findPreview(view, spec.Labels)];
  const before = service?.spec.Labels;
  if (before !== undefined && getStackName(before) !== stack && (preview ?? findPreview(view, before)) !== undefined)
    throw invalid(`service ${spec.Name} cannot be moved into or out of a preview: create a new service instead`);
  if (preview === undefined) return [];
  if (preview.removal !== undefined)
    throw precondition(`preview ${stack} is being removed: deploy it again with "skein stack deploy --preview"`);
  const [label] = listDisabledLabels(spec, preview);
  if (label !== undefined)
    throw invalid(`label ${label}: a preview has no backups, standby copies or active schedules; remove the label`);
  if (reservesCapacity(spec))
    throw invalid("Resources.Reservations: a preview cannot reserve CPU or memory; set a limit instead");
  if (delaysDrains(spec) && !(service !== undefined && delaysDrains(service.spec)))
    throw invalid("a preview must not delay a drain: set the label skein.min-available=0");
  const problems = listServiceProblems({ view, stack, preview }, spec);
  if (problems.length > 0) throw createIsolationError(stack, problems);
  return [];
}

/** The problems repeat only the names in the request, so the error needs no redaction. */
export function createIsolationError(stack: string, problems: readonly string[]): SkeinError {
  const distinct = [...new Set(problems)];
  const more = distinct.length > problemsMax ? [`and ${distinct.length - problemsMax} more`] : [];
  const lines = [...distinct.slice(0, problemsMax), ...more].map((line) => `\n- ${line}`);
  const reason = `preview ${stack} must be isolated from production. Change ${previewFileName}:${lines.join("")}`;
  return new AuthorizationError("INVALID", { reason });
}

/** Checks a network, secret or config that a deploy creates. With another name, the deploy could adopt an existing object. */
export function listNameProblems(stack: string, kind: string, { Name }: { readonly Name: string }): readonly string[] {
  return Name.startsWith(`${stack}_`)
    ? []
    : [`${kind} ${Name} has a fixed name: under ${kind}s, set "name: !reset null"`];
}

/** Only one network can have a subnet, so a preview could block the deploy of production. */
export function listSubnetProblems({ Name, IPAM }: NetworkSpec): readonly string[] {
  return IPAM.Config.flatMap(({ Subnet }) =>
    Subnet ? `network ${Name} has the fixed subnet ${Subnet}: under networks, set "ipam: !reset null"` : [],
  );
}

/** The spec may refer to objects by name or by ID. */
export function listServiceProblems(subject: Subject, spec: ServiceSpec): readonly string[] {
  const { stack } = subject;
  if (!spec.Name.startsWith(`${stack}_`)) return [`service ${spec.Name}: the name must begin with "${stack}_"`];
  const problems = [
    ...listHostProblems(subject, spec),
    ...listPortProblems(subject, spec),
    ...(spec.TaskTemplate.ContainerSpec.Mounts ?? []).flatMap(
      (mount) => findMountProblem(stack, spec.Name, mount) ?? [],
    ),
    ...(subject.preview.parentData === undefined ? [] : listExposureProblems(spec)),
    ...listReferenceProblems(subject, spec),
    ...listPrivilegeProblems(subject, spec),
  ];
  return problems.map((problem) => `services.${spec.Name.slice(stack.length + 1)}: ${problem}`);
}

function listPortProblems(
  { preview }: Subject,
  { EndpointSpec, Labels, TaskTemplate }: ServiceSpec,
): readonly string[] {
  // The advice of a random port must neither be rejected next, nor drop the address of a private port.
  const isPrivate = preview.parentData !== undefined || parsePublishOn(Labels) !== undefined;
  return (EndpointSpec?.Ports ?? []).flatMap((port) => {
    const { PublishedPort, TargetPort = 0 } = port;
    const mayBePublic = !isPrivate && !isDatabasePort(port, TaskTemplate.ContainerSpec.Image);
    const random = mayBePublic ? `, or "ports: !override [${TargetPort}]" for a random port` : "";
    return PublishedPort ? `port ${PublishedPort} is fixed: set "ports: !reset []"${random}` : [];
  });
}

function listHostProblems({ view, stack, preview }: Subject, spec: ServiceSpec): readonly string[] {
  const name = stack.slice(preview.parent.length + 2);
  return listHostClaims(getServiceSettings(spec).routes).flatMap(({ label, host }) => {
    const labels = host.split(".");
    // The registered domain does not count, because it is the same for all hosts.
    const subdomains = labels.slice(0, Math.max(1, labels.length - 2));
    const key = label.replace("skein.", "x-skein.");
    const fix = label.endsWith(".redirect-from")
      ? `set ${key} to "off"`
      : `set ${key} to a host such as "\${SKEIN_PREVIEW}.preview.${labels.slice(-2).join(".")}"`;
    if (!subdomains.some((each) => `-${each}-`.includes(`-${name}-`)))
      return `host ${host} lacks the preview's name: ${fix}`;
    // A pull request chooses the name, so a preview named www could otherwise take a host that production will need.
    if (!/\bpreviews?\b/.test(host)) return `host ${host} lacks the word "preview": ${fix}`;
    const isTaken = view.find("service", "host", host).some((other) => getStackName(other.spec.Labels) !== stack);
    return isTaken ? `host ${host} belongs to another stack: change ${key}, or choose another preview name` : [];
  });
}

/** A preview runs unreviewed code under a guessable name, so it must not serve production's data to everyone. */
function listExposureProblems(spec: ServiceSpec): readonly string[] {
  const cause = "would make the data from --from-backup public";
  const openRoutes = listLabeledRoutes(spec.Labels).filter((route) => !isProtected(route));
  return [
    ...openRoutes.map(({ route: { name, hosts } }) => {
      const key = getRouteLabel(name, "allow").replace("skein.", "x-skein.");
      return `the route for ${hosts[0]} ${cause}: set ${key} to your IP address, or add "auth" or "forward-auth"`;
    }),
    ...(spec.EndpointSpec?.Ports ?? []).map(
      ({ TargetPort }) => `port ${TargetPort} ${cause}: set "ports: !reset []", and use "skein port-forward"`,
    ),
  ];
}

function findMountProblem(stack: string, serviceName: string, mount: Mount): string | undefined {
  const { Type, Source = "", Target, ReadOnly, VolumeOptions } = mount;
  if (Type === "tmpfs" || Type === "image") return undefined;
  const replace = `mount a volume at ${Target} instead`;
  if (Type !== "volume") {
    // A socket accepts requests even on a read-only mount.
    if (socketPaths.test(normalizePath(Source)))
      return `host path ${Source} gives access to the node: ${replace}, or remove the mount with "volumes: !override"`;
    return ReadOnly === true
      ? undefined
      : `host path ${Source} is writable: ${replace}, or add ":ro" if your grant allows bind mounts`;
  }
  const { Name: driver = "", Options = {} } = VolumeOptions?.DriverConfig ?? {};
  const isLocal = ["", "local"].includes(driver);
  const isTmpfs = classifyMount(mount) === "scratch" && !/bind|\{\{/.test(Options["o"] ?? "");
  if (!isLocal || (Object.keys(Options).length > 0 && !isTmpfs))
    return `volume ${Source || Target} keeps its data outside the preview: declare it under volumes as "!override {}"`;
  const isOwn =
    expandServiceName(Source, serviceName).startsWith(`${stack}_`) && getStackName(VolumeOptions?.Labels) === stack;
  return Source === "" || isOwn
    ? undefined
    : `volume ${Source} is external or has a fixed name: declare it under volumes as "!override {}"`;
}

/** Sockets, and the directories that contain the sockets or the volumes of a node. Templates can expand to any of them. */
const socketPaths =
  /\.sock$|\{\{|^\/(var(\/lib)?)?$|^\/(proc|dev|run|var\/run|var\/lib\/(docker|containerd|skein))(\/|$)/;

function normalizePath(path: string): string {
  const parts: string[] = [];
  for (const part of path.split("/")) {
    if (part === "..") parts.pop();
    else if (part !== "" && part !== ".") parts.push(part);
  }
  return `/${parts.join("/")}`;
}

function listReferenceProblems({ view, stack, preview }: Subject, spec: ServiceSpec): readonly string[] {
  const scope = getPreviewScope(preview.parent);
  // A missing object is treated like a hidden object, unless it can be one that the same deploy creates.
  const isUsable = (name: string, labels: Labels | undefined): boolean =>
    labels === undefined ? name.startsWith(`${stack}_`) : getOwner(labels) === stack || labels[ownerLabel] === scope;
  const share = `or use one with the label ${ownerLabel}=${scope}`;
  const { Secrets = [], Configs = [] } = spec.TaskTemplate.ContainerSpec;
  const files = [
    ...Secrets.map(({ SecretID: id, SecretName: name }) => ({ kind: "secret", id, name }) as const),
    ...Configs.map(({ ConfigID: id, ConfigName: name }) => ({ kind: "config", id, name }) as const),
    ...listRouteReferences(getServiceSettings(spec).routes).map(({ kind, name }) => ({ kind, id: "", name })),
  ];
  return [
    ...files.flatMap(({ kind, id, name }) =>
      isUsable(name, (view.get(kind, id) ?? findReferencedSecretOrConfig(view, { kind, name }))?.spec.Labels)
        ? []
        : `${kind} ${name} is not the preview's own: declare it under ${kind}s as "!override { environment: VARIABLE }", ${share}`,
    ),
    ...getNetworks({ spec }).flatMap(({ Target }) => {
      const network = view.network(asId(Target)) ?? view.networkByName(Target);
      if (preview.parentData !== undefined && network?.spec.Labels[ownerLabel] === scope)
        return `network ${Target} would let other previews reach the data from --from-backup: declare it under networks as "!override {}"`;
      // The privileges cover the host's network.
      if (network?.kind === "predefined" || isUsable(Target, network?.spec.Labels)) return [];
      return `network ${Target} is not the preview's own: declare it under networks as "!override {}", ${share}`;
    }),
  ];
}

/** Mounts have their own rule, which allows read-only files. A GPU gives no access to other containers. */
function listPrivilegeProblems({ view, stack }: Subject, spec: ServiceSpec): readonly string[] {
  const { TaskTemplate } = spec;
  const ContainerSpec = { ...TaskTemplate.ContainerSpec, Mounts: [] };
  return listSpecPrivileges(
    { role: "deploy", stacks: [stack] },
    { ...spec, TaskTemplate: { ...TaskTemplate, ContainerSpec } },
    view,
  )
    .filter((privilege) => privilege !== "skein.gpus")
    .map((privilege) => `${privilege} gives access to the node: remove that setting with "!reset null"`);
}
