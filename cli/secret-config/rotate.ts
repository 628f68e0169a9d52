import { CliError } from "../../client/error.ts";
import { getPreviousUpdateStartTime } from "../../client/service/rollout.ts";
import { waitForServices } from "../../client/service/wait.ts";
import { listRotationWarnings, planRotation, storeVersion, switchServices } from "../../client/stack/rotation.ts";
import type { SecretConfigKind } from "../../client/stack/secret-config.ts";
import { type Command, command } from "../command.ts";
import { yesFlag } from "../confirm.ts";
import { boolFlag, durationFlag } from "../flag.ts";
import { readContent } from "./create.ts";

export function defineRotateCommand(kind: SecretConfigKind): Command {
  return command({
    usage: `${kind} rotate [OPTIONS] ${kind.toUpperCase()} [file|-]`,
    summary: `Replace the content of a ${kind} and update its services`,
    about:
      `Store new content as the next version of a ${kind} (NAME.2, NAME.3 and so on), and start a rolling update of all services that use ` +
      "an older version. The file keeps its path in the containers. Older versions are kept for rollbacks.",
    examples: [
      [`skein ${kind} rotate app-${kind} ./file`, "Read the new content from a file"],
      [`skein ${kind} rotate --resume app-${kind}`, "Finish an interrupted rotation"],
    ],
    next: `run 'skein ${kind} rm NAME' to remove an older version`,
    flags: {
      resume: boolFlag("Update the services that still use an older version, without storing new content"),
      detach: boolFlag("Exit immediately instead of waiting for the services to converge", "d"),
      timeout: durationFlag("Maximum time to wait for the services to converge, or 0 for no limit (default 10m)"),
      ...(kind === "secret" && { yes: yesFlag }),
    },
    arguments: { min: 1, max: 2 },
    run: async (context, { resume = false, detach, timeout }, [name = "", file]) => {
      const { api, terminal, directory } = context;
      if (resume && file !== undefined)
        throw new CliError("conflicting options: cannot combine --resume with a file", 125);
      if (!resume && file === undefined)
        throw new CliError(`a file is required: specify a path, or "-" to read from stdin`);
      if (file !== undefined) {
        const content = (await readContent(file, directory)).toString("base64");
        await storeVersion(context, await planRotation(api, kind, name), content);
      }
      const plan = await planRotation(api, kind, name);
      const newestName = plan.newest.Spec.Name;
      const results = await switchServices(api, plan);
      for (const { service, warnings, error } of results) {
        if (error === undefined) terminal.printLine(`Updating service ${service.Spec.Name}`);
        else terminal.warn(`failed to update service ${service.Spec.Name}: ${error}\n`);
        for (const warning of warnings) terminal.warn(`${warning}\n`);
      }
      if (results.length === 0) terminal.printLine(`No service uses a version older than ${newestName}`);
      if (newestName !== plan.baseName)
        for (const warning of listRotationWarnings(plan, newestName)) terminal.warn(`warning: ${warning}\n`);
      const targets = results
        .filter(({ error }) => error === undefined)
        .map(({ service }) => ({ id: service.ID, previousUpdateStartTime: getPreviousUpdateStartTime(service) }));
      const exitCode = detach === true ? 0 : await waitForServices(context, targets, { timeout });
      if (exitCode === 0 && targets.length === results.length) return 0;
      throw new CliError(
        `the rotation is incomplete: fix the cause, then run: skein ${kind} rotate --resume ${newestName}`,
      );
    },
  });
}
