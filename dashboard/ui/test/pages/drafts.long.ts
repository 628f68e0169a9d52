import type { Locator } from "playwright-core";
import { beforeEach, expect, test } from "vitest";
import { cluster, open, page, setUpDashboardTests, user } from "../harness.ts";
import { PlannedCluster } from "../planned-cluster.ts";

/* Tests that the compose editor and the service form keep the user's input, and give it to no other stack or user. */

setUpDashboardTests();

let planned: PlannedCluster;

beforeEach(async () => {
  planned = new PlannedCluster(cluster);
  await planned.deployShop();
  planned.play(...Array(4).fill(["work", "wait 10000"]).flat());
});

const blogFile = "name: blog\nservices:\n  web: { image: blog }\n";
const field = (label: string): Locator => page.getByLabel(label, { exact: true });
const editor = (): Locator => page.getByRole("textbox", { name: "Compose file" });
const mayUnload = (): boolean => dispatchEvent(new Event("beforeunload", { cancelable: true }));
const readStorage = (): Promise<string> => page.evaluate("JSON.stringify([localStorage, sessionStorage])");

async function addFiles(files: Readonly<Record<string, string>>): Promise<void> {
  const toFile = ([name, text]: readonly [string, string]) => ({ name, mimeType: "", buffer: Buffer.from(text) });
  await page.getByLabel("Add files").setInputFiles(Object.entries(files).map(toFile));
}

/** The browser asks before it leaves a page whose draft is not saved yet. */
async function waitUntilSaved(): Promise<void> {
  await page.waitForFunction(mayUnload);
}

async function editShop(from: string, to: string): Promise<void> {
  const exported = await planned.skein("stack", "export", "shop");
  await user.press("Edit and deploy");
  await user.paste(exported.replace(from, to));
}

test("restores a draft after a reload and a new sign-in, only for its user, and stores no readable value", async () => {
  cluster.endpoint.caller = { name: "alice", role: "admin" };
  await open("/deploy");
  await user.paste(
    'name: blog\nservices:\n  web: { image: blog, secrets: [key], environment: { A: "$A", B: sesame-text } }\nsecrets: { key: { file: key.txt } }',
  );
  await field("Environment variables").fill("A=sesame-variable");
  await addFiles({ "key.txt": "sesame-file" });
  await page.getByRole("button", { name: "Remove key.txt" }).waitFor();
  await page.getByText("Registry credentials").click();
  await field("Password").fill("sesame-password");
  await waitUntilSaved();
  const [, stored] = JSON.parse(await readStorage());
  const decoded = Object.values<string>(stored).flatMap((value) => value.split(" ").map(atob));
  expect([decoded.length, /sesame|blog/.test([await readStorage(), ...decoded].join())]).toEqual([2, false]);

  // Even under his own name, another user cannot read the entry.
  await page.evaluate(`for (const [name, value] of Object.entries(sessionStorage))
    sessionStorage.setItem(name.replace("alice", "bob"), value)`);
  cluster.endpoint.caller = { name: "bob", role: "admin" };
  await page.reload();
  await editor().getByText("Paste a compose file").waitFor();
  expect(await field("Environment variables").inputValue()).toBe("");

  cluster.endpoint.caller = { name: "alice", role: "deploy" };
  await page.reload();
  await user.waitForText("Your earlier input was restored.");
  expect(await field("Password").inputValue()).toBe("sesame-password");
  expect(await user.plan()).toContain("create secret blog_key");
  await user.press("Deploy");
  await user.waitForText("Deploying blog");
  expect(planned.rows.serviceByName("blog_web")?.spec.TaskTemplate.ContainerSpec.Env).toEqual([
    "A=sesame-variable",
    "B=sesame-text",
  ]);
});

test("asks before a reload if the draft does not fit into the browser's storage", async () => {
  await open("/deploy");
  await user.paste(blogFile);
  await waitUntilSaved();
  await addFiles(Object.fromEntries(["a", "b", "c", "d"].map((name) => [name, "x".repeat(2 ** 20)])));
  await page.waitForFunction(() => sessionStorage.length === 0);
  expect(await page.evaluate(mayUnload)).toBe(false);
});

test("gives each stack its own draft, also while another stack is being deployed", async () => {
  await open("/stacks/shop");
  await editShop('WORKERS: "4"', 'WORKERS: "8"');
  await field("Message").fill("more workers");
  await page.getByLabel("Remove services that are not in the file").check();
  await user.open("Stacks", "Deploy a stack");
  await user.paste(blogFile);
  expect([await field("Stack").inputValue(), await field("Message").inputValue()]).toEqual(["", ""]);
  expect(await page.getByLabel("Remove services that are not in the file").isChecked()).toBe(false);
  await user.plan();
  await user.press("Deploy");
  await user.waitForText("Deploying blog");
  await user.open("Stacks", "Deploy a stack");
  await editor().getByText("Paste a compose file").waitFor();
  await user.open("Stacks", "shop");
  await user.press("Edit and deploy");
  expect(await field("Message").inputValue()).toBe("more workers");
  expect(await user.plan()).toContain("restart service shop_web");

  await page.goBack();
  await user.paste(blogFile);
  await user.waitForText("The file is named blog, but it is deployed as stack shop.");
  await addFiles({ "compose.yml": blogFile.replace("blog", "wiki") });
  await user.press("Replace");
  await editor().getByText("wiki").waitFor();
  expect([await field("Stack").inputValue(), await field("Message").inputValue()]).toEqual(["", ""]);
});

