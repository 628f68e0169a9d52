import { type ChildProcess, spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import type { Browser, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { startBrowser } from "../../../dashboard/ui/test/browser.ts";
import { DashboardUser } from "../../../dashboard/ui/test/user.ts";
import { buildDemoImages } from "../../../deploy/images/build.ts";
import { installDockerCompose } from "../../../deploy/setup/conda-programs.ts";
import { run } from "../../../deploy/tools/command.ts";
import { docker, engine, environment, eventually, lab, root, skein, splitLines } from "../harness/cluster.ts";
import { startPebble, waitForSite } from "../ingress/harness.ts";
import { type ClientProcess, startOnClient } from "../ingress/processes.ts";
import { serverScript } from "../ingress/servers.ts";

/* Deploys from the dashboard with Docker's registry, Pebble and Docker Compose, and follows a late crash. */

const directory = mkdtempSync(`${tmpdir()}/skein-dashboard-deploys-`);
let served: ChildProcess;
let browser: Browser;
let page: Page;
let user: DashboardUser;

beforeAll(async () => {
  await lab.down();
  const images = (await buildDemoImages(() => undefined)).filter(({ name }) => name.startsWith("busybox"));
  await lab.up({ managers: 1, workers: 1, agents: true, images });
  served = spawn(`${root}/bin/skein`, ["dashboard", "--no-open"], { env: environment(lab.host("m1").skeinSocket) });
  const link = await new Promise<string>((resolve, reject) => {
    served.stdout?.on("data", (text) => resolve(/http:\S+/.exec(String(text))?.[0] ?? ""));
    served.once("exit", (code) => reject(new Error(`skein dashboard ended with ${code}`)));
  });
  browser = await startBrowser();
  page = await browser.newPage();
  page.setDefaultTimeout(120_000);
  user = new DashboardUser(page);
  await page.goto(link);
  await user.waitForText("No problems detected");
});
// A timeout names only the missing element, so also print what the page showed instead.
afterEach(async ({ task }) => {
  if (task.result?.state === "fail") console.error(page.url(), await page.locator("body").ariaSnapshot());
});
afterAll(async () => {
  await browser?.close();
  served?.kill("SIGINT");
  await lab.down();
  rmSync(directory, { recursive: true });
});

const field = (label: string) => page.getByLabel(label, { exact: true });
const waitForVerdict = (name: string): Promise<void> => page.getByRole("heading", { name, exact: true }).waitFor();

async function startDraft(text: string, shouldPull = false): Promise<void> {
  await user.visit("/deploy");
  await user.paste(text);
  await field("Pull newer images for unchanged tags").setChecked(shouldPull);
}

async function deploy(verdict: string): Promise<void> {
  await user.plan();
  await user.press("Deploy");
  await waitForVerdict(verdict);
}

/** Runs a command in the only container on w1 that has this label. */
async function runOnWorker(label: string, ...command: readonly string[]): Promise<string> {
  const [id, ...others] = splitLines(await engine("w1", "ps", "--quiet", "--filter", `label=${label}`));
  expect(others).toEqual([]);
  return engine("w1", "exec", assertPresent(id, label), ...command);
}

describe("a private registry", () => {
  /** The bcrypt hash of the password "opal". */
  const htpasswd = "joe:$2b$05$abcdefghijklmnopqrstuuiJU1oFCyJDbaJLRyzPgp4631mvJM4da";
  let registry: ClientProcess;
  let address = "";
  const readVersion = (): Promise<string> => runOnWorker("com.docker.stack.namespace=app", "cat", "/version");
  const readImage = (): Promise<string> =>
    docker("m1", "service", "inspect", "--format", "{{.Spec.TaskTemplate.ContainerSpec.Image}}", "app_web");

  beforeAll(async () => {
    address = `${lab.host("client").address}:5000`;
    const config = {
      version: "0.1",
      log: { level: "error", accesslog: { disabled: true } },
      storage: { filesystem: { rootdirectory: `${directory}/registry` } },
      auth: { htpasswd: { realm: "team", path: `${directory}/htpasswd` } },
      http: { addr: address },
    };
    writeFileSync(`${directory}/htpasswd`, `${htpasswd}\n`);
    writeFileSync(`${directory}/registry.yml`, JSON.stringify(config));
    writeFileSync(`${directory}/config.json`, JSON.stringify({ auths: { [address]: { auth: btoa("joe:opal") } } }));
    const script = 'docker-registry serve "$0" & read -r _; kill $!; wait';
    registry = startOnClient(["sh", "-c", script, `${directory}/registry.yml`]);
    await eventually("the registry", async () => {
      return (await lab.exec("client", ["curl", "--fail", "--user", "joe:opal", `http://${address}/v2/`])).code === 0;
    });
  });
  afterAll(() => registry.stop());

  /** Moves the tag to a new image, which no engine keeps. Returns the image with its digest. */
  async function push(version: number): Promise<string> {
    const image = `${address}/team/app:1`;
    await engine("m1", "run", "--name=base", "--network=none", "busybox", "sh", "-c", `echo ${version} >/version`);
    await engine("m1", "commit", "base", image);
    await engine("m1", "rm", "base");
    const output = await engine("m1", "--config", directory, "push", image);
    await engine("m1", "rmi", image);
    return `${image}@${/digest: (\S+)/.exec(output)?.[1]}`;
  }

  async function startAppDraft(password: string, shouldPull: boolean): Promise<void> {
    const web = `image: "${address}/team/app:1", command: sleep 9999, stop_signal: KILL`;
    await startDraft(
      `name: app\nservices:\n  web: { ${web}, deploy: { placement: { constraints: [node.hostname == w1] } } }`,
      shouldPull,
    );
    await page.getByText("Registry credentials").click();
    for (const [label, value] of Object.entries({ Registry: address, Username: "joe", Password: password }))
      await field(label).fill(value);
  }

  test("reports a wrong password, and pins the digest with the right password", async () => {
    const pinned = await push(1);
    await startAppDraft("wrong", true);
    await user.plan();
    await page
      .getByRole("note")
      .getByText(/Warning:.*team\/app:1/s)
      .first()
      .waitFor();
    await user.press("Back to editor");
    await page.getByText("Registry credentials").click();
    await field("Password").fill("opal");
    await deploy("app is deployed");
    expect([await readImage(), await readVersion()]).toEqual([pinned, "1"]);
  });

  test("keeps the digest of a moved tag, unless the user pulls newer images", async () => {
    const [before, pinned] = [await readImage(), await push(2)];
    await startAppDraft("opal", false);
    await deploy("app is unchanged");
    expect(await readImage()).toBe(before);
    await startAppDraft("opal", true);
    await deploy("app is deployed");
    expect([await readImage(), await readVersion()]).toEqual([pinned, "2"]);
  });

  test("pulls a newer image in Edit and deploy", async () => {
    const pinned = await push(3);
    await user.visit("/stacks/app");
    await user.press("Edit and deploy");
    await field("Pull newer images for unchanged tags").check();
    await page.getByText("Registry credentials").click();
    for (const [label, value] of Object.entries({ Registry: address, Username: "joe", Password: "opal" }))
      await field(label).fill(value);
    expect(await user.plan()).toContain("restart service app_web");
    await user.press("Deploy");
    await waitForVerdict("app is deployed");
    expect([await readImage(), await readVersion()]).toEqual([pinned, "3"]);
  });

  test("rolls back to the digest of an earlier revision", async () => {
    await user.visit("/stacks/app/history/1");
    await user.press("Roll back to this revision");
    await user.press("Roll back", page.getByRole("dialog"));
    await waitForVerdict("app was rolled back to revision 1");
    expect(await readVersion()).toBe("1");
  });

  test("says that no newer image was pulled while the registry is down", async () => {
    const before = await readImage();
    await registry.stop();
    await startAppDraft("opal", true);
    await user.plan();
    await user.waitForText(`Service app_web keeps running ${before}`);
    await user.press("Deploy");
    await user.waitForText("No newer image was pulled for app_web");
    expect(await readImage()).toBe(before);
  });
});

test("follows a late crash to the rollback, and shows the task's log after the task is gone", async () => {
  const format = (command: string): string =>
    `name: late\nservices:\n  web: { image: busybox, stop_signal: KILL, command: [sh, -c, "${command}"] }`;
  await startDraft(format("sleep 9999"));
  await deploy("late is deployed");
  await startDraft(format("sleep 12; echo out of luck; exit 1"));
  await deploy("Deploy of late failed");
  await waitForVerdict("late was rolled back to revision 1");
  expect(await skein("m1", "stack", "history", "late")).toMatch(/^2 .* failed/m);
  await docker("m1", "swarm", "update", "--task-history-limit", "1");
  await skein("m1", "service", "restart", "late_web");
  await eventually("the removal of the failed tasks", async () => {
    return !(await docker("m1", "service", "ps", "late_web")).includes("Failed");
  });
  await page.reload();
  await user.waitForText("Last log lines of the failed task");
  await user.open("View the failed task's log");
  await page.getByRole("log").getByText("out of luck").waitFor();
});

test("links to a preview's URL, which has its own certificate", async () => {
  const pebble = await startPebble("m1");
  onTestFinished(pebble.stop);
  const http = { host: `\${SKEIN_PREVIEW:-www}.preview.shop.test`, port: 3000 };
  const web = { image: "busybox", command: ["sh", "-c", serverScript.replaceAll("$", "$$$$")], "x-skein": { http } };
  writeFileSync(`${directory}/shop.yml`, JSON.stringify({ services: { web } }));
  const flags = ["--resolve-image=never", "-c", `${directory}/shop.yml`];
  await skein("m1", "stack", "deploy", ...flags, "shop");
  await skein("m1", "stack", "deploy", ...flags, "--preview", "pr42", "shop");
  await user.visit("/stacks/shop");
  const link = page.getByRole("row", { name: "shop--pr42" }).getByRole("link", { name: "pr42.preview.shop.test" });
  const url = new URL((await link.getAttribute("href")) ?? "");
  expect(url.origin).toBe("https://pr42.preview.shop.test");
  const serials = await Promise.all(
    [url.host, "www.preview.shop.test"].map((host) => waitForSite(host, pebble.ca, ["m1"])),
  );
  expect(new Set(serials.flat()).size).toBe(2);
  await user.press("Remove");
  await page.getByLabel("Also remove 1 preview").check();
  await user.press("Remove", page.getByRole("dialog"));
  await eventually("the removal of both stacks", async () => !(await skein("m1", "stack", "ls")).includes("shop"));
});

test("takes over a Compose project after a confirmation, and returns to the project if the deploy fails", async () => {
  const file = `${directory}/notes/compose.yaml`;
  mkdirSync(`${directory}/notes`);
  const service = 'image: busybox, stop_signal: SIGKILL, volumes: ["./files:/files", "data:/data"]';
  writeFileSync(file, `name: notes\nservices:\n  web: { ${service}, command: sleep 9999 }\nvolumes: { data: {} }\n`);
  const compose = ["env", `DOCKER_HOST=unix://${lab.host("w1").engineSocket}`, await installDockerCompose()];
  await run(lab.wrapCommand("w1", [...compose, "-f", file, "up", "--detach", "--pull=never"]));
  await runOnWorker("com.docker.compose.project=notes", "sh", "-c", "echo a >/files/a; echo b >/data/b");
  const takeOver = async (text: string): Promise<void> => {
    await startDraft(text);
    await user.plan();
    await user.waitForText(/Loss: Stack notes takes over the Compose project notes on w1/);
    await user.press("Deploy");
    await user.press("Accept and continue");
  };
  await takeOver(readFileSync(file, "utf8").replace("sleep 9999", '"false"'));
  await user.waitForText("the Compose project notes on w1 is running again");
  expect(await runOnWorker("com.docker.compose.project=notes", "cat", "/data/b")).toBe("b");
  await takeOver(readFileSync(file, "utf8"));
  await waitForVerdict("notes is deployed");
  expect(await runOnWorker("com.docker.stack.namespace=notes", "cat", "/files/a", "/data/b")).toBe("a\nb");
  await startDraft(readFileSync(file, "utf8"));
  await deploy("notes is unchanged");
});
