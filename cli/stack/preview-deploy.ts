import { deployStack } from "../../client/stack/deploy-stack.ts";
import { prepareDeployment } from "../../client/stack/prepare.ts";
import { findPreview, formatTimeLeft, getPreviewPath, waitForRemoval } from "../../client/stack/previews.ts";
import type { StackRequest } from "../../client/stack/request.ts";
import { submitDeployment } from "../../client/stack/submit.ts";
import type { PreviewOptions } from "../../model/stack/preview.ts";
import { startRuns } from "../backup/run.ts";
import { waitForRuns } from "../backup/wait.ts";
import type { Context } from "../command.ts";

/** Gives the caller access to the preview's images before the first deploy. */
export async function reservePreview(context: Context, stack: string, options: PreviewOptions): Promise<void> {
  await waitForRemoval(context, stack);
  await context.api.post(getPreviewPath(stack), { body: options });
}

export async function deployPreview(context: Context, request: StackRequest): Promise<number> {
  const { api, terminal } = context;
  const { stack } = request;
  if (request.preview?.FromBackup === true) {
    const preview = await api.get(getPreviewPath(stack));
    if (preview.State === "deployed")
      terminal.warn(`note: preview ${stack} keeps its data; to restore the backups again, remove the preview first\n`);
    else if ((await restoreBackups(context, request, preview.Parent)) !== 0) return 1;
  }
  const exitCode = await deployStack(context, request);
  const preview = await findPreview(api, stack);
  if (preview === undefined) return exitCode;
  const line = `Preview ${stack} expires in ${formatTimeLeft(preview)}`;
  if (exitCode !== 0) terminal.warn(`${line}\n`);
  else terminal.printLine(preview.URLs.length === 0 ? line : `${line}: ${preview.URLs.join(" ")}`);
  return exitCode;
}

/** The managers store that the restore is unfinished, so the same command repeats it after a failure or an interrupt. */
async function restoreBackups(context: Context, request: StackRequest, parent: string): Promise<number> {
  const { api, terminal } = context;
  const { stack, options } = request;
  // The deploy that follows prints the warnings about the file.
  const silent = { ...context, terminal: { ...terminal, warn: () => undefined } };
  const deployment = await prepareDeployment(silent, {
    ...request,
    options: { ...options, strict: false },
  });
  const { Changes } = await submitDeployment(silent, deployment);
  const names = Changes.flatMap(({ Kind, Name, Effect }) => (Kind === "service" && Effect !== "remove" ? Name : []));
  for (const { key, spec } of deployment.services.filter((each) => names.includes(each.spec.Name))) {
    const From = `${parent}_${key}`;
    for (let Slot = 1; Slot <= (spec.Mode?.Replicated?.Replicas ?? 1); Slot += 1) {
      const expected = [`the backup was made by service ${From}`];
      const { Runs, Plan } = await startRuns(context, spec.Name, "restore", { From, Slot }, expected);
      terminal.printLine(`Restoring the backup of ${From} from ${Plan?.Backup.CreatedAt} into ${spec.Name}`);
      if ((await waitForRuns(context, Runs, {})) !== 0) return 1;
    }
  }
  await api.post(`${getPreviewPath(stack)}/restored`);
  return 0;
}
