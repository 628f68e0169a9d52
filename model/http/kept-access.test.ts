import { expect, test } from "vitest";
import type { Labels } from "../cluster/meta.ts";
import { rejectConflictingRoutes } from "./claims.ts";
import { keepAccessRestrictions } from "./kept-access.ts";
import { parseRoutes } from "./route.ts";

const toLabels = (keys: string): Labels =>
  Object.fromEntries(keys.split(" ").map((key) => `skein.http.${key}`.split("=")));
const site = "host=a.test port=80";
const admin = "admin.host=a.test admin.path=/admin";

test.each([
  [
    "keeps added restrictions, and reverts other keys",
    `${site} compress=true`,
    "host=a.test port=81 allow=10.0.0.0/8 auth=secret:users forward-auth=sso/ forward-auth-headers=X-User",
    `${site} compress=true allow=10.0.0.0/8 auth=secret:users forward-auth=sso/ forward-auth-headers=X-User`,
  ],
  [
    "keeps changed restrictions, with the identity headers that the previous version trusts",
    `${site} allow=10.0.0.0/8 auth=secret:old forward-auth=old/ forward-auth-headers=X-Old`,
    `${site} allow=10.1.0.0/16 auth=secret:new forward-auth=new/ forward-auth-headers=X-New`,
    `${site} allow=10.1.0.0/16 auth=secret:new forward-auth=new/ forward-auth-headers=X-Old`,
  ],
  [
    "restores a removed restriction and a narrower allow list",
    `${site} auth=secret:users allow=10.1.0.0/16,2001:db8::1`,
    `${site} allow=10.0.0.0/8,2001:db8::/32`,
    `${site} auth=secret:users allow=10.1.0.0/16,2001:db8::1`,
  ],
  ["protects a route that the update renamed", site, "b.host=a.test b.port=80 b.allow=::1", `${site} allow=::1`],
  ["protects a route that the update moved", site, "host=b.test port=80 allow=::1", `${site} allow=::1`],
  [
    "protects a restored route below a protected prefix or wildcard",
    `${site} path=/api`,
    "all.host=*.test all.port=80 all.allow=::1",
    `${site} path=/api allow=::1`,
  ],
  [
    "protects only the path of a new route, and serves that path from the previous port",
    `${site} redirect-from=b.test`,
    `${site} ${admin} admin.port=81 admin.allow=::1`,
    `${site} redirect-from=b.test ${admin} admin.port=80 admin.allow=::1`,
  ],
  [
    "protects only the host of a new route if a wildcard would serve that host",
    "host=*.test port=80",
    `${site} allow=::1 all.host=*.test all.port=80`,
    "host=*.test port=80 protected-1.host=a.test protected-1.port=80 protected-1.path=/ protected-1.allow=::1",
  ],
  [
    "protects the whole route if it strips a prefix of the new route's path",
    `${site} path=/app strip-path=true`,
    `${site} path=/app strip-path=true b.host=a.test b.port=80 b.path=/app/admin b.allow=::1`,
    `${site} path=/app strip-path=true allow=::1`,
  ],
  ["removes a new route that no other route replaces", site, `${site} b.host=b.test b.port=80 b.allow=::1`, site],
  [
    "leaves unchanged routes alone",
    `${site} ${admin} admin.port=80 admin.allow=::1`,
    `${site} ${admin} admin.port=80 admin.allow=::1`,
    `${site} ${admin} admin.port=80 admin.allow=::1`,
  ],
])("%s", (_, previous, failed, expected) => {
  const { labels, keptLabels } = keepAccessRestrictions(toLabels(previous), toLabels(failed), []);
  expect(labels).toEqual(toLabels(expected));
  expect(keptLabels.length === 0).toBe(previous === expected);
  expect(() => rejectConflictingRoutes(parseRoutes(labels))).not.toThrow();
});

const office = "host=office.test port=80";
const closedAdmin = `${office} ${admin} admin.port=80 admin.allow=::1 admin.maintenance=true`;

test.each([
  ["a shorter prefix", site, closedAdmin],
  ["a wildcard", "host=*.test port=80", closedAdmin],
  ["a protected prefix", `${site} allow=::1`, office],
  ["a prefix with a wider allow list", `${site} allow=::/0`, closedAdmin],
  ["the same path", `${site} ${admin} admin.port=80 admin.allow=::1`, office],
])("leaves a new protected path closed or protected if another service has %s", (_, other, expected) => {
  const failed = toLabels(`${office} ${admin} admin.port=81 admin.allow=::1`);
  expect(keepAccessRestrictions(toLabels(office), failed, [toLabels(other)]).labels).toEqual(toLabels(expected));
});

test.each([
  ["auth=secret:admins", "auth=secret:staff"],
  ["forward-auth=sso/admins", "forward-auth=sso/staff"],
])("keeps a new path with %s if another service's prefix has %s", (own, other) => {
  const failed = toLabels(`${office} ${admin} admin.port=81 admin.${own}`);
  expect(keepAccessRestrictions(toLabels(office), failed, [toLabels(`${site} ${other}`)]).labels).toEqual(
    toLabels(`${office} ${admin} admin.port=80 admin.${own} admin.maintenance=true`),
  );
});

test("keeps a protected prefix where a restored wildcard has a longer public path", () => {
  const previous = { "skein.http.host": "*.test", "skein.http.path": "/admin/status", "skein.http.port": "80" };
  const failed = {
    "skein.http.admin.host": "a.test",
    "skein.http.admin.path": "/admin",
    "skein.http.admin.port": "80",
    "skein.http.admin.allow": "10.0.0.0/8",
  };
  expect(keepAccessRestrictions(previous, failed, []).labels).toMatchObject({
    "skein.http.admin.path": "/admin/status",
    "skein.http.admin.allow": "10.0.0.0/8",
  });
});
