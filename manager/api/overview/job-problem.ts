import type { Problem } from "../../../model/api/live.ts";
import type { Service } from "../../../model/service/service.ts";
import type { Task } from "../../../model/task/task.ts";

/** A task of the job's current run that finds no node, or that has failed and was not made up for. */
export function problemsOfJob({ id, spec, jobIteration, runs }: Service, tasks: readonly Task[]): readonly Problem[] {
  const current = tasks.filter((task) => task.jobIteration === jobIteration);
  const slots = Map.groupBy(current, ({ slot, nodeId }) => (spec.Mode.GlobalJob === undefined ? slot : nodeId));
  const open = [...slots.values()].filter((tries) => tries.every(({ status }) => status.state !== "complete")).flat();
  const waiting = open.find(
    ({ status, desiredState }) =>
      status.state === "pending" && status.error !== undefined && desiredState === "complete",
  );
  // A job with a schedule is judged by its runs, once they have ended.
  const failed =
    runs === undefined
      ? open.findLast(({ status }) => status.state === "failed" || status.state === "rejected")
      : undefined;
  const blamed = waiting ?? failed;
  if (blamed === undefined) return [];
  const name = spec.Name;
  return [
    {
      id: `run/${id}`,
      level: "error",
      about: { kind: "service", id, name },
      title: blamed === waiting ? `The job ${name} cannot start` : `The job ${name} failed`,
      cause: blamed.status.error ?? "its task failed",
      since: blamed.status.timestamp,
      command: `skein service ${blamed === waiting ? "explain" : "logs"} ${name}`,
    },
  ];
}
