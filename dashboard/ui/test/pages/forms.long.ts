import type { Locator } from "playwright-core";
import { beforeEach, expect, test } from "vitest";
import { joinCommand } from "../../../../manager/plan/scenario/leader.ts";
import type { Service } from "../../../../model/service/service.ts";
import { cluster, link, open, page, setUpDashboardTests, user } from "../harness.ts";
import { PlannedCluster } from "../planned-cluster.ts";

/* Tests the dashboard's service forms. */

setUpDashboardTests();

let planned: PlannedCluster;

beforeEach(async () => {
  planned = new PlannedCluster(cluster);
  await planned.deployShop();
});

const [oldDigest, newDigest] = [`sha256:${"5e".repeat(32)}`, `sha256:${"7a".repeat(32)}`];
const field = (label: string, within: Locator = page.locator("body")): Locator =>
  within.getByLabel(label, { exact: true });
const row = (name: string): Locator => page.getByRole("group", { name, exact: true });
const expand = (title: string): Promise<void> => page.locator("summary").getByText(title, { exact: true }).click();
const updateWeb = (...flags: readonly string[]) => planned.skein("service", "update", "--detach", ...flags, "shop_web");

function getService(name = "shop_web"): Service {
  const service = planned.rows.serviceByName(name);
  if (service === undefined) throw new Error(`service ${name} does not exist`);
  return service;
}

const getContainer = (name?: string) => getService(name).spec.TaskTemplate.ContainerSpec;

function setRegistryResponse(status: number, value: object): void {
  cluster.endpoint.engine.replyTo = (path) => (path.includes("/distribution/") ? { status, value } : undefined);
}

/** Opens the review, and returns its text. */
async function review(): Promise<string> {
  await page.getByRole("button", { name: /^Review/ }).click();
  return (await page.getByRole("dialog").textContent()) ?? "";
}

async function apply(button = "Apply changes", name = "shop_web"): Promise<void> {
  await user.press(button, page.getByRole("dialog"));
  await page.waitForURL(`**/services/${name}`);
}

/** Waits until the input is visible, marked as invalid and described by the message. */
async function expectError(input: Locator, message: RegExp): Promise<void> {
  await input.and(page.locator("[aria-invalid=true]")).waitFor();
  const ids = (await input.getAttribute("aria-describedby"))?.split(" ") ?? [];
  const texts = await Promise.all(ids.map((id) => page.locator(`[id="${id}"]`).textContent()));
  expect(texts.join(" ")).toMatch(message);
}

test("creates a service in a stack, and escapes HTML in user-supplied text", async () => {
  const hostile = `<img src=x onerror="alert(1)">'; reboot`;
  // HTTP routes need port 443, which this service publishes.
  planned.play("rm shop_proxy", ...["m1", "w1", "w2"].map((node) => `label ${node} skein.ingress=false`));
  await open("/services/new");
  await field("Name").fill("api");
  await field("Stack").fill("shop");
  await field("Image").fill("shop/api:1");
  await field("Replicas").fill("2");
  await expand("Environment");
  await user.press("Paste a .env file");
  await field("File contents").fill(`# comment\nMODE=live\nNOTE=${hostile}`);
  await user.press("Add variables");
  for (const title of ["HTTP routes", "Networks", "Secrets and configs", "Mounts"]) await expand(title);
  for (const noun of ["HTTP route", "network", "secret", "mount"]) await user.press(`Add ${noun}`);
  await field("Host names").fill("api.example.com");
  await field("Container port").fill("8000");
  await field("Network").selectOption({ label: "shop_back" });
  await field("Secret").selectOption("shop_password");
  await field("Source").fill("shop_files");
  await field("Path in the container").fill("/files");
  expect(await user.findAxeViolations()).toEqual([]);
  const text = await review();
  expect(text).toContain(`NOTE=${hostile}`);
  expect(text).toContain("skein service create");
  expect(text).toContain("not in the compose file of stack shop");
  expect(await user.findAxeViolations()).toEqual([]);
  await user.press("Create service", page.getByRole("dialog"));
  // The server warns that no node runs an HTTP proxy.
  await page.getByRole("dialog", { name: "Saved shop_api with warnings" }).getByText("no node serves routes").waitFor();
  await apply("Open the service", "shop_api");
  expect(getService("shop_api").spec).toMatchObject({
    Labels: { "com.docker.stack.namespace": "shop", "skein.http.host": "api.example.com" },
    Mode: { Replicated: { Replicas: 2 } },
    TaskTemplate: {
      Networks: [{ Target: planned.rows.networkByName("shop_back")?.id, Aliases: ["api"] }],
      ContainerSpec: {
        Image: `shop/api:1@${oldDigest}`,
        Env: ["MODE=live", `NOTE=${hostile}`],
        Secrets: [{ SecretName: "shop_password", File: { Name: "shop_password" } }],
        Mounts: [{ Type: "volume", Source: "shop_files", Target: "/files" }],
      },
    },
  });
});

