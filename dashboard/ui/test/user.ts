import axe from "axe-core";
import type { Locator, Page } from "playwright-core";

/** A page object for dashboard tests, both in memory and in the lab. */
export class DashboardUser {
  readonly #page: Page;

  constructor(page: Page) {
    this.#page = page;
  }

  /** Clicks these links in order. */
  async open(...names: readonly string[]): Promise<void> {
    for (const name of names) await this.#page.getByRole("link", { name, exact: true }).first().click();
  }

  /** Navigates directly to a path, as when following a shared link. */
  async visit(path: string): Promise<void> {
    await this.#page.goto(new URL(path, this.#page.url()).href);
    await this.#page.getByRole("main").filter({ hasNotText: "Loading…" }).waitFor();
  }

  press(name: string, within: Page | Locator = this.#page): Promise<void> {
    return within.getByRole("button", { name, exact: true }).first().click();
  }

  /** Opens an action's dialog, either with its button or from the page's "More actions" menu. */
  async openAction(name: string): Promise<void> {
    const button = this.#page.getByRole("button", { name, exact: true });
    const menu = this.#page.getByRole("button", { name: "More actions", exact: true }).first();
    // A button can appear later than the menu, so check both until one of them offers the action.
    const item = this.#page.getByRole("menuitem", { name, exact: true });
    await button.or(menu).first().waitFor();
    if ((await button.count()) === 0) await menu.click();
    await button.or(item).first().click();
  }

  waitForText(text: string | RegExp): Promise<void> {
    return this.#page.getByText(text).filter({ visible: true }).first().waitFor();
  }

  /** Opens an action's dialog, fills in fields by label, waits for the given text, and confirms. */
  async confirmAction(
    name: string,
    shown: string | RegExp,
    fields: Readonly<Record<string, string>> = {},
  ): Promise<void> {
    await this.openAction(name);
    const dialog = this.#page.getByRole("dialog", { name });
    for (const [label, value] of Object.entries(fields)) await dialog.getByLabel(label, { exact: true }).fill(value);
    await dialog.getByText(shown).first().waitFor();
    await dialog.locator("button[type=submit]").click();
    await dialog.waitFor({ state: "detached" });
  }

  /** Replaces the text in the editor. */
  async paste(text: string): Promise<void> {
    const editor = this.#page.getByRole("textbox", { name: "Compose file" });
    await editor.press("ControlOrMeta+a");
    // The script is a string, because the lab tests that import this file are compiled without the DOM types.
    await this.#page.evaluate(`{
      const clipboardData = new DataTransfer();
      clipboardData.setData("text/plain", ${JSON.stringify(text)});
      document.activeElement.dispatchEvent(new ClipboardEvent("paste", { clipboardData, bubbles: true }));
    }`);
  }

  /** Requests the plan and returns its lines, such as "restart service shop_web". */
  async plan(): Promise<readonly string[]> {
    await this.press("Preview changes");
    await this.waitForText(/^Plan for /);
    const items = this.#page.getByRole("list", { name: "Plan" }).getByRole("listitem");
    return await items.evaluateAll((all) =>
      all.map(({ children }) => `${children[0]?.textContent} ${children[1]?.textContent}`),
    );
  }

  /** Returns the serious axe violations on the current page. */
  async findAxeViolations(): Promise<readonly string[]> {
    const { violations } = await this.#page.evaluate<axe.AxeResults>(
      `if (!window.axe) { ${axe.source} }; axe.run({ resultTypes: ["violations"] })`,
    );
    const serious = violations.filter(({ impact }) => impact === "serious" || impact === "critical");
    return serious.map(({ id, nodes }) => `${new URL(this.#page.url()).pathname} ${id}: ${nodes[0]?.html}`);
  }
}
