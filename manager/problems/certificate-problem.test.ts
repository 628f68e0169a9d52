import { expect, test } from "vitest";
import { realRandom } from "../../base/io/real.ts";
import { FakeManager, sample } from "../api/test/fake-manager.ts";
import { VisibleView } from "../authz/rbac/visible-view.ts";
import { createRoot } from "../ca/io/certificate.ts";
import { dayMs, getRootValidity } from "../ca/renewal.ts";
import { findProblems } from "./problem.ts";

test("reports a problem when the root CA certificate expires within a month", () => {
  const manager = new FakeManager();
  manager.put("cluster", { ...sample.cluster(), rootCa: createRoot(sample.at, realRandom) });
  const levels = (days) =>
    findProblems(manager.view(), getRootValidity(sample.at).notAfter + days * dayMs).map(({ level }) => level);
  expect([-31, -29, 1].map(levels)).toEqual([[], ["warning"], ["error"]]);
});

test("warns admins one week before a long-lived grant expires", () => {
  const manager = new FakeManager();
  const { meta } = sample.cluster();
  for (const [name, days] of [
    ["ci", 90],
    ["guest", 2],
  ]) {
    const rights = { role: "deploy", stacks: ["shop"], credential: { kind: "token", digest: name } };
    manager.put("grant", { id: name, name, meta, ...rights, expiresAt: meta.createdAt + days * dayMs });
  }
  const commands = (day, view = manager.view()) =>
    findProblems(view, meta.createdAt + day * dayMs).map(({ command }) => command);
  expect([1, 82, 91].flatMap((day) => commands(day))).toEqual([]);
  expect(commands(84)).toEqual(["skein access grant ci --role deploy --stack shop --expires 90d --token"]);
  expect(commands(84, new VisibleView({ name: "visitor", role: "view" }, manager.view()))).toEqual([]);
});

test("warns admins about a stored grant with which a pull request can change production", () => {
  const manager = new FakeManager();
  const { meta } = sample.cluster();
  const claims = { repository: "acme/shop", event_name: "pull_request" };
  const oidc = { issuer: "https://token.actions.githubusercontent.com", isPipeline: true, claims };
  for (const [name, stack] of Object.entries({ ci: "shop", previews: "shop--*" }))
    manager.put("grant", { id: name, name, meta, role: "deploy", stacks: [stack], credential: { kind: "oidc" }, oidc });
  expect(findProblems(manager.view(), meta.createdAt)).toMatchObject([
    { title: expect.stringContaining("the grant ci"), cause: expect.stringContaining("--stack 'STACK--*'") },
  ]);
  expect(findProblems(new VisibleView({ name: "visitor", role: "view" }, manager.view()), meta.createdAt)).toEqual([]);
});
