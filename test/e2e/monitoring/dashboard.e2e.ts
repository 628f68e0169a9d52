import { type ChildProcess, spawn } from "node:child_process";
import type { Browser, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { startBrowser } from "../../../dashboard/ui/test/browser.ts";
import { DashboardUser } from "../../../dashboard/ui/test/user.ts";
import {
  docker,
  dockerTry,
  engine,
  environment,
  lab,
  leader,
  managerNames,
  removeAllServices,
  root,
  runningContainers,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";

/* Tests the dashboard with the real CLI, a real browser and a real cluster. */

let served: ChildProcess;
let browser: Browser;
let page: Page;
let user: DashboardUser;
/** The initial leader, which is killed later. */
let lost: string;
const problems: string[] = [];
const failedRequests: string[] = [];

beforeAll(async () => {
  await waitUntilHealthy();
  await removeAllServices();
  const flags = ["--name", "web", "--replicas", "2", "--stop-grace-period", "0s"];
  await docker("m1", "service", "create", "-d", ...flags, "busybox", "sh", "-c", script);
  lost = await leader();
  const managerHost = managerNames.find((name) => name !== lost) ?? "m1";
  served = spawn(`${root}/bin/skein`, ["dashboard", "--no-open"], {
    env: environment(lab.host(managerHost).skeinSocket),
  });
  const link = await new Promise<string>((resolve, reject) => {
    served.stdout?.on("data", (text) => resolve(/http:\S+/.exec(String(text))?.[0] ?? ""));
    served.once("exit", (code) => reject(new Error(`skein dashboard ended with ${code}`)));
  });
  browser = await startBrowser();
  page = await browser.newPage();
  user = new DashboardUser(page);
  page.setDefaultTimeout(180_000);
  page.on("pageerror", (error) => problems.push(error.message));
  page.on("requestfailed", (request) => failedRequests.push(`${request.url()}: ${request.failure()?.errorText}`));
  await page.goto(link);
});
// A timeout names only the missing element, so also print what the page showed instead.
afterEach(async ({ task }) => {
  const requests = failedRequests.splice(0);
  if (task.result?.state !== "fail") return;
  console.error([page.url(), await page.locator("body").ariaSnapshot(), ...problems, ...requests].join("\n"));
});
afterAll(async () => {
  await browser?.close();
  served?.kill("SIGINT");
  await lab.start(lost); // A failed test may have left the host powered off.
  await waitUntilHealthy();
  await docker("m1", "stack", "rm", "pasted");
  await docker("m1", "node", "update", "--availability", "active", "w1");
  for (const node of ["w1", "w2"]) await dockerTry("m1", "node", "update", "--label-rm", "pasted", node);
  await removeAllServices();
});

/** Output that would run as a script if a page failed to escape it. */
const script = `while sleep 1; do echo "<img src=x onerror=document.title='taken'> tick"; done`;

test("shows nodes and services in the overview, and updates them live", async () => {
  await page.getByText("No problems detected").waitFor();
  await page.getByRole("link", { name: "w2" }).waitFor();
  await docker("m1", "service", "create", "-d", "--name", "late", "--constraint", "node.labels.none==1", "busybox");
  await page.getByRole("link", { name: "late is not running" }).waitFor();
  await page.getByText("scheduling constraints not satisfied").first().waitFor();
  await docker("m1", "service", "rm", "late");
  await page.getByText("No problems detected").waitFor();
});

test("lists a failing service as a problem", async () => {
  const flags = ["--name", "broken", "--mode", "global", "--restart-condition", "none"];
  await docker("m1", "service", "create", "-d", ...flags, "busybox", "false");
  await user.waitForText("broken is not running");
  await user.waitForText(/non-zero exit.*the restart policy does not allow another restart/);
  await docker("m1", "service", "rm", "broken");
  await user.waitForText("No problems detected");
});

test("scales a service, and shows the equivalent CLI command", async () => {
  await user.open("Services", "web");
  await page.getByRole("button", { name: "Scale" }).click();
  await page.getByRole("spinbutton", { name: "Replicas" }).fill("3");
  await page.getByText("skein service scale web=3").waitFor();
  await page.getByRole("dialog").getByRole("button", { name: "Scale", exact: true }).click();
  await page.getByRole("link", { name: "web.3" }).waitFor();
  expect(await docker("m1", "service", "inspect", "-f", "{{.Spec.Mode.Replicated.Replicas}}", "web")).toBe("3");
});

test("shows the logs of all tasks as plain text", async () => {
  await user.open("Logs");
  await page.getByRole("log").getByText("<img src=x").first().waitFor();
  expect(await page.title()).toBe("web · Skein");
});

test("opens a terminal in a container on any node", async () => {
  await user.open("Tasks", "web.1");
  await user.open("Terminal");
  await page.getByText("#").first().waitFor();
  await page.keyboard.type("echo $((6*7))\n");
  await page.getByText("42").first().waitFor();
});

test("shows the simulated impact of an outage on a node's page", async () => {
  const [task] = await waitForContainers("web", 3);
  await user.open("Nodes", task?.host ?? "");
  await page.getByText(`What if ${task?.host} fails?`).click();
  await page.getByText(/web: \d tasks? would start on /).waitFor();
  expect((await waitForContainers("web", 3)).map(({ id }) => id)).toContain(task?.id);
});

/**
 * The service `page` is not created until the service `store` is running. `store` stays pending until a node gets a
 * label.
 */
const stackFile = (version: number) => `name: pasted
x-sleeper: &sleeper {image: busybox, command: sleep 9999, stop_grace_period: 0s}
services:
  store:
    <<: *sleeper
    secrets: [key]
    deploy: {placement: {constraints: [node.labels.pasted == yes]}, update_config: {monitor: 1s}}
  page:
    <<: *sleeper
    depends_on: [store]
    configs: [site]
    environment: {VERSION: ${version}}
    deploy: {replicas: 2, update_config: {delay: 1h, monitor: 1s}}
  report:
    image: busybox
    command: "true"
    deploy: {mode: replicated-job, labels: {skein.schedule: 0 0 29 2 *}}
secrets:
  key: {environment: KEY}
configs:
  site: {content: hello}
`;

/** Returns the value of $VERSION in each `page` container, read directly from the engines. */
async function versions() {
  const containers = await waitForContainers("pasted_page", 2);
  return (
    await Promise.all(containers.map(({ host, id }) => engine(host, "exec", id, "sh", "-c", "echo $VERSION")))
  ).sort();
}

test("plans and deploys a pasted compose file while the leader fails", async () => {
  await user.open("Deploy");
  await user.paste(stackFile(1));
  await page.getByLabel("Environment variables").fill("KEY=sesame");
  await page.getByLabel("Pull newer images").uncheck();
  expect(await user.plan()).toContain("create service pasted_page");
  await user.press("Deploy");
  await user.waitForText("Deploying pasted");
  const resultUrl = page.url();
  await lab.kill(lost);
  await user.open("Overview");
  await user.waitForText(`Node ${lost} is down`);
  await user.open("w1");
  await user.confirmAction("Edit labels", "--label-add pasted=yes w1", { Key: "pasted", Value: "yes" });
  await page.goto(resultUrl);
  await user.waitForText("pasted is deployed");
  await lab.start(lost);
  const [store] = await waitForContainers("pasted_store", 1);
  expect(await engine("w1", "exec", store.id, "cat", "/run/secrets/key")).toBe("sesame");
  await user.open("Overview");
  await user.waitForText("No problems detected");
});

test("shows the progress of an update, and rolls it back", async () => {
  // The page of a revision leads back to the input that has deployed it.
  await user.visit("/stacks/pasted/history/1");
  await user.press("Edit and deploy");
  await user.paste(stackFile(2));
  await page.getByLabel("Roll the stack back if the deploy fails").uncheck();
  expect((await user.plan()).filter((line) => !line.startsWith("keep"))).toEqual(["restart service pasted_page"]);
  await user.press("Deploy");
  await user.waitForText("1 of 2 tasks replaced");
  expect(await versions()).toEqual(["1", "2"]);
  await user.confirmAction("Roll back", "skein service rollback pasted_page");
  await user.waitForText("Deploy of pasted failed");
  await user.open("page", "History");
  await page.getByRole("listitem").filter({ hasText: "Revision 1" }).getByText("current", { exact: true }).waitFor();
  await page.getByRole("insertion").getByText('VERSION: "2"').waitFor();
  expect(await versions()).toEqual(["1", "1"]);
  await user.open("pasted", "Compose");
  await user.press("Edit and deploy");
  await user.plan();
  await user.waitForText("No changes");
});

test("drains a node, shows the unschedulable tasks, and reactivates the node", async () => {
  await user.open("Nodes", "w1");
  await user.confirmAction("Drain", "pasted_store: 1 task could not be scheduled");
  await user.waitForText("cannot be scheduled");
  await docker("m1", "node", "update", "--label-add", "pasted=yes", "w2");
  await user.waitForText("No tasks are running on w1.");
  expect((await runningContainers()).filter(({ host }) => host === "w1")).toEqual([]);
  await user.confirmAction("Activate", "--availability active w1");
  await page.getByRole("button", { name: "Drain" }).waitFor();
});

test("shows a user's actions in the activity log", async () => {
  await user.open("Jobs");
  await user.confirmAction("Run now", "skein service restart pasted_report");
  await user.waitForText(/complete, .* ago/);
  await user.open("Access");
  await user.confirmAction("Grant access", "--token", { Name: "guest" });
  await user.press("Revoke", page.getByRole("row", { name: "guest" }));
  await user.press("Revoke", page.getByRole("dialog"));
  await user.open("Activity");
  await user.waitForText("access revoke guest");
  await user.open("Events");
  await user.waitForText("grant remove guest");
});

test("shows which services use each network, secret and config", async () => {
  for (const links of [
    ["Networks", "pasted_default"],
    ["Secrets", "pasted_key"],
    ["Configs", "pasted_site"],
    ["pasted"],
    ["Overview"],
  ]) {
    await user.open(...links);
    await user.waitForText(/^(page|store)$/);
    expect(await user.findAxeViolations()).toEqual([]);
  }
});

test("restarts, rolls back, stops, starts and removes a service, and removes the stack", async () => {
  await user.open("Services", "web", "History");
  await user.confirmAction("Restart", "skein service restart web");
  await user.confirmAction("Roll back to this revision", "skein service rollback --to");
  await user.confirmAction("Stop", "skein service stop web");
  await waitForContainers("web", 0);
  await user.confirmAction("Start", "skein service start web");
  await user.confirmAction("Remove", "skein service rm web");
  await user.open("pasted");
  await user.confirmAction("Remove", "skein stack rm pasted");
  await user.waitForText("No stacks yet");
  await user.open("Services");
  await user.waitForText("No services yet");
  expect(await docker("m1", "secret", "ls")).not.toContain("pasted");
  expect(problems).toEqual([]);
});
