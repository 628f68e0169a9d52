import { assertPresent } from "../../../../base/assert.ts";
import { withPreviews } from "../../../authz/rbac/previews.ts";
import type { Draft } from "../../../store/draft.ts";
import { type Actor, type DeployRequest, executeAs } from "./request.ts";

/**
 * If the request deploys a preview, creates or renews the preview, and returns the request with the specs that a
 * preview gets. The actor then has access to the new preview.
 */
export function openPreview(
  draft: Draft,
  request: DeployRequest,
  actor: Actor,
): { readonly request: DeployRequest; readonly actor: Actor } {
  const { id, preview: options, services, networks, secrets, configs } = request;
  if (options === undefined && draft.stack(id)?.preview === undefined) return { request, actor };
  const content = { specs: services.map(({ spec }) => spec), networks, secrets, configs };
  const { previewSpecs, warnings } = executeAs(
    draft,
    { kind: "deployPreview", id, options: options ?? {}, isDryRun: request.isDryRun === true, ...content },
    actor,
  );
  const specs = new Map(assertPresent(previewSpecs, "the specs of a preview").map((spec) => [spec.Name, spec]));
  const kept = services.flatMap((service) => {
    const spec = specs.get(service.spec.Name);
    return spec === undefined
      ? []
      : { ...service, spec, dependsOn: service.dependsOn.filter((name) => specs.has(name)) };
  });
  const { author } = actor;
  return {
    request: { ...request, services: kept, warnings: [...request.warnings, ...warnings] },
    actor: { ...actor, author: { ...author, ...(author.caller && { caller: withPreviews(author.caller, draft) }) } },
  };
}
