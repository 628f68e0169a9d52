import {
  type ContainerSpec,
  omitEmpty,
  type PortConfig,
  type Resources,
  type ServiceSpec,
  type TaskSpec,
} from "../api/service-spec.ts";
import { CliFailure } from "../failure.ts";
import { withTag } from "../text/image.ts";
import { byText, withKey } from "../text/words.ts";
import { changedContainer, changedMap, type LookedForChange } from "./change-container.ts";
import { limitFields, reservationFields } from "./flag-fields.ts";
import type { UpdateValues } from "./flags.ts";
import { changedGeneric } from "./generic-resource.ts";
import { comparePorts, parsePublish } from "./publish.ts";
import { without } from "./removal.ts";
import { logDriverFrom, restartPolicyFrom, updateConfigFrom } from "./spec.ts";

/** Applies the `service update` flags to a spec. All other fields are preserved. */
export function changedSpec(before: ServiceSpec, values: UpdateValues, looked: LookedForChange): ServiceSpec {
  return {
    ...before,
    Labels: changedMap(before.Labels, "label", values, looked) ?? {},
    TaskTemplate: changedTask(before.TaskTemplate, values, looked),
    Mode: changedMode(before, values),
    ...withKey("UpdateConfig", updateConfigFrom(values, "update", before.UpdateConfig)),
    ...withKey("RollbackConfig", updateConfigFrom(values, "rollback", before.RollbackConfig)),
    ...withKey("EndpointSpec", changedEndpoint(before, values, looked)),
  };
}

function changedTask(before: TaskSpec, values: UpdateValues, looked: LookedForChange): TaskSpec {
  const container = changedContainer(before.ContainerSpec, values, looked);
  return {
    ...before,
    ContainerSpec: { ...container, Image: imageOf(container, values) },
    ...withKey("Resources", changedResources(before.Resources, values)),
    ...withKey("RestartPolicy", restartPolicyFrom(values, before.RestartPolicy)),
    ...withKey("Placement", changedPlacement(before, values, looked)),
    ...withKey("Networks", changedNetworks(before, values, looked)),
    ...withKey("LogDriver", logDriverFrom(values) ?? before.LogDriver),
    ForceUpdate: (before.ForceUpdate ?? 0) + (values.force === true ? 1 : 0),
  };
}

function imageOf(container: ContainerSpec, values: UpdateValues): string {
  return withTag(values.image ?? container.Image);
}

function changedResources(before: Resources | undefined, values: UpdateValues): Resources | undefined {
  const limits = limitFields(values);
  const reservations = reservationFields(values);
  const add = values["generic-resource-add"];
  const remove = values["generic-resource-rm"];
  const counts = [limits, reservations].map((fields) => Object.keys(fields).length);
  if (counts.every((count) => count === 0) && add.length + remove.length === 0) return before;
  return {
    ...before,
    Limits: omitEmpty({ ...before?.Limits, ...limits }),
    Reservations: omitEmpty({
      ...before?.Reservations,
      ...reservations,
      GenericResources: changedGeneric(before?.Reservations?.GenericResources ?? [], add, remove),
    }),
  };
}

function changedPlacement(before: TaskSpec, values: UpdateValues, looked: LookedForChange): TaskSpec["Placement"] {
  const placement = before.Placement;
  const add = values["constraint-add"];
  const preferencesNew = values["placement-pref-add"];
  const max = values["replicas-max-per-node"];
  const isConstrained = add.length + values["constraint-rm"].length > 0;
  const isPreferred = preferencesNew.length + values["placement-pref-rm"].length > 0;
  if (!isConstrained && !isPreferred && max === undefined) return placement;
  const removals = { values, warn: looked.warn };
  const constraints = without(placement?.Constraints ?? [], "constraint-rm", removals, {
    ways: [(constraint, value) => constraint === value, (constraint, value) => tight(constraint) === tight(value)],
    text: (constraint) => constraint,
  });
  const preferences = without(placement?.Preferences ?? [], "placement-pref-rm", removals, {
    ways: [(preference, value) => spreadText(preference) === value],
    text: spreadText,
  });
  return omitEmpty({
    ...placement,
    Constraints: isConstrained ? [...constraints, ...add].toSorted(byText) : placement?.Constraints,
    Preferences: [...preferences, ...preferencesNew],
    MaxReplicas: max ?? placement?.MaxReplicas,
  });
}

