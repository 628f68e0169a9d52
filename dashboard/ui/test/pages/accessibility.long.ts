import { expect, test } from "vitest";
import { cluster, page, setUpDashboardTests, user } from "../harness.ts";
import { scenes, Tour } from "../scenes.ts";

/* Checks the accessibility of the dashboard's pages and dialogs. */

setUpDashboardTests();

const wide = { width: 1280, height: 800 };
const narrow = { width: 390, height: 844 };

test.each(Object.entries(scenes))(
  "every view of the %s scene passes axe in both themes and fits a phone screen",
  async (_name, scene) => {
    const findings: string[] = [];
    const views: string[] = [];
    const inspect = async (view: string): Promise<void> => {
      views.push(view);
      for (const [colorScheme, viewport] of [
        ["dark", narrow],
        ["light", wide],
      ] as const) {
        await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
        await page.setViewportSize(viewport);
        findings.push(...(await user.findAxeViolations()).map((violation) => `${view} (${colorScheme}): ${violation}`));
        const width = await page.evaluate(
          () => (document.querySelector(".overlay") ?? document.documentElement).scrollWidth,
        );
        if (width > viewport.width) findings.push(`${view} is ${width} px wide on a ${viewport.width} px screen`);
      }
    };
    await scene(new Tour(page, inspect), cluster);
    expect(views).not.toEqual([]);
    expect(findings).toEqual([]);
  },
  300_000,
);
