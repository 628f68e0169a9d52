import { type ReactNode, useEffect, useState } from "react";
import { getErrorMessage } from "../../../../base/error.ts";
import { postRevision } from "../../../../client/stack/revisions.ts";
import { previewRollback, type RollbackPreview } from "../../../../client/stack/rollback.ts";
import type { StackRollbackRequest } from "../../../../model/stack/api.ts";
import { ActionDialog } from "../components/action.tsx";
import { LoadingOrError } from "../components/common.tsx";
import { CheckboxField } from "../components/ui/form.tsx";
import { formatCommand } from "../components/volume/shared.tsx";
import { createBrowserContext } from "./context.ts";
import { Plan } from "./plan.tsx";
import "./deploy.css";

interface RollbackDialogProps {
  readonly stack: string;
  readonly to: number;
  readonly onClose: () => void;
}

interface Preview extends RollbackPreview {
  readonly warnings: readonly string[];
  readonly notes: readonly string[];
}

async function loadPreview(stack: string, to: number, isExact: boolean, signal: AbortSignal): Promise<Preview> {
  const lines: string[] = [];
  const context = createBrowserContext((text) => lines.push(text.trim()), signal);
  const preview = await previewRollback(context, { stack, to, isExact, options: {} });
  const isNote = (line: string): boolean => line.startsWith("note: ");
  const notes = lines.filter(isNote);
  return { ...preview, warnings: lines.filter((line) => !isNote(line)), notes };
}

/** Shows the dry run of a stack rollback, and submits it. The history then shows the progress. */
export function RollbackDialog({ stack, to, onClose }: RollbackDialogProps): ReactNode {
  const [preview, setPreview] = useState<Preview>();
  const [error, setError] = useState("");
  const [isExact, setExact] = useState(false);
  useEffect(() => {
    const controller = new AbortController();
    loadPreview(stack, to, isExact, controller.signal).then(
      setPreview,
      (reason: unknown) => controller.signal.aborted || setError(getErrorMessage(reason)),
    );
    return () => controller.abort();
  }, [stack, to, isExact]);
  const submit = async (signal: AbortSignal): Promise<void> => {
    const context = createBrowserContext(undefined, signal);
    const current = await loadPreview(stack, to, isExact, signal);
    setPreview(current);
    // A note can contain a measurement, which changes although the stack does not.
    if (JSON.stringify({ ...current, notes: [] }) !== JSON.stringify({ ...preview, notes: [] }))
      throw new Error("The stack has changed since this plan was created. Review the updated plan.");
    const request: StackRollbackRequest = { To: to, Exact: isExact };
    await postRevision(context, stack, "rollback", request);
  };
  return (
    <ActionDialog
      label="Roll back"
      title={`Roll back ${stack} to revision ${to}`}
      description="Restores the revision's code, and keeps the current data and protection. Only services that differ are restarted."
      command={formatCommand(`stack rollback --to ${to}`, isExact && "--yes", stack)}
      size="wide"
      isSubmitDisabled={preview === undefined}
      run={submit}
      onClose={onClose}
    >
      {preview?.warnings.map((warning) => (
        <p key={warning} className="error warning">
          {warning}
        </p>
      ))}
      {preview?.kept.map((line) => (
        <p key={line}>{line}</p>
      ))}
      {(isExact || (preview?.kept.length ?? 0) > 0) && (
        <CheckboxField
          label="Also restore the older volumes, database images, secrets, access restrictions and backups"
          value={isExact}
          set={(value) => {
            setPreview(undefined);
            setExact(value);
          }}
        />
      )}
      {preview?.notes.map((note) => (
        <p key={note} className="soft">
          {note}
        </p>
      ))}
      {preview === undefined ? <LoadingOrError error={error} /> : <Plan changes={preview.changes} source="revision" />}
    </ActionDialog>
  );
}
