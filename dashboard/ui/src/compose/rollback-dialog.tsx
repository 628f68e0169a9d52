import { type ReactNode, useEffect, useState } from "react";
import { useLocation } from "wouter";
import { postRevision } from "../../../../client/stack/revisions.ts";
import { previewRollback, type RollbackPreview } from "../../../../client/stack/rollback.ts";
import type { StackRollbackRequest } from "../../../../model/stack/api.ts";
import { ActionDialog } from "../components/action.tsx";
import { LoadingOrError } from "../components/common.tsx";
import { getRevisionPath } from "../components/stack/revision-text.tsx";
import { CheckboxField } from "../components/ui/form.tsx";
import { formatCommand } from "../components/volume/shared.tsx";
import { describeError } from "../data/error-text.ts";
import { setNotice } from "../data/notice.ts";
import { createBrowserContext } from "./context.ts";
import { type Finding, Findings, toFinding } from "./findings.tsx";
import { Plan } from "./plan.tsx";
import "./deploy.css";

interface RollbackDialogProps {
  readonly stack: string;
  readonly to: number;
  /** The services that keep their spec. */
  readonly keep?: readonly string[];
  readonly onClose: () => void;
}

interface Preview extends RollbackPreview {
  readonly findings: readonly Finding[];
}

async function loadPreview(stack: string, request: StackRollbackRequest, signal: AbortSignal): Promise<Preview> {
  const findings: Finding[] = [];
  const context = createBrowserContext((text) => findings.push(toFinding(text)), signal);
  const { To: to, Keep: keep, Exact: isExact } = request;
  return { ...(await previewRollback(context, { stack, to, keep, isExact, options: {} })), findings };
}

/** A note can contain a measurement, which changes although the stack does not. */
function withoutNotes(preview: Preview | undefined): object | undefined {
  return preview && { ...preview, findings: preview.findings.filter(({ level }) => level !== "note") };
}

/** Shows the dry run of a stack rollback, submits it, and opens the page of the new revision. */
export function RollbackDialog({ stack, to, keep = [], onClose }: RollbackDialogProps): ReactNode {
  const [, navigate] = useLocation();
  // The advice of the managers is polled, and must not change what the user is reviewing.
  const [request, setRequest] = useState<StackRollbackRequest>({ To: to, Keep: keep, Exact: false });
  const { To, Keep = [], Exact: isExact = false } = request;
  const [preview, setPreview] = useState<Preview>();
  const [error, setError] = useState("");
  useEffect(() => {
    const controller = new AbortController();
    loadPreview(stack, request, controller.signal).then(
      setPreview,
      (reason: unknown) => controller.signal.aborted || setError(describeError(reason)),
    );
    return () => controller.abort();
  }, [stack, request]);
  const submit = async (signal: AbortSignal): Promise<void> => {
    const context = createBrowserContext(undefined, signal);
    const current = await loadPreview(stack, request, signal);
    setPreview(current);
    if (JSON.stringify(withoutNotes(current)) !== JSON.stringify(withoutNotes(preview)))
      throw new Error("The stack has changed since this plan was created. Review the updated plan.");
    const { Revision, IsIncomplete } = await postRevision(context, stack, "rollback", request);
    if (Revision !== undefined) navigate(getRevisionPath(stack, Revision));
    else if (IsIncomplete === true) throw new Error("Nothing was rolled back, because every difference is kept.");
    else setNotice(`Nothing was rolled back, because ${stack} already matches revision ${To}.`);
  };
  return (
    <ActionDialog
      label="Roll back"
      title={`Roll back ${stack} to revision ${To}`}
      description="Restores the revision's code, and keeps the current data and protection. Only services that differ are restarted."
      command={formatCommand(
        `stack rollback --to ${To}`,
        ...Keep.flatMap((name) => ["--keep", name]),
        isExact && "--yes",
        stack,
      )}
      size="wide"
      isSubmitDisabled={preview === undefined}
      run={submit}
      onClose={onClose}
    >
      <Findings findings={preview?.findings ?? []} />
      {preview?.kept.map((line) => (
        <p key={line}>{line}</p>
      ))}
      {(isExact || (preview?.kept.length ?? 0) > 0) && (
        <CheckboxField
          label="Also restore the older volumes, database images, secrets, access restrictions and backups"
          value={isExact}
          set={(value) => {
            setPreview(undefined);
            setRequest({ ...request, Exact: value });
          }}
        />
      )}
      {preview === undefined ? <LoadingOrError error={error} /> : <Plan changes={preview.changes} source="revision" />}
    </ActionDialog>
  );
}
