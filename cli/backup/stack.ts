import { type Api, ApiError } from "../../client/api/api.ts";
import { CliError } from "../../client/error.ts";
import { listStackServices } from "../../client/stack/services.ts";
import type { Service } from "../../model/api/responses.ts";
import type { RunResponse } from "../../model/backup/api.ts";

export interface Stack {
  readonly name: string;
  readonly services: readonly Service[];
  /** The names of the services whose data is backed up. */
  readonly covered: readonly string[];
}

/** Returns undefined if the name belongs to a service, or to no stack. A stack takes precedence only over an ID's prefix. */
export async function findStack(api: Api, name: string): Promise<Stack | undefined> {
  const services = await listStackServices(api, name);
  if (services.length === 0) return undefined;
  const service = await api.get<Service>(`/services/${encodeURIComponent(name)}`).catch(ignoreRejection);
  if (service?.Spec.Name === name) return undefined;
  const statuses = await api.get("/skein/v1/backups");
  const covered = statuses.flatMap(({ Stack, Service }) => (Stack === name && Service) || []);
  return { name, services: services.toSorted((left, right) => left.Spec.Name.localeCompare(right.Spec.Name)), covered };
}

/** Throws if the user has set a flag that selects from the backups of one service. */
export function rejectServiceFlags({ name }: Stack, values: Readonly<Record<string, unknown>>): void {
  const flag = ["backup", "from", "slot"].find((each) => values[each] !== undefined);
  if (flag !== undefined) throw new CliError(`--${flag} applies to a service, but ${name} is a stack: name a service`);
}

/**
 * Returns the slots that have backups. The target is read, because a new cluster has no record of them. A service that
 * should have a backup gets the default slot, so that its restore reports the missing backup.
 */
export async function listRestoredSlots(
  api: Api,
  { covered }: Stack,
  { Spec: { Name: service } }: Service,
  target: string | undefined,
): Promise<readonly (number | undefined)[]> {
  const backups = await api
    .get("/skein/v1/backups/snapshots", { service, target, warnings: "true" })
    .catch(ignoreRejection);
  const slots = [...new Set(backups?.Backups.map(({ Slot }) => Slot))].sort((left, right) => left - right);
  return slots.length === 0 && covered.includes(service) ? [undefined] : slots;
}

/**
 * Orders the restores so that a volume that several services share gets its newest backup. Each restore replaces the
 * volume, but only the first recovery does. A restore is omitted if newer backups have all of its volumes.
 */
export function orderRestores<Restore extends { readonly plan: NonNullable<RunResponse["Plan"]> }>(
  restores: readonly Restore[],
  action: "restore" | "recover",
): readonly Restore[] {
  const newestFirst = restores.toSorted(
    (left, right) => Date.parse(right.plan.Backup.CreatedAt) - Date.parse(left.plan.Backup.CreatedAt),
  );
  if (action === "recover") return newestFirst;
  const listCopies = ({ plan }: Restore): readonly string[] => plan.Volumes.map((name) => `${plan.NodeID}/${name}`);
  const needed = newestFirst.filter((restore, index) => {
    const newer = newestFirst.slice(0, index).flatMap(listCopies);
    return restore.plan.Primary !== undefined || listCopies(restore).some((copy) => !newer.includes(copy));
  });
  return needed.reverse();
}

function ignoreRejection(error: unknown): undefined {
  if (error instanceof ApiError && (error.status === 400 || error.status === 404)) return undefined;
  throw error;
}
