import type { View } from "../../../model/cluster/view.ts";
import type { Config, Secret } from "../../../model/service/secret.ts";
import type { ReadBackend } from "../backend.ts";
import { type ApiResponse, type Call, type ClusterRoute, json, readRoute } from "../call.ts";
import { convertConfig, convertSecret } from "../convert/secret-config.ts";
import { type Filters, hasLabels, readFilters } from "../filters.ts";
import { jsonList } from "../http/json-list.ts";
import { findConfig, findSecret } from "../rows.ts";

/** Secrets and configs each have the same routes. */
export function secretAndConfigRoutes(): readonly ClusterRoute[] {
  return [...createRoutes(secrets), ...createRoutes(configs)];
}

interface ObjectKind<Row extends Secret | Config> {
  readonly noun: "secret" | "config";
  readonly filters: readonly string[];
  rows(view: View): Iterable<Row>;
  find(view: View, key: string): Row;
  convert(row: Row): unknown;
}

const secrets: ObjectKind<Secret> = {
  noun: "secret",
  filters: ["names", "name", "id", "label"],
  rows: (view) => view.secrets(),
  find: findSecret,
  convert: convertSecret,
};

const configs: ObjectKind<Config> = {
  noun: "config",
  filters: ["name", "id", "label"],
  rows: (view) => view.configs(),
  find: findConfig,
  convert: convertConfig,
};

function createRoutes<Row extends Secret | Config>(kind: ObjectKind<Row>): readonly ClusterRoute[] {
  const base = `/${kind.noun}s`;
  const find = (manager: ReadBackend, call: Call): Row => kind.find(manager.view(), call.params["id"] ?? "");
  return [
    readRoute(base, "view", async (rows, call) => list(kind, rows, call)),
    readRoute(`${base}/:id`, "view", async (rows, call) => json(200, kind.convert(find(rows, call)))),
  ];
}

function list<Row extends Secret | Config>(kind: ObjectKind<Row>, manager: ReadBackend, { query }: Call): ApiResponse {
  const filters = readFilters(query, kind.filters);
  const rows = [...kind.rows(manager.view())].filter(
    (row) => matchesIdOrName(row, filters) && hasLabels(filters, "label", row.spec.Labels),
  );
  return jsonList(rows, (row) => kind.convert(row));
}

/**
 * As in Docker Swarm, a secret or config is listed if it matches any of the given IDs or names. For other object types,
 * an object must match every filter key.
 */
function matchesIdOrName({ id, spec }: Secret | Config, filters: Filters): boolean {
  const values = (key: string): readonly string[] => filters.get(key) ?? [];
  const matches = [
    ...values("id").map((value) => id.startsWith(value)),
    ...values("name").map((value) => spec.Name.startsWith(value)),
    ...values("names").map((value) => spec.Name === value),
  ];
  return matches.length === 0 || matches.includes(true);
}
