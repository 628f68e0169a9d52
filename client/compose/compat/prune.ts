import type { Service } from "../../../model/api/responses.ts";
import { toVersion, versionLabel } from "../../../model/stack/file-versions.ts";
import { getPruneExceptions, selectObsolete } from "../../../model/stack/prune.ts";
import { type Api, ApiError } from "../../api/api.ts";
import type { ClientContext } from "../../context.ts";
import { CliError } from "../../error.ts";
import { listStackObjects, removeIfExists, type StackObject } from "../../stack/remove.ts";
import { type Deployment, toDeployBody } from "../../stack/request.ts";
import { listUses } from "../../stack/rotation.ts";
import { indentContinuationLines } from "../../text/escape.ts";
import type { StackFile } from "./objects.ts";

type Removal = StackObject & { readonly reason: string };

const fields = { secret: "Secrets", config: "Configs", network: "Networks" } as const;

/** `services` are those of the whole cluster after the deploy. Older managers have no history, so two versions are kept. */
export async function listRemovals(
  api: Api,
  deployment: Deployment,
  files: readonly StackFile[],
  services: readonly Service[],
): Promise<readonly Removal[]> {
  const body = toDeployBody(deployment);
  const kept = getPruneExceptions(body, body.Keep);
  const missing = files.flatMap(({ kind, name, spec, isMissing }) =>
    spec && isMissing ? [{ kind, name, id: "", labels: toVersion(spec, name).Labels }] : [],
  );
  const objects = [...(await listStackObjects(api, deployment.stack)), ...missing];
  return (["secret", "config", "network"] as const).flatMap((kind) => {
    const names = files.flatMap((file) => (file.kind === kind ? (file.spec?.Name ?? []) : []));
    const rows = objects
      .filter((object) => object.kind === kind)
      .map((object) => ({ ...object, spec: { Name: object.name, Labels: object.labels } }));
    return selectObsolete(rows, [...names, ...(kept[fields[kind]] ?? [])], 2)
      .filter(({ row, reason }) =>
        reason === "unused" ? body.Prune : names.includes(row.labels[versionLabel] ?? row.name),
      )
      .map(({ row, reason }) => ({ ...row, reason }))
      .filter((removal) => !services.some((service) => needsObject(service, removal)));
  });
}

/** A prune respects the previous spec only while an update is held, or can still roll back automatically. */
function needsObject({ Spec, PreviousSpec = Spec, UpdateStatus }: Service, removal: Removal): boolean {
  const { kind, id, name, reason } = removal;
  const mayRollBack = UpdateStatus?.State === "updating" && Spec.UpdateConfig?.FailureAction === "rollback";
  const needsPrevious = reason !== "unused" || mayRollBack || UpdateStatus?.Phase !== undefined;
  return [Spec, needsPrevious ? PreviousSpec : Spec].some((spec) =>
    kind === "secret" || kind === "config"
      ? listUses(kind, spec).some((use) => use.name === name)
      : (spec.TaskTemplate.Networks ?? spec.Networks)?.some(({ Target }) => Target === id),
  );
}

export async function removeObjects({ api, terminal }: ClientContext, removals: readonly Removal[]): Promise<void> {
  for (const { kind, id, name, reason } of removals) {
    try {
      await removeIfExists(api, `/${kind}s/${id}`);
      terminal.printLine(`Removing ${reason === "unused" ? "" : "outdated "}${kind} ${name}`);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      const failure = `failed to remove ${kind} ${name}: ${indentContinuationLines(error.reason)}`;
      if (reason === "unused" && !error.reason.includes("is in use")) throw new CliError(failure);
      terminal.warn(`warning: ${failure}. Deploy with --prune again when the ${kind} is no longer in use\n`);
    }
  }
}
