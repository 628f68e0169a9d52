import { listRouteReferences, type RouteReference } from "../../../model/http/claims.ts";
import { parseStoredRoutes } from "../../../model/http/route.ts";
import type { NamedLabels } from "../../../model/stack/spec.ts";

/** The fields that refer to secrets and configs. Both a client's spec and a stored spec have them. */
interface FileUser extends NamedLabels {
  readonly TaskTemplate: {
    readonly ContainerSpec: {
      readonly Secrets?: readonly { readonly SecretName: string }[];
      readonly Configs?: readonly { readonly ConfigName: string }[];
    };
  };
}

/** Points the spec's mounts and routes at the versions that `getName` chooses. `resolve` finds a mounted version. */
export function withFileVersions<Spec extends FileUser>(
  spec: Spec,
  getName: (kind: RouteReference["kind"], name: string) => string,
  resolve: (kind: RouteReference["kind"], name: string) => { readonly id: string; readonly name: string },
): Spec {
  const container = spec.TaskTemplate.ContainerSpec;
  const Secrets = container.Secrets?.map((reference) => {
    const { id, name } = resolve("secret", getName("secret", reference.SecretName));
    return { ...reference, SecretID: id, SecretName: name };
  });
  const Configs = container.Configs?.map((reference) => {
    const { id, name } = resolve("config", getName("config", reference.ConfigName));
    return { ...reference, ConfigID: id, ConfigName: name };
  });
  const routeLabels = listRouteReferences(parseStoredRoutes(spec.Labels)).map(
    ({ label, kind, name }) => [label, `${kind}:${getName(kind, name)}`] as const,
  );
  const ContainerSpec = { ...container, ...(Secrets && { Secrets }), ...(Configs && { Configs }) };
  const Labels = { ...spec.Labels, ...Object.fromEntries(routeLabels) };
  return { ...spec, Labels, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec } };
}

/** `copy` is the name under which the deploying stack stores different content. */
export function describeForeignFile(subject: string, owner: string, copy: string | undefined): string {
  const effect = copy === undefined ? "both stacks use it" : `this stack's content is stored as ${copy}`;
  return `${subject} belongs to stack ${owner} and is not changed, so ${effect}: remove its "name", or declare it as external`;
}