/** Normalizes "node.role == worker" to "node.role==worker", which managers treat as equivalent. */
function tight(constraint: string): string {
  return constraint.trim().replace(/\s*([!=]=)\s*/, "$1");
}

function spreadText(preference: { readonly Spread?: { readonly SpreadDescriptor: string } }): string {
  return `spread=${preference.Spread?.SpreadDescriptor ?? ""}`;
}

function changedNetworks(before: TaskSpec, values: UpdateValues, looked: LookedForChange): TaskSpec["Networks"] {
  if (values["network-add"].length + values["network-rm"].length === 0) return before.Networks;
  const kept = (before.Networks ?? []).filter((network) => !looked.networksGone.includes(network.Target));
  const seen = new Set(kept.map((network) => network.Target));
  for (const [index, network] of looked.networksNew.entries()) {
    if (seen.has(network.Target)) {
      const name = values["network-add"][index]?.Target ?? network.Target;
      throw new CliFailure(`service is already attached to network ${name}`);
    }
    seen.add(network.Target);
  }
  return [...kept, ...looked.networksNew].toSorted((left, right) => byText(left.Target, right.Target));
}

function changedMode(before: ServiceSpec, values: UpdateValues): ServiceSpec["Mode"] {
  if (values.replicas === undefined) return before.Mode;
  if (before.Mode.Replicated === undefined) throw new CliFailure("replicas can only be used with replicated mode");
  return { ...before.Mode, Replicated: { Replicas: values.replicas } };
}

function changedEndpoint(
  before: ServiceSpec,
  values: UpdateValues,
  looked: LookedForChange,
): ServiceSpec["EndpointSpec"] {
  const add = values["publish-add"].flat();
  const isPublished = add.length + values["publish-rm"].length > 0;
  const mode = values["endpoint-mode"];
  if (!isPublished && mode === undefined) return before.EndpointSpec;
  const kept = without(
    before.EndpointSpec?.Ports ?? [],
    "publish-rm",
    { values, warn: looked.warn },
    {
      ways: [(port, value) => parsePublish(value).some((gone) => isMeant(port, gone, looked.portsNow))],
      text: portText,
    },
  );
  const known = new Set(kept.map(portText));
  const after = [...kept, ...add.filter((port) => !known.has(portText(port)))];
  return {
    ...before.EndpointSpec,
    ...withKey("Mode", mode),
    ...(isPublished ? { Ports: after.toSorted(comparePorts) } : {}),
  };
}

/**
 * "80" matches every port with target 80. "8080:80" matches only that mapping, even if 8080 was assigned automatically.
 */
function isMeant(port: PortConfig, gone: PortConfig, portsNow: readonly PortConfig[]): boolean {
  const isAlike = (one: PortConfig): boolean =>
    one.TargetPort === gone.TargetPort &&
    (one.Protocol ?? "tcp") === gone.Protocol &&
    (one.PublishMode ?? "ingress") === gone.PublishMode;
  if (!isAlike(port)) return false;
  if (gone.PublishedPort === undefined || gone.PublishedPort === port.PublishedPort) return true;
  const isChosen = (port.PublishedPort ?? 0) === 0;
  return isChosen && portsNow.some((one) => isAlike(one) && one.PublishedPort === gone.PublishedPort);
}

/** Formats a port in --publish syntax. */
function portText({ PublishedPort = 0, TargetPort, Protocol = "tcp", PublishMode = "ingress" }: PortConfig): string {
  if (PublishMode === "ingress") return `${PublishedPort === 0 ? "" : `${PublishedPort}:`}${TargetPort}/${Protocol}`;
  const published = PublishedPort === 0 ? "" : `,published=${PublishedPort}`;
  return `target=${TargetPort}${published},protocol=${Protocol},mode=${PublishMode}`;
}
