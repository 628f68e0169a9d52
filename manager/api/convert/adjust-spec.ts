import { omit } from "../../../base/collections.ts";
import { withModeDefaults } from "../../../model/parse/service-spec.ts";
import type { ContainerSpec, ServiceSpec, TaskSpec } from "../../../model/service/spec.ts";

/**
 * Drops the fields that the requested API version does not support, as Docker does. An old client cannot have set them
 * on purpose.
 */
export function adjustSpec(spec: ServiceSpec, minor: number): ServiceSpec {
  const steps = [
    { before: 40, apply: withoutApi140Fields },
    { before: 41, apply: withoutApi141Fields },
    { before: 44, apply: withoutApi144Fields },
    { before: 46, apply: withoutApi146Fields },
  ];
  return steps
    .filter((step) => minor < step.before)
    .reduce((adjustedSpec, step) => step.apply(adjustedSpec), withTaskNetworks(spec));
}

/**
 * Moves the service-level Networks field, deprecated in API 1.25, to the task template, as Docker does. The template's
 * own networks take precedence.
 */
export function withTaskNetworks({ Networks, ...spec }: ServiceSpec): ServiceSpec {
  const hasTaskNetworks = (spec.TaskTemplate.Networks ?? []).length > 0;
  return Networks === undefined || hasTaskNetworks ? spec : mapTaskSpec(spec, (task) => ({ ...task, Networks }));
}

function withoutApi140Fields(spec: ServiceSpec): ServiceSpec {
  const { Placement: placement } = spec.TaskTemplate;
  const adjustedSpec = mapContainerSpec(spec, (container) => {
    const { CredentialSpec: credentials, ...privileges } = container.Privileges ?? {};
    const { Config: _config, ...rest } = credentials ?? {};
    return {
      ...omit(container, ["Sysctls"]),
      ...(container.Privileges && { Privileges: { ...privileges, ...(credentials && { CredentialSpec: rest }) } }),
      ...(container.Configs && { Configs: container.Configs.filter((config) => config.Runtime === undefined) }),
    };
  });
  return placement === undefined
    ? adjustedSpec
    : mapTaskSpec(adjustedSpec, (task) => ({ ...task, Placement: omit(placement, ["MaxReplicas"]) }));
}

function withoutApi141Fields(spec: ServiceSpec): ServiceSpec {
  const { Resources: resources } = spec.TaskTemplate;
  const withoutContainerFields = mapContainerSpec(spec, (container) =>
    omit(container, ["CapabilityAdd", "CapabilityDrop", "Ulimits"]),
  );
  const adjustedSpec = {
    ...withoutContainerFields,
    Mode: withModeDefaults(omit(spec.Mode, ["ReplicatedJob", "GlobalJob"])),
  };
  if (resources?.Limits === undefined) return adjustedSpec;
  const Limits = omit(resources.Limits, ["Pids"]);
  return mapTaskSpec(adjustedSpec, (task) => ({ ...task, Resources: { ...resources, Limits } }));
}

function withoutApi144Fields(spec: ServiceSpec): ServiceSpec {
  return mapContainerSpec(spec, (container) => ({
    ...container,
    ...(container.Privileges && {
      Privileges: omit(container.Privileges, ["Seccomp", "AppArmor", "NoNewPrivileges"]),
    }),
    ...(container.Healthcheck && { Healthcheck: omit(container.Healthcheck, ["StartInterval"]) }),
  }));
}

function withoutApi146Fields(spec: ServiceSpec): ServiceSpec {
  return mapContainerSpec(spec, (container) => ({
    ...omit(container, ["OomScoreAdj"]),
    ...(container.Mounts && {
      Mounts: container.Mounts.map((mount) =>
        mount.TmpfsOptions === undefined ? mount : { ...mount, TmpfsOptions: omit(mount.TmpfsOptions, ["Options"]) },
      ),
    }),
  }));
}

function mapTaskSpec(spec: ServiceSpec, change: (task: TaskSpec) => TaskSpec): ServiceSpec {
  return { ...spec, TaskTemplate: change(spec.TaskTemplate) };
}

function mapContainerSpec(spec: ServiceSpec, change: (container: ContainerSpec) => ContainerSpec): ServiceSpec {
  return mapTaskSpec(spec, (task) => ({ ...task, ContainerSpec: change(task.ContainerSpec) }));
}
