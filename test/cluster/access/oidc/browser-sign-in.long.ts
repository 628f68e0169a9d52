import { execFile } from "node:child_process";
import { readFileSync, rmSync } from "node:fs";
import tls from "node:tls";
import { promisify } from "node:util";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { parse } from "yaml";
import { addDashboard } from "../../../../dashboard/server/remote.ts";
import { startBrowser } from "../../../../dashboard/ui/test/browser.ts";
import { buildUi } from "../../../../dashboard/ui/test/memory-cluster.ts";
import { root } from "../../../runner/step.ts";
import { SignInFixture } from "./fixture.ts";
import { clientSecret, TestProvider } from "./provider.ts";

/* Signs in to the dashboard and the CLI with Chromium, at a real OpenID Connect provider, and runs the shop's sign-in step. */

let swarm: SignInFixture;
let browser: Browser;
let pages: string;
beforeAll(async () => {
  pages = await buildUi();
  [swarm, browser] = await Promise.all([SignInFixture.start(1), startBrowser()]);
  addDashboard(swarm.api.server, pages);
  await swarm.mustAdmin(`access oidc --issuer ${swarm.provider.issuer} --client-id skein`);
  await swarm.mustAdmin("access grant developers --role deploy --stack shop --claim groups=developers");
}, 240_000);
afterAll(async () => {
  await browser.close();
  await swarm.stop();
  rmSync(pages, { recursive: true });
});

async function open(url: string): Promise<Page> {
  const page = await browser.newPage({ ignoreHTTPSErrors: true });
  onTestFinished(() => page.close());
  await page.goto(url);
  return page;
}

async function signInAtProvider(page: Page, user: string): Promise<void> {
  await page.getByLabel("User").fill(user);
  await page.getByRole("button", { name: "Continue" }).click();
}

async function signInToDashboard(user: string): Promise<Page> {
  const page = await open(`${swarm.origin}/access`);
  await page.getByRole("button", { name: "Sign in with 127.0.0.1" }).click();
  await signInAtProvider(page, user);
  return page;
}

const listSessions = (): Promise<string> => swarm.mustAdmin("access ls --sessions --format {{.Name}}");

test("returns to the requested page, and ends the session on sign-out", async () => {
  const page = await signInToDashboard("alice");
  await page.getByText("Signed in as developers:alice@example.com").waitFor();
  expect(page.url()).toBe(`${swarm.origin}/access`);
  await page.getByRole("button", { name: "Sign out" }).click();
  await page.getByLabel("Access token").waitFor();
  await expect.poll(listSessions, { timeout: 20_000 }).toBe("");
});

test("signs out every tab, and reports a sign-out that has failed", async () => {
  const context = await browser.newContext({ ignoreHTTPSErrors: true });
  onTestFinished(() => context.close());
  const [first, second] = [await context.newPage(), await context.newPage()];
  await first.goto(swarm.origin);
  await first.getByLabel("Access token").fill("“token”");
  await first.getByRole("button", { name: "Sign in", exact: true }).click();
  expect(await first.getByRole("alert").textContent()).toContain("Invalid token");
  await first.getByLabel("Access token").fill(await swarm.mustAdmin("access grant tabs --role view --token"));
  await first.getByRole("button", { name: "Sign in", exact: true }).click();
  await first.getByRole("button", { name: "Sign out" }).waitFor();
  await second.goto(swarm.origin);
  await second.route("**/skein/v1/login", (route) => route.abort(), { times: 1 });
  const message = second.waitForEvent("dialog").then((dialog) => dialog.dismiss().then(() => dialog.message()));
  await second.getByRole("button", { name: "Sign out" }).click();
  expect(await message).toContain("Failed to sign out");
  await second.getByRole("button", { name: "Sign out" }).click();
  await first.getByLabel("Access token").waitFor();
});

test("lets an admin end one person's session, but not replace the own grant or a group's grant with a token", async () => {
  const alice = await signInToDashboard("alice");
  await alice.getByText("Signed in as developers:alice@example.com").waitFor();
  const page = await open(`${swarm.origin}/access`);
  await page.getByLabel("Access token").fill(await swarm.mustAdmin("access grant erin --role admin --token"));
  await page.getByRole("button", { name: "Sign in", exact: true }).click();
  const dialog = page.getByRole("dialog");
  for (const [name, message] of Object.entries({
    erin: "would lose your access",
    developers: "is for single sign-on",
  })) {
    await page.getByRole("button", { name: "Grant access" }).click();
    await dialog.getByLabel("Name", { exact: true }).fill(name);
    await dialog.getByRole("button", { name: "Grant access" }).click();
    await dialog.getByText(message).waitFor();
    await page.keyboard.press("Escape");
  }
  await page.getByRole("row", { name: "developers:alice" }).getByRole("button", { name: "Revoke" }).click();
  await dialog.getByRole("button", { name: "Revoke", exact: true }).click();
  await alice.getByLabel("Access token").waitFor();
  expect(await swarm.mustAdmin("access ls --format {{.Name}}")).toContain("developers");
});

test("shows why a user has no access, and lets the user choose another account", async () => {
  const page = await signInToDashboard("bob");
  expect(await page.getByRole("alert").textContent()).toContain("Sign-in failed: no grant matches bob@example.com");
  await page.getByRole("button", { name: "Use another account" }).click();
  await signInAtProvider(page, "alice");
  await page.getByText("Signed in as developers:alice@example.com").waitFor();
});

