import { formatStackUrls } from "../compose/convert/route-urls.ts";
import type { ClientContext } from "../context.ts";
import { followRevision } from "./follow.ts";
import { prepareDeployment } from "./prepare.ts";
import type { StackRequest } from "./request.ts";
import { submitDeployment } from "./submit.ts";

/**
 * Submits validated compose files as a stack revision, watches the managers apply it, and returns the exit code. The
 * dashboard runs this in the browser, so it must not depend on the file system or processes.
 */
export async function deployStack(context: ClientContext, request: StackRequest): Promise<number> {
  const { stack, compose, options } = request;
  const deployment = await prepareDeployment(context, request);
  const response = await submitDeployment(context, deployment);
  request.onAccepted?.();
  const exitCode = await followRevision(
    context,
    { stack, options, isNewStack: deployment.existing.length === 0 },
    response,
  );
  if (exitCode === 0) for (const line of formatStackUrls(stack, compose)) context.terminal.printLine(line);
  return exitCode;
}
