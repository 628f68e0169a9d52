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

/** Returns a number that revisions with the same version share. A rollback that has kept services is a version of its own. */
export function getVersion({ Number: number, RollbackTo = number, Kept }: Revision): number {
  return Kept === undefined ? RollbackTo : number;
}
