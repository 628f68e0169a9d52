import type { Browser, Locator, Page, Request } from "playwright-core";
import { DashboardUser } from "../../../../dashboard/ui/test/user.ts";
import { eventually } from "../../harness/cluster.ts";

/** The elements that start an action or open a part of a page. Links to other objects are not included. */
const controlSelector = ":is(button, a.button, summary, nav.tabs a)";
/** Controls that only copy text, expand a row or change the theme. Every user has them. */
const passiveControls = /^(Copy|Details: |Theme: |Open navigation$|Sign out$)/;
/** Matches streaming requests, which stay open until the user leaves the page. */
const streams = /\/skein\/v1\/live|\/events|\/logs\?/;

/** One user's browser session. It records the user's actions, and the requests that the cluster denies. */
export class Session extends DashboardUser {
  readonly page: Page;
  readonly dialog: Locator;
  /** The controls that the user has used, as "SECTION: NAME", such as "secrets: Rotate". */
  readonly usedControls = new Set<string>();
  /** The API requests that can change something. */
  readonly writes: string[] = [];
  /** Uncaught errors, and requests that were denied. */
  readonly errors: string[] = [];
  readonly #pendingRequests = new Set<Request>();

  private constructor(page: Page) {
    super(page);
    this.page = page;
    this.dialog = page.getByRole("dialog");
    page.setDefaultTimeout(60_000);
    page.on("pageerror", ({ message }) => this.errors.push(message));
    page.on("response", (response) => {
      if (response.status() === 403) this.errors.push(`denied: ${describeRequest(response.request())}`);
    });
    page.on("request", (request) => {
      if (!streams.test(request.url())) this.#pendingRequests.add(request);
      if (!["GET", "HEAD"].includes(request.method())) this.writes.push(describeRequest(request));
    });
    page.on("requestfinished", (request) => this.#pendingRequests.delete(request));
    page.on("requestfailed", (request) => this.#pendingRequests.delete(request));
  }

  static async start(browser: Browser, url: string): Promise<Session> {
    // Ignore certificate errors. A real user would import the cluster's CA certificate instead. The remote API tests
    // verify the server certificate.
    const page = await browser.newPage({ ignoreHTTPSErrors: true, viewport: { width: 1280, height: 1000 } });
    const session = new Session(page);
    await page.goto(url);
    return session;
  }

  async signIn(token: string): Promise<void> {
    await this.page.getByLabel("Access token").fill(token);
    await this.press("Sign in");
    await this.page.getByRole("button", { name: "Sign out" }).waitFor();
    // Signing in reloads the page. The browser then discards the pending requests without emitting an event for them.
    this.#pendingRequests.clear();
  }

  override async open(...names: readonly string[]): Promise<void> {
    for (const name of names) {
      this.#record(name);
      await super.open(name);
    }
  }

  override press(name: string, within?: Page | Locator): Promise<void> {
    // Do not record buttons in dialogs, because they can have the same name as a button on the page.
    if (within !== this.dialog) this.#record(name);
    return super.press(name, within);
  }

  override openAction(name: string): Promise<void> {
    this.#record(name);
    return super.openAction(name);
  }

  async chooseFromMenu(menu: string | RegExp, name: string): Promise<void> {
    this.#record(name);
    await this.page.getByRole("button", { name: menu, exact: true }).first().click();
    await this.page.getByRole("menuitem", { name, exact: true }).click();
  }

  field(label: string): Locator {
    return this.page.getByLabel(label, { exact: true }).and(this.page.locator(":is(input, select, textarea):visible"));
  }

  /** Submits the open dialog. Throws the dialog's error message if the action fails. */
  async submit(): Promise<void> {
    await this.dialog.locator("button[type=submit]").click();
    const error = this.dialog.getByRole("alert");
    await eventually("the dialog to close", async () => {
      const [message] = await error.allTextContents();
      if (message !== undefined) throw new Error(`the action failed: ${message}`);
      return (await this.dialog.count()) === 0;
    });
  }

  /** Presses a button, and returns the content of the file that it downloads. */
  async download(name: string): Promise<string> {
    const started = this.page.waitForEvent("download");
    this.#record(name.replace(/ \(.*/, ""));
    await super.press(name);
    const chunks: Buffer[] = await (await (await started).createReadStream()).toArray();
    return Buffer.concat(chunks).toString();
  }

  /** Opens a path without reloading the dashboard, and waits until the page has loaded all its data. */
  async show(path: string): Promise<void> {
    await this.page.evaluate(`history.pushState(null, "", ${JSON.stringify(path)})`);
    // A response can cause further requests, so the page must also be idle after it has been rendered.
    const isIdle = async (): Promise<boolean> =>
      (await this.page.getByText("Loading…").count()) === 0 && this.#pendingRequests.size === 0;
    await eventually(`${path} to load`, async () => {
      if (!(await isIdle())) return false;
      await this.page.evaluate("new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))");
      return await isIdle();
    });
  }

  /** Returns the sorted names of the controls in an area. A menu is replaced by its items. */
  async listControls(area: "main" | "header.topbar"): Promise<readonly string[]> {
    const names = await this.page
      .locator(`${area} ${controlSelector}:not([aria-haspopup=menu])`)
      .evaluateAll((all) => all.map((element) => element.getAttribute("aria-label") ?? element.textContent ?? ""));
    const menu = this.page.getByRole("menu");
    for (const button of await this.page.locator(`${area} [aria-haspopup=menu]`).all()) {
      await button.click();
      await menu.waitFor();
      names.push(...(await menu.getByRole("menuitem").allTextContents()));
      await menu.press("Escape");
      await menu.waitFor({ state: "detached" });
    }
    // Remove the file size, which is shown in parentheses after the name.
    const trimmed = names.map((name) => name.trim().replace(/ \(.*\)$/, ""));
    return [...new Set(trimmed)].filter((name) => !passiveControls.test(name)).sort();
  }

  async readText(): Promise<string> {
    return (await this.page.getByRole("main").textContent()) ?? "";
  }

  #record(name: string): void {
    this.usedControls.add(getControlKey(new URL(this.page.url()).pathname, name));
  }
}

export function getControlKey(path: string, name: string): string {
  return `${path.split(/[/?]/)[1] || "overview"}: ${name}`;
}

function describeRequest(request: Request): string {
  return `${request.method()} ${new URL(request.url()).pathname}`;
}
