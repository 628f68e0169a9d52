import { cancelledError } from "../../../model/backup/run.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";

/** An update continues without its backup if the user has cancelled that backup, or has accepted its failure. */
export function describeFailedBackup(view: View, service: ConfiguredService): string | undefined {
  const { id, spec, specVersion, previousSpecVersion } = service;
  if (specVersion === previousSpecVersion) return undefined;
  const attempts = [...view.backupRuns()]
    .filter(
      (run) =>
        run.service?.id === id && run.precedes?.kind === "update" && run.precedes.specVersion === previousSpecVersion,
    )
    .sort((left, right) => left.number - right.number);
  // An earlier attempt of the same update may have been rolled back.
  const latest = new Map(attempts.map((run) => [run.slot, run]));
  const hasFailedBackup = [...latest.values()].some(
    ({ state, error, precedes }) =>
      state === "failed" &&
      precedes?.kind === "update" &&
      (precedes.guardedImage === undefined || error === cancelledError),
  );
  return hasFailedBackup
    ? `the backup before the new image has failed, and the update continued without it: for the cause, run "skein backup runs ${spec.Name}"`
    : undefined;
}
