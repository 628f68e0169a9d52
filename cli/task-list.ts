import type { Task } from "../model/api/responses.ts";
import type { Context } from "./command.ts";
import type { FlagValues } from "./flag.ts";
import { buildTaskListing, resolveNames, type taskListFlags } from "./task-rows.ts";
import { printList } from "./template/list.ts";

/** Prints tasks according to the flags, with service and node names resolved. */
export async function printTasks(
  { api, terminal, now }: Context,
  tasks: readonly Task[],
  values: FlagValues<typeof taskListFlags>,
): Promise<void> {
  const names = await resolveNames(api, tasks, values["no-resolve"] !== true);
  const isTruncated = values["no-trunc"] !== true && values.quiet !== true;
  const isTable = (values.format ?? "table").startsWith("table");
  const listing = buildTaskListing(tasks, { now: now(), isTruncated, isTable, ...names });
  printList(terminal, listing, values);
}