test("opens a route's options from the route list, and saves them without changing the other route", async () => {
  planned.play("rm shop_proxy", "work"); // This service publishes port 443, which HTTP routes need.
  const { description, ...join } = joinCommand("m1", "manager");
  await cluster.endpoint.manager.submit({ ...join, description: { ...description } });
  const route = ["host=a.test", "port=80", "tls=off"];
  const labels = [...route, ...[...route, "path=/api", "max-body=1m"].map((label) => `api.${label}`)];
  await updateWeb(...labels.map((label) => `--label-add=skein.http.${label}`));
  const before = getService().spec.Labels;
  await open("/routes");
  await link("Edit route http://a.test/api").click();
  const visible = (label: string): Locator => field(label).filter({ visible: true });
  await visible("Rate limit").fill("often");
  await page.getByRole("button", { name: /^Review/ }).click();
  await expectError(visible("Rate limit"), /such as 100\/10s/);
  await visible("Rate limit").fill("5/s");
  await visible("Maximum request body").fill("");
  await visible("Response headers").fill("X-A: 1\nServer:");
  expect(await review()).toContain("No tasks are replaced");
  await user.press("Apply changes", page.getByRole("dialog"));
  await expect
    .poll(() => getService().spec.Labels)
    .toEqual({
      ...before,
      "skein.http.api.max-body": undefined,
      "skein.http.api.rate-limit": "5/s",
      "skein.http.api.response-headers": "X-A: 1\nServer:",
    });
});

test("sends no update for an unedited form, and keeps the tasks and the image digest when only the replica count changes", async () => {
  const before = getService();
  setRegistryResponse(200, { Descriptor: { digest: newDigest } });
  await open("/services/shop_web/edit");
  expect(await review()).toContain("There is nothing to apply.");
  expect(await page.getByRole("button", { name: "Apply changes" }).count()).toBe(0);
  await user.press("Back to the form");
  await field("Replicas").fill("5");
  const text = await review();
  expect(text).toContain("No tasks are replaced.");
  expect(text).toContain("The next deploy of stack shop overwrites these changes.");
  expect(text).toContain("skein service update --replicas 5 shop_web");
  await apply();
  expect(getService().spec).toEqual({ ...before.spec, Mode: { Replicated: { Replicas: 5 } } });
  expect(getService().specVersion).toBe(before.specVersion);
});

test("pins an edited image tag to its digest, and the next stack deploy reverts the edit", async () => {
  setRegistryResponse(200, { Descriptor: { digest: newDigest } });
  await open("/services/shop_web/edit");
  await field("Image").fill("shop/web:1.5");
  expect(await review()).toContain("All tasks are replaced.");
  await expand("Show the changes in compose format");
  await user.waitForText(/\+\s+image: shop\/web:1.5/);
  await apply();
  expect(getContainer().Image).toBe(`shop/web:1.5@${newDigest}`);
  await planned.skein("stack", "deploy", "--detach", "--resolve-image", "changed");
  expect(getContainer().Image).toMatch(/^shop\/web:1.4@/);
});

