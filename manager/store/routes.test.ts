import fc from "fast-check";
import { expect, test } from "vitest";
import { findClaimConflict, getCoveringWildcard, listHostClaims } from "../../model/http/claims.ts";
import { isReservation } from "../../model/http/reservation.ts";
import { stackLabel } from "../../model/labels/affinity.ts";
import { getServiceSettings } from "../../model/labels/settings.ts";
import type { Service } from "../../model/service/service.ts";
import type { ServiceSpec } from "../../model/service/spec.ts";
import { asId } from "../../model/shared/id.ts";
import { serviceSpec } from "../plan/scenario/spec.ts";
import { createDraft } from "./draft.ts";
import type { IndexedView } from "./reads.ts";
import { getRoutes, listRouteConflicts, listUrlSharers, requireUsableRoutes } from "./routes.ts";
import { apply, createState } from "./state.ts";

const route = fc.record({
  host: fc.constantFrom("a.shop.test", "b.shop.test", "*.shop.test", "a.shop.test,b.shop.test", "other.test"),
  path: fc.constantFrom("/", "/a", "/A", "/a/b", "/p1"),
  tls: fc.constantFrom("off", "off", "off", "auto", "internal"),
});
const settings = fc.record({
  stack: fc.constantFrom("shop", "shop", "shop", "shop", "shop 2", ""),
  routes: fc.array(route, { minLength: 1, maxLength: 2 }),
});
const write = fc.record({
  name: fc.constantFrom("s0", "s1", "s2", "s3", "s4-skein-reserved"),
  action: fc.constantFrom("put", "put", "put", "remove", "drop"),
  layer: fc.constantFrom("state", "draft"),
  settings,
});
type Settings = typeof settings extends fc.Arbitrary<infer Value> ? Value : never;

function toSpec(name: string, { stack, routes }: Settings): ServiceSpec {
  const labels = routes.flatMap((each, index) =>
    Object.entries({ ...each, port: "80" }).map(([key, value]) => [`skein.http.r${index}.${key}`, value]),
  );
  return { ...serviceSpec(name, []), Labels: { ...Object.fromEntries(labels), ...(stack && { [stackLabel]: stack }) } };
}

function toRow(spec: ServiceSpec, isRemoved = false): Service {
  const [meta, endpoint] = [
    { version: 0, createdAt: 0, updatedAt: 0 },
    { ports: [], virtualIps: [] },
  ];
  return { id: asId(spec.Name), meta, spec, specVersion: 1, endpoint, ...(isRemoved && { removedAt: 1 }) } as Service;
}

/** Compares the checks with a comparison of all claims. */
function expectSameResults(view: IndexedView, spec: ServiceSpec): void {
  const own = view.service(asId(spec.Name));
  const isSameStack = (other: Service): boolean => other.spec.Labels[stackLabel] === spec.Labels[stackLabel];
  const known = own && isSameStack(own) ? listHostClaims(getRoutes(own)) : [];
  const claims = listHostClaims(getServiceSettings(spec).routes).filter(
    (claim) => !known.some(({ host, path, tls }) => host === claim.host && path === claim.path && tls === claim.tls),
  );
  const users = [...new Set(claims.flatMap(({ host }) => view.find("service", "host", host)))];
  const conflicts = claims.flatMap((claim) =>
    users
      .filter((other) => other !== own && !isReservation(other.spec))
      .flatMap((other) =>
        listHostClaims(getRoutes(other)).flatMap(
          (held) => findClaimConflict(claim, held, `service ${other.spec.Name}`) ?? [],
        ),
      ),
  );
  expect([...listRouteConflicts(view, spec, own)]).toEqual(conflicts);

  const foreign = [...view.services()]
    .filter((other) => other !== own && !isSameStack(other))
    .flatMap((other) => listHostClaims(getRoutes(other)));
  const taken = claims.find(({ host }) =>
    foreign.some(
      (held) => [held.host, getCoveringWildcard(held.host)].includes(host) || held.host === getCoveringWildcard(host),
    ),
  );
  const check = (): void => requireUsableRoutes(view, spec, own);
  if (taken === undefined) check();
  else expect(check).toThrow(`label ${taken.label}: host ${taken.host} is in use`);
}

test.each([0, 25])("finds the same conflicts and foreign hosts as a scan if %i more services share a host", (count) => {
  const crowd = Array.from({ length: count }, (_, index) =>
    toRow(toSpec(`p${index}`, { stack: "shop", routes: [{ host: "a.shop.test", path: `/p${index}`, tls: "off" }] })),
  );
  fc.assert(
    fc.property(fc.array(write, { minLength: 3, maxLength: 10 }), (writes) => {
      const state = createState();
      const commit = (changes: Parameters<typeof apply>[1]["changes"]) =>
        apply(state, { index: state.index + 1, nowMs: 0, changes });
      commit(crowd.map((row) => ({ table: "service", id: row.id, row })));
      const draft = createDraft(state);
      for (const [layer, view] of [
        ["state", state],
        ["draft", draft],
      ] as const)
        for (const each of writes.filter((other) => other.layer === layer)) {
          const spec = toSpec(each.name, each.settings);
          expectSameResults(view, spec);
          const row = each.action === "drop" ? undefined : toRow(spec, each.action === "remove");
          if (layer === "state") commit([{ table: "service", id: each.name, row }]);
          else if (row === undefined) draft.drop("service", each.name);
          else draft.put("service", row);
        }
    }),
    { numRuns: 300 },
  );
});

test("lists the older of two services with the same route first on a crowded host", () => {
  const onPaths = (name: string, ...paths: readonly string[]): ServiceSpec =>
    toSpec(name, { stack: "shop", routes: paths.map((path) => ({ host: "a.shop.test", path, tls: "off" })) });
  const [older, newer] = [onPaths("older", "/a/b"), onPaths("newer", "/", "/a/b")];
  const crowd = Array.from({ length: 25 }, (_, index) => onPaths(`p${index}`, `/p${index}`));
  const draft = createDraft(createState());
  for (const spec of [...crowd, older, newer]) draft.put("service", toRow(spec));
  expect(listUrlSharers(draft, undefined, onPaths("own", "/a"))).toEqual([older.Labels, newer.Labels]);
});