test("stores no token that fails, and ignores a malformed token that is already stored", async () => {
  const page = await open(swarm.origin);
  await page.getByLabel("Access token").fill("skein_wrong");
  await page.getByRole("button", { name: "Sign in", exact: true }).click();
  await page.getByRole("alert").waitFor();
  expect(await page.evaluate('localStorage.getItem("session")')).toBeNull();
  await page.evaluate('localStorage.setItem("session", "“token”")');
  await page.reload();
  await page.getByLabel("Access token").waitFor();
});

test("rejects a redirect that the tab has not requested", async () => {
  const page = await open(`${swarm.origin}/login/callback?code=1&state=2`);
  expect(await page.getByRole("alert").textContent()).toContain("not started in this tab");
});

test("lets the user select a grant, and signs the user out when it is revoked", async () => {
  await swarm.mustAdmin("access grant staff --role view --claim groups=staff");
  const page = await signInToDashboard("alice");
  await page.getByRole("button", { name: "staff" }).click();
  await page.getByText("Signed in as staff:alice@example.com").waitFor();
  await swarm.mustAdmin("access revoke staff");
  await page.getByRole("button", { name: "Sign in with 127.0.0.1" }).waitFor();
  await page.getByText("your access has expired or was revoked").waitFor();
});

test("`skein login` signs in through the browser, and docker uses the session", async () => {
  const openLink = async (link: string): Promise<void> => {
    const page = await open(link);
    await signInAtProvider(page, "alice");
    await page.getByText("You are signed in to Skein").waitFor();
  };
  expect(await swarm.logIn({ openLink })).toMatchObject({ exitCode: 0, stderr: "" });
  expect(await swarm.docker("service ls")).toMatchObject({ exitCode: 0, stderr: "" });
});

test("the shop's workflow signs in without a stored token", async () => {
  const workflow = parse(readFileSync(`${root}/deploy/examples/shop/.github/workflows/deploy.yml`, "utf8"));
  const step = workflow.jobs.deploy.steps.find(({ name }: { name?: string }) => name === "Sign in");
  const { issuer } = swarm.provider;
  await swarm.mustAdmin(
    `access grant ci --role deploy --issuer ${issuer} --claim sub=repo:acme/shop:ref:refs/heads/main`,
  );
  swarm.provider.jobClaims = { sub: "repo:acme/shop:ref:refs/heads/main", repository: "acme/shop", actor: "octo" };
  const { directory } = swarm.cluster;
  const env = {
    PATH: `${root}/bin:${process.env["PATH"]}`,
    HOME: directory,
    RUNNER_TEMP: directory,
    MANAGER: swarm.host,
    SKEIN_CA: readFileSync(`${directory}/ca.pem`, "utf8"),
    ACTIONS_ID_TOKEN_REQUEST_URL: `${issuer}/job-token`,
    ACTIONS_ID_TOKEN_REQUEST_TOKEN: "job",
  };
  await promisify(execFile)("bash", ["-e", "-c", step.run], { env });
  expect((await swarm.inSession("access whoami")).stdout).toContain("ci:octo has the role deploy");
});

test("grants by claim in the dashboard, and signs in at an HTTPS provider only with the right client secret", async () => {
  const { provider, ca } = await TestProvider.startWithPrivateCa([`${swarm.origin}/login/callback`]);
  vi.spyOn(tls, "getCACertificates").mockImplementation((store) => (store === "system" ? [ca] : []));
  onTestFinished(() => {
    vi.restoreAllMocks();
    provider.stop();
  });
  const setProvider = async (ClientSecret: string): Promise<void> => {
    const settings = { Issuer: provider.issuer, ClientID: "confidential", ClientSecret };
    expect(await swarm.leader.request("POST", "/skein/v1/oidc", settings)).toMatchObject({ status: 200 });
  };
  await setProvider("wrong");
  const admin = await open(`${swarm.origin}/access`);
  await admin.getByLabel("Access token").fill(await swarm.mustAdmin("access grant owner --role admin --token"));
  await admin.getByRole("button", { name: "Sign in", exact: true }).click();
  await admin.getByRole("button", { name: "Grant access" }).click();
  const dialog = admin.getByRole("dialog");
  await dialog.getByLabel("Grant to").selectOption("people");
  await dialog.getByLabel("Name", { exact: true }).fill("company");
  await dialog.getByLabel("Claims", { exact: true }).fill("groups=staff");
  await dialog.getByRole("button", { name: "Grant access" }).click();
  await admin.getByRole("row", { name: "groups=staff" }).waitFor();

  const page = await signInToDashboard("bob");
  expect(await page.getByRole("alert").textContent()).toMatch(/client/i);
  await setProvider(clientSecret);
  await page.getByRole("button", { name: "Sign in with 127.0.0.1" }).click();
  await page.getByText("Signed in as company:bob@example.com").waitFor();
  expect(await page.evaluate("JSON.stringify([localStorage, sessionStorage])")).not.toContain(clientSecret);
  await admin.getByRole("row", { name: "company:bob@example.com" }).waitFor();
});