test("drops the old digest and warns when a changed tag cannot be looked up", async () => {
  setRegistryResponse(404, { message: "manifest unknown" });
  await open("/services/shop_web/edit");
  await field("Image").fill("shop/web:typo");
  expect(await review()).toMatch(/could not be looked up.*manifest unknown/);
  await user.press("Apply changes");
  await user.waitForText("is no longer pinned to a digest");
  await apply("Open the service");
  expect(getContainer().Image).toBe("shop/web:typo");
});

test("pulls the latest digest of a tag only if the tag has moved", async () => {
  await open("/services/shop_web/edit");
  await field("Pull the latest digest of this tag").check();
  expect(await review()).toContain("already uses the latest digest");
  await user.press("Back to the form");
  setRegistryResponse(401, { message: "authentication required" });
  await user.press("Review changes");
  await expectError(field("Image"), /authentication required/);
  setRegistryResponse(200, { Descriptor: { digest: newDigest } });
  expect(await review()).toContain("--image shop/web:1.4");
  await apply();
  expect(getContainer().Image).toBe(`shop/web:1.4@${newDigest}`);
});

test("stores new registry credentials, and keeps them during a later edit", async () => {
  await open("/services/shop_web/edit");
  await field("Image").fill("registry.example.com/web:2");
  await expand("Registry credentials");
  await field("Username").fill("alice");
  await field("Password or token").fill("sésame");
  expect(await review()).not.toContain("sésame");
  await apply();
  const { registryAuth = "" } = getService();
  expect(JSON.parse(Buffer.from(registryAuth, "base64url").toString())).toMatchObject({ password: "sésame" });
  await user.visit("/services/shop_web/edit");
  await field("Replicas").fill("1");
  await review();
  await apply();
  expect(getService().registryAuth).toBe(registryAuth);
});

test("keeps a concurrent change, and asks before overwriting a conflicting change", async () => {
  await open("/services/shop_web/edit");
  await field("Replicas").fill("5");
  await updateWeb("--env-add", "THEIRS=1");
  expect(await review()).toContain("Changed: env THEIRS. The other changes are kept");
  await updateWeb("--replicas", "7");
  await user.press("Apply changes");
  await user.waitForText("overwrites the new value of: Replicas");
  expect(getService().spec.Mode.Replicated?.Replicas).toBe(7);
  await apply("Overwrite and apply");
  expect([getService().spec.Mode.Replicated?.Replicas, getContainer().Env]).toEqual([5, ["WORKERS=4", "THEIRS=1"]]);
});

test("applies an edit even if a rollout and the autoscaler have changed the service version in the meantime", async () => {
  await updateWeb("--label-add", "skein.autoscale=2..9", "--env-add", "A=1");
  await open("/services/shop_web/edit");
  expect(await field("Replicas").isDisabled()).toBe(true);
  const scale = (from: number, replicas: number) =>
    cluster.endpoint.manager.submit({ kind: "autoscaleService", id: getService().id, from, replicas, reason: "load" });
  await expand("Resources");
  await field("Memory limit").fill("64M");
  await scale(3, 4);
  expect(await review()).not.toContain("changed while you were editing");
  planned.play("work");
  await scale(4, 6);
  await apply();
  expect(getService().spec).toMatchObject({
    Mode: { Replicated: { Replicas: 6 } },
    TaskTemplate: { Resources: { Limits: { MemoryBytes: 64 * 2 ** 20 } } },
  });
});

