import { flatMapPausably, type Pausable } from "../../base/pausable.ts";
import type { Labels } from "../cluster/meta.ts";
import { parseStoredRoutes } from "../http/route.ts";
import { type LabeledRoute, listLabeledRoutes } from "../http/serving-route.ts";
import { isDataMount, type MountFields } from "../service/mount-kind.ts";

export interface NamedLabels {
  readonly Name: string;
  readonly Labels: Labels;
}

/** The fields that determine the order of a deploy. Both a client's spec and a stored spec have them. */
export interface OrderedSpec extends NamedLabels {
  readonly TaskTemplate: {
    readonly ContainerSpec: {
      readonly Image: string;
      readonly Mounts?: readonly MountFields[];
    };
    readonly Resources?: { readonly Reservations?: object };
    readonly Networks?: readonly { readonly Target: string; readonly Aliases?: readonly string[] }[];
  };
  readonly EndpointSpec?: {
    readonly Ports?: readonly { readonly Protocol?: string; readonly PublishedPort?: number }[];
  };
}

/** Returns the volumes and host paths in which a service keeps data. */
export function listDataSources({ TaskTemplate }: OrderedSpec): readonly string[] {
  return (TaskTemplate.ContainerSpec.Mounts ?? []).filter(isDataMount).map(({ Source = "" }) => Source);
}

/** Returns the services that the `forward-auth` labels of a service name. */
export function listAuthServices(labels: Labels): readonly string[] {
  return parseStoredRoutes(labels).flatMap(({ options }) => options?.forwardAuth?.serviceName ?? []);
}

/** A route with the name of its service. */
export type NamedRoute = LabeledRoute & { readonly name: string };

export function listNamedRoutes(specs: readonly NamedLabels[]): Pausable<readonly NamedRoute[]> {
  return flatMapPausably(specs, ({ Name: name, Labels }) =>
    listLabeledRoutes(Labels).map((each) => ({ ...each, name })),
  );
}
