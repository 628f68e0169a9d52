import type { ClientContext } from "../context.ts";
import { reportUndo } from "./compose-project.ts";
import { followRevision } from "./follow.ts";
import { prepareDeployment } from "./prepare.ts";
import type { StackRequest } from "./request.ts";
import { submitDeployment } from "./submit.ts";

/**
 * Submits validated compose files as a stack revision, watches the managers apply it, and returns the exit code. The
 * dashboard runs this in the browser, so it must not depend on the file system or processes.
 */
export async function deployStack(context: ClientContext, request: StackRequest): Promise<number> {
  const { stack, disabled, options } = request;
  const deployment = await prepareDeployment(context, request);
  const response = await submitDeployment(context, deployment);
  request.onAccepted?.(response.Revision);
  const subject = { stack, options, disabled, isNewStack: deployment.existing.length === 0 };
  const exitCode = await followRevision(context, subject, response);
  if (exitCode !== 0 && request.takeover !== undefined && options.detach !== true) await reportUndo(context, stack);
  return exitCode;
}
