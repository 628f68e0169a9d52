import { readdirSync } from "node:fs";
import { expect } from "vitest";
import type { Service } from "../../../../model/api/responses.ts";
import { eventually } from "../../harness/cluster.ts";
import {
  backupDirectory,
  listContainers,
  readApi,
  runInContainers,
  waitForContainers,
  waitForReplacement,
  waitForResponse,
} from "./cluster.ts";
import type { Session } from "./session.ts";
import { formatComposeFile, type Stack } from "./stack.ts";

/* The steps of working-day.long.ts that both the admin and the deployer perform, each in their own stack. */

export async function deployStack(user: Session, stack: Stack): Promise<void> {
  const { name, port } = stack;
  await user.open("Stacks", "Deploy a stack");
  await user.paste(formatComposeFile(stack));
  await user.field("Environment variables").fill("PASSWORD=first-password");
  // Do not pull images, because the lab has no registry.
  await user.page.getByLabel("Pull newer images").uncheck();
  expect(await user.plan()).toEqual(
    expect.arrayContaining([`create service ${name}_web`, `create secret ${name}_password`]),
  );
  await user.press("Deploy");
  await user.waitForText(`${name} is deployed`);

  expect(await runInContainers(`${name}_web`, "cat /banner")).toEqual(["open today", "open today"]);
  await waitForResponse(port, "hello first-password");
  await runInContainers(`${name}_db`, "echo order-1 >/data/orders; head -c 1000000 /dev/urandom >/data/blob");
}

export async function editService(user: Session, { name, port }: Stack): Promise<void> {
  const before = await listContainers(`${name}_web`);
  await user.open("Stacks", name, "web", "Edit");
  await setVariable(user, "GREETING", "welcome");
  await user.press("Review changes");
  await user.waitForText(`skein service update --env-add GREETING=welcome ${name}_web`);
  await user.waitForText(`The next deploy of stack ${name} overwrites these changes.`);
  expect(await listContainers(`${name}_web`)).toEqual(before);
  await applyChanges(user, `${name}_web`);

  await waitForReplacement(`${name}_web`, before);
  await waitForUpdate(`${name}_web`, "completed");
  expect(await runInContainers(`${name}_web`, "echo $GREETING $MODE")).toEqual(["welcome live", "welcome live"]);
  await waitForResponse(port, "welcome first-password");
}

export async function rotateSecret(user: Session, { name, port }: Stack): Promise<void> {
  const before = await listContainers(`${name}_web`);
  await user.open("Secrets", `${name}_password`);
  await user.press("Rotate");
  await user.field("Content").fill("second-password");
  await user.dialog.getByRole("region", { name: "Affected services" }).getByText(`${name}_web`).first().waitFor();
  await user.submit();
  await user.waitForText("Rotation in progress");
  await user.page.getByText("Rotation in progress").waitFor({ state: "detached" });

  await waitForReplacement(`${name}_web`, before);
  const contents = await runInContainers(`${name}_web`, "cat /run/secrets/password");
  expect(contents).toEqual(["second-password", "second-password"]);
  await waitForResponse(port, "welcome second-password");
  expect(await user.readText()).not.toMatch(/second-password|Rotation incomplete/);
}

export async function failUpdate(user: Session, stack: Stack): Promise<void> {
  const service = `${stack.name}_web`;
  const before = await listContainers(service);
  await user.open("Stacks", stack.name, "web", "Edit");
  await setVariable(user, "MODE", "lvie");
  await user.press("Review changes");
  await applyChanges(user, service);
  await readFailureCause(user, stack);

  await waitForUpdate(service, "rollback_completed");
  expect(await waitForContainers(service, 2)).toEqual(before);
  expect(await runInContainers(service, "echo $MODE")).toEqual(["live", "live"]);
  await waitForResponse(stack.port, "welcome second-password");
}

/**
 * Checks that the Overview page and the History tab both show the exit code and the last log line of the failed update.
 */
export async function readFailureCause(user: Session, { name }: Stack): Promise<void> {
  const title = `The update of ${name}_web failed and was rolled back`;
  await user.open("Overview");
  const problem = user.page.getByRole("listitem").filter({ hasText: title });
  await problem.getByText("non-zero exit (7)").waitFor();
  await user.press(`Details: ${title}`);
  await problem.getByText("unknown mode: lvie").waitFor();
  await user.open(title, "History");
  const revision = user.page.getByRole("list", { name: "Revisions" }).getByRole("listitem");
  const failed = revision.filter({ hasText: "non-zero exit (7)" });
  await user.press("Show log", failed);
  await failed.getByText("unknown mode: lvie").waitFor();
}

export async function backUpAndRestore(user: Session, { name }: Stack): Promise<void> {
  const service = `${name}_db`;
  const readData = () => runInContainers(service, "cd /data; cat orders; sha256sum *");
  const original = await readData();
  expect(original).toEqual([expect.stringContaining("order-1")]);
  const snapshotCount = countSnapshots();
  await user.open("Volumes", `${name}_data`);
  await user.press("Backup settings");
  // Schedule the backup for February 29. A daily backup would add a row to the page if the test ran at midnight.
  await user.field("Schedule").fill("0 0 29 2 *");
  await user.submit();
  await user.confirmAction("Back up now", `skein backup run ${service}`);
  await user.waitForText("Backup completed");
  expect(countSnapshots()).toBeGreaterThan(snapshotCount);

  await runInContainers(service, "cd /data; echo garbage >orders; rm blob; touch added");
  expect(await readData()).not.toEqual(original);
  await user.press("Use another service's backup");
  await user.press("Cancel");
  await user.press("Restore");
  await user.dialog.getByText(new RegExp(`All data in ${name}_data on w[12] is replaced`)).waitFor();
  await user.dialog.locator("button[type=submit]").click();
  await user.waitForText("Restore completed");
  await waitForContainers(service, 1);
  expect(await readData()).toEqual(original);
}

/** Counts the snapshot files of all restic repositories in the backup target. A backup adds at least one. */
export function countSnapshots(): number {
  const paths = readdirSync(backupDirectory, { recursive: true, encoding: "utf8" });
  return paths.filter((path) => /(^|\/)snapshots\/[0-9a-f]{64}$/.test(path)).length;
}

/** Changes an existing environment variable in the service form. */
export async function setVariable(user: Session, name: string, value: string): Promise<void> {
  await expandSection(user, "Environment");
  const nameInput = user.page.locator(`input[value="${name}"]`);
  const row = user.page.getByRole("group", { name: /^variable \d/ }).filter({ has: nameInput });
  await row.getByLabel("Value", { exact: true }).fill(value);
}

export function expandSection(user: Session, title: string): Promise<void> {
  return user.page.locator("summary").getByText(title, { exact: true }).click();
}

export async function applyChanges(user: Session, service: string): Promise<void> {
  await user.press("Apply changes", user.dialog);
  await user.page.waitForURL(`**/services/${service}`);
}

export async function waitForUpdate(service: string, state: string): Promise<void> {
  await eventually(
    `the update state "${state}" of ${service}`,
    async () => (await readApi<Service>(`/services/${service}`)).UpdateStatus?.State === state,
  );
}
