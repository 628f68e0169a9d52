import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import type { Browser, Locator, Page } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type Dashboard, openDashboard } from "../../../dashboard/server/local.ts";
import { startBrowser } from "../../../dashboard/ui/test/browser.ts";
import { buildUi } from "../../../dashboard/ui/test/memory-cluster.ts";
import { DashboardUser } from "../../../dashboard/ui/test/user.ts";
import { buildDemoImages } from "../../../deploy/images/build.ts";
import { Lab } from "../../../deploy/lab/lab.ts";
import { tryGetJson } from "../../../deploy/tools/unix-http.ts";
import type { StandbyStatus } from "../../../model/api/volume-responses.ts";
import type { RunSummary } from "../../../model/backup/api.ts";
import { eventually, labName } from "../harness/cluster.ts";
import { findRclone, serveStorage } from "./rclone.ts";

/*
 * Adds S3 and SFTP targets in the dashboard, restores from both, and survives the loss of a server with Chromium alone.
 * Each test continues from the previous test's state.
 */

const lab = new Lab(`${labName}targets`);
const directory = mkdtempSync(`${tmpdir()}/skein-targets-`);
const s3 = { id: "DASHBOARDKEY", secret: "dashboard/secret+key#1;x" };
let uiDirectory: string;
let dashboard: Dashboard | undefined;
let browser: Browser | undefined;
let page: Page;
let user: DashboardUser;

async function sh(host: string, script: string): Promise<string> {
  const { code, stdout, stderr } = await lab.exec(host, ["sh", "-ec", `cd ${directory}\n${script}`]);
  if (code !== 0) throw new Error(`${script} on ${host}: exit code ${code}\n${stdout}${stderr}`);
  return stdout.trim();
}

/** Runs a command in the service's container, directly on the host's engine. */
function exec(host: string, script: string): Promise<string> {
  const docker = `docker -H unix://${lab.host(host).engineSocket}`;
  return sh(host, `${docker} exec "$(${docker} ps -q --filter name=notes.1)" sh -c '${script}'`);
}

const expectNote = (host: string, text: string): Promise<unknown> =>
  eventually(`the note "${text}"`, async () => (await exec(host, "cat /data/note").catch(() => "")) === text);
const dialog = (): Locator => page.getByRole("dialog").first();
const field = (label: string): Locator => dialog().getByLabel(label, { exact: true });
const send = (): Promise<void> => dialog().locator("button[type=submit]").click();
const read = (name: string): string => readFileSync(`${directory}/${name}`, "utf8");

async function submit(): Promise<void> {
  await send();
  await page.locator("[role=dialog]").first().waitFor({ state: "detached" });
}

async function choose(menu: string | RegExp, action: string): Promise<void> {
  await page.getByRole("button", { name: menu }).first().click();
  await page.getByRole("menuitem", { name: action, exact: true }).click();
}

async function fillTarget(type: string, fields: Readonly<Record<string, string>>): Promise<void> {
  await user.visit("/backups");
  await user.press("Add target");
  await field("Type").selectOption(type);
  for (const [label, value] of Object.entries(fields)) await field(label).fill(value);
  await field("I have stored the key outside the cluster").check();
}

async function backUpAndRestore(note: string): Promise<void> {
  await exec("w1", `echo ${note} > /data/note`);
  await user.visit("/volumes/notes_data");
  await user.confirmAction("Back up now", "skein backup run notes");
  const { State, Error: error } = await eventually("the end of the backup", async () => {
    const runs = await tryGetJson(lab.host("m1").skeinSocket, "/skein/v1/backups/runs?service=notes", 30_000);
    const run = (runs as readonly RunSummary[]).find(({ Kind, Scheduled }) => Kind === "backup" && !Scheduled);
    return run?.EndedAt !== undefined && run;
  });
  expect(State, error).toBe("complete");
  await exec("w1", "echo damaged > /data/note");
  await user.visit("/volumes/notes_data");
  await choose(/^Actions for backup/, "Download");
  await field("Path in the container").fill("/data/note");
  const [download] = await Promise.all([page.waitForEvent("download"), submit()]);
  expect(readFileSync(await download.path(), "utf8")).toBe(`${note}\n`);
  await user.press("Restore");
  await submit();
  await user.waitForText("Restore completed");
  await expectNote("w1", note);
}

beforeAll(async () => {
  await findRclone();
  const images = (await buildDemoImages(() => undefined)).filter(({ name }) => name.startsWith("busybox"));
  [uiDirectory] = await Promise.all([buildUi(), lab.up({ managers: 1, workers: 1, agents: true, images })]);
  const api = { connect: () => connect(lab.host("m1").skeinSocket), headers: {} };
  dashboard = await openDashboard({ uiDirectory, api, generateSecret: () => crypto.randomUUID() });
  browser = await startBrowser();
  page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
  page.setDefaultTimeout(90_000);
  user = new DashboardUser(page);
  await page.goto(dashboard.link);
  await page.getByRole("link", { name: "Volumes" }).waitFor();
  const mount = "--mount type=volume,source=notes_data,target=/data";
  await sh(
    "m1",
    `skein node update --availability pause m1
    skein service create --name notes --no-resolve-image --init --update-monitor 1s ${mount} busybox sleep 1d
    skein node update --availability active m1`,
  );
});
afterAll(async () => {
  await browser?.close();
  await dashboard?.close();
  await lab.down();
  for (const path of [directory, uiDirectory]) rmSync(path, { recursive: true });
});

