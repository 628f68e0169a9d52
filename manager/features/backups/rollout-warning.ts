import { cancelledError } from "../../../model/backup/run.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";

/** An update continues without its backup if the user has cancelled that backup, or has accepted its failure. */
export function describeFailedBackup(view: View, service: ConfiguredService): string | undefined {
  const { id, spec, specVersion, previousSpecVersion } = service;
  if (specVersion === previousSpecVersion) return undefined;
  const hasFailedBackup = [...view.backupRuns()].some(
    ({ service: subject, state, error, precedes }) =>
      subject?.id === id &&
      state === "failed" &&
      precedes?.kind === "update" &&
      precedes.specVersion === previousSpecVersion &&
      (precedes.guardedImage === undefined || error === cancelledError),
  );
  return hasFailedBackup
    ? `the backup before the new image has failed, and the update continued without it: for the cause, run "skein backup runs ${spec.Name}"`
    : undefined;
}
