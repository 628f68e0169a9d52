import { getUploadedPath } from "../compose/convert/recorded-labels.ts";
import type { ClientContext } from "../context.ts";
import { type StackChange, toStackChanges } from "./changes.ts";
import { prepareDeployment } from "./prepare.ts";
import type { StackRequest } from "./request.ts";
import { previewDeployment } from "./submit.ts";

const kindOrder: readonly StackChange["kind"][] = ["service", "network", "secret", "config"];

export interface StackPreview {
  readonly changes: readonly StackChange[];
  /** Whether the leader would refuse the deploy until its losses are accepted. */
  readonly needsConfirmation: boolean;
}

/** Runs all checks of `deployStack`, and returns the changes that it would make. */
export async function previewStack(context: ClientContext, request: StackRequest): Promise<StackPreview> {
  const deployment = await prepareDeployment(context, request);
  const { plan, existing, orphans, pruned } = deployment;
  const response = await previewDeployment(context, deployment);
  const changes = toStackChanges(response.Changes, existing);
  const orphanChanges = orphans
    .filter(({ Spec }) => !changes.some(({ kind, name }) => kind === "service" && name === Spec.Name))
    .map(
      (orphan): StackChange => ({
        kind: "service",
        name: orphan.Spec.Name,
        effect: pruned.includes(orphan) ? "remove" : "keep",
        details: ["not in the file"],
      }),
    );
  const listFileDetails = ({ kind, name, effect }: StackChange): readonly string[] => {
    if (kind === "service" || kind === "network") return [];
    const file = plan[`${kind}s`].find(({ Name }) => Name === name || Name === name.replace(/\.\d+$/, ""));
    const path = getUploadedPath(file?.Labels ?? {});
    return path === undefined || effect === "remove" ? [] : [`upload of ${path}`];
  };
  const hideUnknownDigests = (detail: string): string =>
    [...(request.builtImages?.values() ?? [])].reduce(
      (text, { reference, isPlaceholder }) =>
        isPlaceholder === true ? text.replaceAll(reference.slice(reference.indexOf("@")), " (new build)") : text,
      detail,
    );
  const sorted = [...changes, ...orphanChanges]
    .map((change) => ({
      ...change,
      details: [...new Set([...change.details.map(hideUnknownDigests), ...listFileDetails(change)])],
    }))
    .sort((left, right) => kindOrder.indexOf(left.kind) - kindOrder.indexOf(right.kind));
  return { changes: sorted, needsConfirmation: response.Losses !== undefined };
}
