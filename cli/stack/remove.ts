import { withAuthWarnings } from "../../client/service/auth-warnings.ts";
import { readComposeStatus, waitForRelease } from "../../client/stack/compose-project.ts";
import { waitForRemoval } from "../../client/stack/previews.ts";
import { removeStack, waitForTasks } from "../../client/stack/remove.ts";
import { command } from "../command.ts";
import { yesFlag } from "../confirm.ts";
import { boolFlag } from "../flag.ts";

export const remove = command({
  usage: "stack rm [OPTIONS] STACK [STACK...]",
  summary: "Remove one or more stacks",
  about:
    "Remove the services, secrets, configs and networks of one or more stacks. Volumes are not removed, except those of a preview. A stack with data needs a confirmation. Use --detach=false to wait until the tasks have stopped, and the nodes have removed the networks. " +
    "If the stack has taken over a Docker Compose project, the command waits by default, so that 'docker compose up -d' can follow at once.",
  examples: [
    ["skein stack rm shop", "Remove a stack"],
    ["skein stack rm --detach=false shop", "Remove a stack and wait for its tasks to stop"],
  ],
  next: "skein stack ls",
  flags: { detach: boolFlag("Do not wait for the tasks to stop (default true)", "d"), yes: yesFlag },
  arguments: { min: 1 },
  run: (context, values, stacks) =>
    withAuthWarnings(context, async () => {
      let exitCode = 0;
      for (const stack of stacks) {
        const isFromCompose = (await readComposeStatus(context.api, stack))?.Takeover !== undefined;
        const outcome = await removeStack(context, stack);
        if (outcome === "failed") exitCode = 1;
        if (outcome !== "removed" || (values.detach ?? !isFromCompose)) continue;
        if ((await waitForRemoval(context, stack)) === undefined) await waitForTasks(context, stack);
        if (isFromCompose) await waitForRelease(context, stack);
      }
      return exitCode;
    }),
});
