import { cancelledError } from "../../../model/backup/run.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";

/** An update continues without its backup if the user has cancelled that backup, or has accepted its failure. */
export function describeFailedBackup(view: View, { id, spec, specVersion }: ConfiguredService): string | undefined {
  const hasFailedBackup = [...view.backupRuns()].some(
    ({ service, state, error, precedes }) =>
      service?.id === id &&
      state === "failed" &&
      precedes?.kind === "update" &&
      precedes.specVersion === specVersion - 1 &&
      (precedes.guardedImage === undefined || error === cancelledError),
  );
  return hasFailedBackup
    ? `the backup before the new image has failed, and the update continued without it: for the cause, run "skein backup runs ${spec.Name}"`
    : undefined;
}