test("notices a colleague's change, and adds it to the draft", async () => {
  await open("/stacks/shop");
  await editShop('WORKERS: "4"', 'WORKERS: "8"');
  await planned.skein("service", "update", "--detach", "--env-add", "COLLEAGUE=1", "shop_db");
  await user.waitForText("Stack shop has changed since you started this draft: shop_db.");
  await waitUntilSaved();
  await page.reload();
  expect(await user.plan()).toContain("restart service shop_db");
  await page.getByRole("button", { name: "Deploy anyway" }).waitFor();
  expect(await user.findAxeViolations()).toEqual([]);
  await user.press("Add those changes to my draft");
  await editor().waitFor();
  expect((await user.plan()).filter((line) => line.startsWith("restart"))).toEqual(["restart service shop_web"]);
  await page.getByRole("button", { name: "Deploy", exact: true }).waitFor();
});

test("loses no input to added files or to a single click", async () => {
  await open("/deploy");
  const text = 'name: blog\nservices:\n  web: { image: "$IMAGE:$TAG", labels: { source: deploy/stack.yml } }\n';
  await field("Environment variables").fill("TAG=typed");
  await addFiles({ "stack.yml": text, ".env": "IMAGE=blog\nTAG=file" });
  await editor().getByText("deploy/stack.yml").waitFor();
  await addFiles({ "compose.override.yml": "services:\n  web: { ports: [80] }" });
  await page.getByRole("alert").getByText("Only one compose file is supported").waitFor();
  await addFiles({ "compose.production.yml": "services:\n  web: { ports: [80] }" });
  await user.press("Keep editing");
  await user.press("Discard draft");
  await user.press("Keep editing");
  await user.plan();
  await user.press("Deploy");
  await user.waitForText("Deploying blog");
  expect(planned.rows.serviceByName("blog_web")?.spec.TaskTemplate.ContainerSpec.Image).toMatch(/^blog:typed/);
  await user.open("Deploy");
  await user.paste(blogFile);
  await user.press("Discard draft");
  await user.press("Discard draft", page.getByRole("dialog"));
  await page.reload();
  await editor().getByText("Paste a compose file").waitFor();
});

test("explains an unused variable, a build section and a missing env_file", async () => {
  await open("/stacks/shop");
  await user.press("Edit and deploy");
  await field("Environment variables").fill("WORKERS=9");
  await user.plan();
  await user.waitForText("The variable WORKERS has no effect");
  await user.open("Deploy");
  await user.paste("name: blog\nservices:\n  web: { build: . }");
  await user.waitForText("services.web.build: the dashboard cannot build images: push the image");
  await user.paste("name: blog\nservices:\n  web: { image: a, env_file: app.env }");
  await user.waitForText("app.env: no such file: drop the file on this page");
});

test("restores the service form after a reload, until the user discards it", async () => {
  page.on("dialog", (dialog) => void dialog.accept());
  await open("/services/shop_web/edit");
  await field("Replicas").fill("7");
  await page.waitForFunction(() => sessionStorage.length === 1);
  await page.reload();
  await user.waitForText("Your earlier input was restored.");
  expect(await field("Replicas").inputValue()).toBe("7");
  await user.open("Cancel");
  await user.press("Discard changes");
  await user.open("Edit");
  expect(await field("Replicas").inputValue()).toBe("3");
});

test("opens an empty service form after a service was created", async () => {
  await open("/services/new");
  await field("Name").fill("api");
  await field("Image").fill("api:1");
  await user.press("Review");
  await user.press("Create service", page.getByRole("dialog"));
  await page.waitForURL("**/services/api");
  await user.visit("/services/new");
  expect(await field("Name").inputValue()).toBe("");
});

test("opens a section of the service form on the first click after an invalid value", async () => {
  await open("/services/shop_web/edit");
  await field("Replicas").fill("many");
  const summary = page.locator("details:not([open]) > summary").first();
  const title = (await summary.textContent()) ?? "";
  await summary.click({ position: { x: 40, y: 4 }, delay: 100 });
  expect(await page.locator("details[open] > summary").allTextContents()).toContain(title);
});

test("says that the edited service was removed", async () => {
  await open("/services/shop_web/edit");
  await field("Replicas").fill("7");
  await user.press("Review changes");
  await page.getByRole("dialog").waitFor();
  planned.play("rm shop_web", "work");
  await user.press("Apply changes");
  await user.waitForText("Service shop_web was removed while you were editing it");
});