test("adds an S3 target once the secret key is right, and restores from it", async () => {
  await serveStorage(lab, { protocol: "s3", port: 9100, directory, flags: [`--auth-key=${s3.id},${s3.secret}`] });
  const URL = `s3:http://${lab.host("client").address}:9100/backups`;
  await fillTarget("s3", { Name: "bucket", URL, "Access key ID": s3.id, "Secret access key": "wrong" });
  await send();
  expect(await dialog().getByRole("alert").textContent()).toMatch(/^Failed to read the backup target: (?!.* --[a-z])/);
  await field("Secret access key").fill(s3.secret);
  await submit();
  await backUpAndRestore("first");
  expect(readdirSync(`${directory}/s3/backups`, { recursive: true }).join()).toContain("/snapshots/");
});

test("downloads the data from before the restore, returns to it, and removes the replaced data", async () => {
  await page.getByRole("link", { name: /^notes_data\.before-/ }).click();
  await choose("Actions for the copy on w1", "Download this copy");
  const [download] = await Promise.all([page.waitForEvent("download"), submit()]);
  expect(readFileSync(await download.path(), "latin1")).toContain("damaged");
  await user.press("Return to this data");
  await submit();
  await expectNote("w1", "damaged");
  await user.waitForText("has its earlier data again");
  await page.getByText("Restore completed").waitFor({ state: "detached" });
  await user.open("Volumes");
  await page.getByRole("link", { name: /^notes_data\.before-/ }).click();
  await user.press("Remove this copy");
  await submit();
  await eventually("the removal", async () => !(await sh("m1", "skein volume ls")).includes(".before-"));
});

test("adds an SFTP target only with the right host key, and restores from it", async () => {
  const { address } = lab.host("client");
  await sh("client", "for name in user host other; do ssh-keygen -q -t ed25519 -N '' -f $name; done");
  const flags = [`--key=${directory}/host`, `--authorized-keys=${directory}/user.pub`];
  await serveStorage(lab, { protocol: "sftp", port: 2022, directory, flags });
  const hostKey = "Host key from ssh-keyscan";
  await fillTarget("sftp", {
    Name: "nas",
    URL: `sftp://backup@${address}:2022//backups`,
    "SSH private key (no passphrase)": read("user"),
    [hostKey]: `[${address}]:2022 ${read("other.pub")}`,
  });
  await send();
  expect(await dialog().getByRole("alert").textContent()).toMatch(/Host key verification failed(?!.* --[a-z])/);
  await field(hostKey).fill(`[${address}]:2022 ${read("host.pub")}`);
  await submit();
  await user.visit("/volumes/notes_data");
  await user.press("Backup settings");
  await field("Target").selectOption("nas");
  await submit();
  await backUpAndRestore("second");
  expect(await sh("m1", "skein backup ls --target nas --quiet notes")).not.toBe("");
});

test("turns on a standby copy, and restores one of its restore points", async () => {
  await user.press("Set up a standby copy");
  await field("Refresh interval").fill("10s");
  await submit();
  await user.waitForText(/The copy on m1 is \w+ old/);
  // A restore point is stored before a refresh changes the copy.
  await exec("w1", "echo damaged > /data/note");
  await eventually("a restore point", async () => (await sh("m1", "skein backup ls notes")).includes("restore point"));
  await user.visit("/volumes/notes_data");
  await page.getByRole("row", { name: "restore point" }).last().getByRole("button", { name: "Restore" }).click();
  await submit();
  await expectNote("w1", "second");
});

test("fails over after a power cut, and removes the dead node", async () => {
  const restoredAt = Date.now();
  await eventually("a standby copy of the restored data", async () => {
    const statuses = await tryGetJson(lab.host("m1").skeinSocket, "/skein/v1/standbys", 30_000);
    return Date.parse((statuses as readonly StandbyStatus[])[0]?.Copy?.CapturedAt ?? "") > restoredAt;
  });
  await lab.kill("w1");
  await user.waitForText("The data is on w1, which is unreachable");
  await user.press("Fail over");
  await dialog().getByText("later writes will be lost").waitFor();
  await submit();
  await page.locator(".is-good", { hasText: "Failed over from w1 to m1" }).waitFor();
  expect(await exec("m1", "cat /data/note")).toBe("second");
  await user.press("Standby settings");
  await field("Standby copy").selectOption("off");
  await send();
  await user.press("Accept and continue");
  await page.getByRole("button", { name: "Set up a standby copy" }).waitFor();
  expect(await sh("m1", "skein audit")).not.toContain("would cause");
  await user.visit("/nodes/w1");
  await choose("Actions for w1", "Remove");
  await submit();
  expect(await sh("m1", "skein node ls --format {{.Hostname}}")).toBe("m1");
});
