import { type ReactNode, useState } from "react";
import type { LiveService } from "../../../../../model/api/live.ts";
import type { BackupSummary } from "../../../../../model/backup/api.ts";
import { callApi } from "../../data/api.ts";
import { describeError, toSentence } from "../../data/error-text.ts";
import { CommandLine } from "../common.tsx";
import { Dialog } from "../ui/dialog.tsx";
import { Form, TextField } from "../ui/form.tsx";
import { formatCommand } from "../volume/shared.tsx";
import { RestoreDialog, type RestoreKind } from "./restore-dialog.tsx";
import { backupsPath } from "./status.tsx";

interface RestoreFromDialogProps {
  readonly service: LiveService;
  readonly target: string;
  readonly getKind: (backup: BackupSummary) => RestoreKind;
  readonly onClose: () => void;
}

/** Asks for the name of another service, such as this service's earlier name, and then offers that service's backups. */
export function RestoreFromDialog({ service, target, getKind, onClose }: RestoreFromDialogProps): ReactNode {
  const [name, setName] = useState("");
  const [result, setResult] = useState<{
    backups?: readonly BackupSummary[];
    warnings?: readonly string[];
    error?: string;
    isBusy?: true;
  }>({});
  const findBackups = async (): Promise<void> => {
    setResult({ isBusy: true });
    try {
      const query = new URLSearchParams({ service: name.trim(), target, warnings: "true" });
      const reply = await callApi(`${backupsPath}/snapshots?${query.toString()}`);
      const { Backups: backups, Warnings: warnings } = reply;
      const reason = warnings[0] ?? `Target ${target} has no backups of ${name}.`;
      setResult(backups.length > 0 ? { backups, warnings } : { error: toSentence(reason) });
    } catch (error) {
      setResult({ error: describeError(error) });
    }
  };
  const { backups = [], warnings = [], error, isBusy = false } = result;
  const [newest] = backups;
  if (newest !== undefined) {
    const kind = getKind(newest);
    const choices = backups.filter((backup) => getKind(backup) === kind);
    return (
      <RestoreDialog
        kind={kind}
        service={service}
        backups={choices}
        warnings={warnings}
        initialId={newest.ID}
        onClose={onClose}
      />
    );
  }
  return (
    <Dialog
      title="Restore from another service"
      description={`Finds the backups that a renamed, removed or other service has stored in ${target}.`}
      onClose={onClose}
    >
      <Form onSubmit={() => void findBackups()}>
        <TextField required label="Service name" hint="Include the stack, as in shop_db." value={name} set={setName} />
        <CommandLine text={formatCommand("backup ls --target", target, name.trim() || "SERVICE")} />
        {error !== undefined && (
          <p className="said error" role="alert">
            {error}
          </p>
        )}
        <menu>
          <button type="button" onClick={onClose}>
            Cancel
          </button>
          <button type="submit" className="primary" aria-busy={isBusy} disabled={isBusy}>
            Find backups
          </button>
        </menu>
      </Form>
    </Dialog>
  );
}
