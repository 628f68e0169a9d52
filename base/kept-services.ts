/* The managers, the CLI and the dashboard describe the services that a rollback has kept in the same words. */

export interface KeptService {
  readonly Name: string;
  /** `spec`: the service differs from the rollback's target in a way that does not affect its data. */
  readonly Reason: "image" | "volume" | "spec";
  /** The volumes and host paths that the service writes to. */
  readonly Data: readonly string[];
  /** The volumes and host paths that the service has in the rollback's target. */
  readonly PreviousData: readonly string[];
  /** Set if the service had another name in the rollback's target. The service with that name was not restored. */
  readonly PreviousName?: string;
}

interface Revision {
  readonly Number: number;
  readonly RollbackTo?: number | undefined;
  readonly Kept?: readonly KeptService[] | undefined;
}

/** Returns a suffix such as ", except for shop_db" for a rollback that has kept services. */
export function formatExceptions(kept: readonly Pick<KeptService, "Name">[] = []): string {
  return kept.length === 0 ? "" : `, except for ${kept.map(({ Name }) => Name).join(", ")}`;
}

export function formatRollbackCommand(stack: string, to: number, keep: readonly string[] = []): string {
  return [`skein stack rollback --to ${to}`, ...keep.map((name) => `--keep ${name}`), stack].join(" ");
}

/** Returns sentences that state what each kept service runs, and how to restore the rest of revision `to`. */
export function describeKeptServices(stack: string, to: number, kept: readonly KeptService[]): readonly string[] {
  const states = kept.map(({ Name, Reason, Data, PreviousData }) => {
    if (Reason === "spec")
      return `Service ${Name} keeps its version from before the deploy, which is not in revision ${to}.`;
    if (Reason === "image")
      return `Service ${Name} keeps its new image, because the previous image may be unable to read the data in ${Data.join(", ")}.`;
    if (PreviousData.length === 0)
      return `Service ${Name} keeps the version of the failed deploy, because the previous version does not mount ${Data.join(", ")}.`;
    const left = PreviousData.filter((source) => !Data.includes(source));
    const previous = left.length === 0 ? "" : ` Its previous data is in ${left.join(", ")}, and was not copied.`;
    return `Service ${Name} now keeps its data in ${Data.join(", ")}.${previous}`;
  });
  const renames = kept.flatMap(({ Name, PreviousName }) =>
    PreviousName === undefined
      ? []
      : `Service ${PreviousName} was not restored, because ${Name} has its data. Services that connect to ${PreviousName} by name cannot reach it.`,
  );
  const withData = kept.filter(({ Reason }) => Reason !== "spec");
  const hasPreviousData = withData.every(({ Data, PreviousData }) =>
    PreviousData.some((source) => !Data.includes(source)),
  );
  const command = formatRollbackCommand(stack, to);
  const advice = kept.some(({ Reason }) => Reason === "image")
    ? `Fix the cause, and deploy again. Only if the previous image can read the data, run: ${command}`
    : hasPreviousData
      ? `To return to ${withData.length === 0 ? `all of revision ${to}` : "the previous data"}, run: ${command}`
      : `Fix the cause, and deploy again. To restore the previous version without the new mounts, run: ${command}`;
  return kept.length === 0 ? [] : [...states, ...renames, advice];
}

/** Returns a number that revisions with the same version share. A rollback that has kept services is a version of its own. */
export function getVersion({ Number: number, RollbackTo = number, Kept }: Revision): number {
  return Kept === undefined ? RollbackTo : number;
}
