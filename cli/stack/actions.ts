import { runStackAction, type StackAction } from "../../client/stack/actions.ts";
import { type Command, type CommandHelp, command } from "../command.ts";
import { waitFlags } from "../service/spec/flags.ts";

export const stop = defineAction("stop", {
  summary: "Stop the services of a stack without removing them",
  about:
    "Stop the services of a stack in reverse depends_on order, and wait for their tasks to exit. Specs, replica counts, volumes and logs are kept. " +
    "Scheduled jobs do not run while they are stopped. Finished jobs are skipped. With -d, all services are stopped at once.",
  examples: [
    ["skein stack stop shop", "Stop a stack and wait for its tasks to exit"],
    ["skein stack stop -d shop", "Stop all services at once, without waiting"],
  ],
  next: "run 'skein stack start STACK' to start the stack again",
});

export const start = defineAction("start", {
  summary: "Start the stopped services of a stack",
  about:
    "Start the stopped services of a stack in depends_on order, and wait until they are running and stable. Completed jobs do not run again. " +
    "Services that were already stopped before 'stack stop', or that the compose file declares as stopped, are skipped. " +
    "With -d, all services are started at once.",
  examples: [
    ["skein stack start shop", "Start a stack and wait for its tasks"],
    ["skein stack start --timeout 2m shop", "Fail if a service takes more than two minutes to start"],
  ],
  next: "run 'skein stack ps STACK' to list the tasks",
});

export const restart = defineAction("restart", {
  summary: "Perform a rolling restart of the services of a stack",
  about:
    "Replace the tasks of a stack's services in depends_on order, following each service's update settings. Jobs and stopped services are skipped. " +
    "With -d, all services are restarted at once.",
  examples: [
    ["skein stack restart shop", "Restart a stack and wait for its new tasks"],
    ["skein stack restart -d shop", "Restart all services at once, without waiting"],
  ],
  next: "run 'skein stack ps STACK' to list the old and new tasks",
});

function defineAction(action: StackAction, help: Omit<CommandHelp, "usage">): Command {
  return command({
    ...help,
    usage: `stack ${action} [OPTIONS] STACK`,
    flags: waitFlags,
    arguments: { min: 1, max: 1 },
    run: (context, options, [stack = ""]) => runStackAction(context, { stack, action, options }),
  });
}