test("shows local and server errors next to their fields, and keeps the input", async () => {
  await open("/services/shop_web/edit");
  await expand("Resources");
  await field("Memory limit").fill("lots");
  await expand("Resources");
  await user.press("Review changes");
  await expectError(field("Memory limit"), /invalid size "lots"/);
  await field("Memory limit").fill("64M");
  await expand("Ports");
  await user.press("Add port");
  await field("Published port").fill("443");
  await field("Container port", row("port 1")).fill("80");
  await expand("Ports");
  await review();
  await user.press("Apply changes");
  await expectError(field("Published port"), /already in use by service 'shop_proxy'/);
  expect(await field("Memory limit").inputValue()).toBe("64M");
  planned.play("rm shop_proxy");
  await review();
  await apply();
  expect(getService().spec.EndpointSpec?.Ports).toMatchObject([{ PublishedPort: 443, TargetPort: 80 }]);
});

test("asks for confirmation before unsaved changes are lost through a link, the Back button or a reload", async () => {
  await open("/services");
  await page.getByRole("heading", { name: "Services" }).waitFor();
  await page.evaluate(`history.pushState(null, "", "/services/shop_web/edit")`);
  await field("Replicas").fill("9");
  await link("Nodes").click();
  await user.press("Keep editing");
  await page.evaluate("history.back()");
  await user.press("Keep editing");
  const prompt = page.waitForEvent("dialog");
  await page.evaluate("setTimeout(() => location.reload())");
  await (await prompt).dismiss();
  expect([new URL(page.url()).pathname, await field("Replicas").inputValue()]).toEqual([
    "/services/shop_web/edit",
    "9",
  ]);
  await page.evaluate("history.back()");
  await user.press("Discard changes");
  await page.getByRole("heading", { name: "Services" }).waitFor();
  await link("Nodes").click();
  await page.waitForURL("**/nodes");
});

test("limits the choices of a deployer to their own stack, the objects of that stack and unprivileged options", async () => {
  await planned.skein("network", "create", "--label", "com.docker.stack.namespace=blog", "blog_default");
  await planned.skein("network", "create", "shared");
  cluster.endpoint.caller = { name: "alice", role: "deploy", stacks: ["blog"] };
  await open("/services/new?stack=shop");
  for (const title of ["Networks", "Secrets and configs", "Mounts"]) await expand(title);
  for (const noun of ["secret", "mount"]) await user.press(`Add ${noun}`);
  const getOptions = (label: string) => field(label).locator("option").allTextContents();
  await expect.poll(() => getOptions("Network")).toEqual(["blog_default", "shared"]);
  expect(await getOptions("Stack")).toEqual(["blog"]);
  expect(await getOptions("Secret")).toEqual(["Select…"]);
  expect(await getOptions("Type")).toEqual(["Volume", "Memory (tmpfs)"]);
  await field("Name").fill("web");
  await field("Image").fill("blog:1");
  await field("Source").fill("shop_data");
  await field("Path in the container").fill("/data");
  await review();
  await user.press("Create service", page.getByRole("dialog"));
  await expectError(field("Source"), /name it "blog_…"/);
  await field("Source").fill("blog_data");
  await review();
  await apply("Create service", "blog_web");
  expect(getService("blog_web").spec.TaskTemplate.Networks).toMatchObject([{ Aliases: ["web"] }]);
  await user.visit("/services/shop_web/edit");
  await user.waitForText(/not found|does not exist/);
  expect(await field("Image").count()).toBe(0);
});

test("shows no form to a read-only user", async () => {
  cluster.endpoint.caller = { name: "vera", role: "view" };
  await open();
  for (const path of ["/services/new", "/services/shop_web/edit"]) {
    await user.visit(path);
    await user.waitForText("You have read-only access");
    expect(await field("Image").count()).toBe(0);
  }
});

test("fits a phone screen with every section expanded", async () => {
  await page.setViewportSize({ width: 390, height: 800 });
  await open("/services/shop_db/edit");
  await field("Image").waitFor();
  await page.evaluate(`for (const details of document.querySelectorAll("main details")) details.open = true`);
  for (const noun of ["port", "HTTP route", "variable"]) await user.press(`Add ${noun}`);
  expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(390);
  expect(await user.findAxeViolations()).toEqual([]);
});
