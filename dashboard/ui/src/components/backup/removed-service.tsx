import type { ReactNode } from "react";
import type { RunSummary } from "../../../../../model/backup/api.ts";
import { useCluster } from "../../data/live.ts";
import { Card } from "../ui/layout.tsx";
import { BackupTable, useBackups } from "./backup-table.tsx";

/** Returns the last successful backup run of each service that no longer exists. `runs` are newest first. */
export function useRemovedServiceRuns(runs: readonly RunSummary[]): readonly RunSummary[] {
  const existing = new Set([...useCluster().tables.service.values()].map(({ name }) => name));
  const backups = runs.filter(
    ({ Kind, State, Service }) => Kind === "backup" && State === "complete" && Service && !existing.has(Service),
  );
  return [...Map.groupBy(backups, ({ Service }) => Service).values()].flatMap(([newest]) => newest ?? []);
}

export function RemovedServiceBackups({ run }: { readonly run: RunSummary }): ReactNode {
  const { Service = "", Stack = "", Target } = run;
  const list = useBackups(Service, Target, run.ID);
  return (
    <Card
      title={`Backups of ${Service}`}
      description={`The service was removed, but ${Target} keeps its backups. To restore a backup, deploy the service again, and open its volume.`}
    >
      <BackupTable name={Service} stack={Stack} list={list} />
    </Card>
  );
}
