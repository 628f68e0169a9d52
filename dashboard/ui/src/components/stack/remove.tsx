import { Trash2 } from "lucide-react";
import { type ReactNode, useState } from "react";
import { useLocation } from "wouter";
import type { PreviewSummary } from "../../../../../model/stack/preview.ts";
import type { FetchState } from "../../data/use-fetch.ts";
import { Action } from "../action.tsx";
import { LoadingOrError } from "../common.tsx";
import { pluralize } from "../format.ts";
import { Callout } from "../resource/callout.tsx";
import { CheckboxField } from "../ui/form.tsx";
import { formatCommand } from "../volume/shared.tsx";

interface RemoveStackProps {
  readonly stack: string;
  readonly serviceCount: number;
  readonly previews: FetchState<readonly PreviewSummary[]>;
}

/** Waits for the list of previews, because the removal of a preview deletes its data. */
export function RemoveStack({ stack, serviceCount, previews: { data, error } }: RemoveStackProps): ReactNode {
  const [, navigate] = useLocation();
  const [removesPreviews, setRemovesPreviews] = useState(false);
  const children = data?.flatMap(({ Name, Parent }) => (Parent === stack ? [Name] : [])) ?? [];
  const stacks = [stack, ...(removesPreviews ? children : [])];
  const run = async (signal: AbortSignal): Promise<void> => {
    const { remove } = await import("../../compose/remove-stack.ts");
    // The parent comes first, because the user can still decline its losses.
    for (const name of stacks) await remove(name, signal);
    navigate("/stacks");
  };
  return (
    <Action
      isIrreversible
      label="Remove"
      title={`Remove stack ${stack}`}
      icon={Trash2}
      stack={stack}
      description={`Removes ${stack}, including ${pluralize(serviceCount, "service")} and its networks, secrets and configs.`}
      command={formatCommand("stack rm", ...stacks)}
      isSubmitDisabled={data === undefined}
      onOpen={() => setRemovesPreviews(false)}
      run={run}
    >
      {data === undefined && <LoadingOrError error={error} />}
      {data?.some(({ Name }) => Name === stack) === true ? (
        <Callout level="blocked">The preview's volumes and images are deleted too.</Callout>
      ) : (
        data && <p>Volumes are not removed.</p>
      )}
      {children.length > 0 && (
        <CheckboxField
          label={`Also remove ${pluralize(children.length, "preview")}, including volumes and images`}
          hint={`Otherwise, these previews keep running until they expire: ${children.join(", ")}`}
          value={removesPreviews}
          set={setRemovesPreviews}
        />
      )}
    </Action>
  );
}
