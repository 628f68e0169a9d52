import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { realClock, realRandom } from "../../base/io/real.ts";
import { createClusterRoutes, createLocalRoutes, loadCommandRoutes } from "../../manager/api/api.ts";
import { type Route, routeSections } from "../../model/api/routes.ts";
import { root } from "./code-blocks.ts";

const log = { warn: () => undefined, error: () => undefined };
const served = [
  ...createLocalRoutes({ clock: realClock, log }),
  ...createClusterRoutes({ clock: realClock, random: realRandom }),
  ...(await loadCommandRoutes()),
].filter((route) => !("isInternal" in route) && route.path.startsWith("/skein/v1/"));
const roles = new Map(served.map(({ method, path, role }) => [`${method} ${path.replace(/:(\w+)/g, "{$1}")}`, role]));
const sections: Readonly<Record<string, Readonly<Record<string, Route<unknown>>>>> = routeSections;

test("the table of routes has exactly the /skein/v1 routes that the managers serve", () => {
  // The remote API serves the sign-in routes before it knows a role.
  const { signIn: _, ...withRoles } = sections;
  expect(Object.values(withRoles).flatMap(Object.keys).sort()).toEqual([...roles.keys()].sort());
});

function formatTable(routes: Readonly<Record<string, Route<unknown>>>): string {
  const rows: { readonly names: string[]; readonly description: string }[] = [];
  for (const [name, { description }] of Object.entries(routes)) {
    if (description !== undefined) rows.push({ names: [], description });
    rows.at(-1)?.names.push(name);
  }
  const lines = rows.map(({ names, description }) => {
    const rowRoles = new Set(names.map((name) => (roles.has(name) ? `\`${roles.get(name)}\`` : "none")));
    return `| ${names.map((name) => `\`${name}\``).join(", ")} | ${[...rowRoles].join(", ")} | ${description} |\n`;
  });
  return `| Route | Role | Description |\n| --- | --- | --- |\n${lines.join("")}`;
}

test("docs/reference/api.md matches the table of routes (regenerate it with `vitest --update`)", async () => {
  const path = `${root}/docs/reference/api.md`;
  const used: string[] = [];
  const page = readFileSync(path, "utf8").replace(/(<!-- table: (\w+) -->\n\n)((\|.*\n)+\n)?/g, (_, marker, key) => {
    used.push(key);
    return `${marker}${formatTable(sections[key] ?? {})}\n`;
  });
  expect(used).toEqual(Object.keys(sections));
  await expect(page).toMatchFileSnapshot(path);
});
