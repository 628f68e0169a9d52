import { imageLabel } from "../../../../../client/compose/convert/stack-plan.ts";
import { getValueAt, withoutValueAt, withValueAt } from "../../../../../client/compose/tree.ts";
import { cut } from "../../../../../client/text/strings.ts";
import { getRouteLabel, httpLabelPrefix, routeKeys } from "../../../../../model/http/route.ts";
import { stackLabel } from "../../../../../model/labels/affinity.ts";
import { stoppedLabel } from "../../../../../model/labels/stopped.ts";
import { routeSettings } from "../../../../../model/labels/table/route.ts";
import type {
  FileTarget,
  Mount,
  NetworkAttachmentConfig,
  PortConfig,
  ServiceSpec,
} from "../../../../../model/service/spec.ts";
import { stripStackPrefix } from "../../components/format.ts";
import {
  at,
  checkbox,
  commaSeparated,
  count,
  type Field,
  fileMode,
  plainText,
  type Values,
  verbatim,
} from "./field.ts";
import { presentLabel } from "./label-fields.ts";
import { container, serviceFields } from "./service-fields.ts";

export interface NamedObject {
  readonly id: string;
  readonly name: string;
}

/** The objects that the user may attach to a service. */
export type Catalog = Readonly<Record<"network" | "secret" | "config", readonly NamedObject[]>>;

interface ItemContext<Item> {
  /** Undefined for an item that the user has added. */
  readonly original: Item | undefined;
  readonly spec: ServiceSpec;
  readonly catalog: Catalog;
}

/**
 * A list-valued setting, such as the mounts. Its functions are declared as methods, so that TypeScript allows lists
 * with different item types in one collection.
 */
export interface List<Item extends object = object> {
  readonly name: string;
  /** The name of one item, in lowercase unless it begins with an acronym. */
  readonly noun: string;
  readonly columns: readonly Field[];
  readonly blank: Item;
  read(spec: ServiceSpec): readonly Item[];
  write(spec: ServiceSpec, items: readonly Item[]): object;
  /** Identifies the item among the items of the list. */
  getKey(item: Item): string;
  /**
   * Fills in the properties that are derived from the columns of an added or edited item. Throws if the item is
   * invalid.
   */
  complete?(item: Item, context: ItemContext<Item>): Item;
}

function createListAccessor<Stored, Item extends object>(
  path: string,
  toItem: (stored: Stored) => Item,
  toStored: (item: Item) => Stored,
): Pick<List<Item>, "read" | "write"> {
  const keys = path.split(".");
  return {
    // The cast is safe, because each list pairs its path with the type that is stored there.
    read: (spec) => ((getValueAt(spec, keys) ?? []) as readonly Stored[]).map(toItem),
    write: (spec, items) =>
      items.length === 0 ? withoutValueAt(spec, keys) : withValueAt(spec, keys, items.map(toStored)),
  };
}

const identity = <Item>(item: Item): Item => item;

interface Pair {
  readonly key: string;
  /** If undefined, the variable is unset in the container, even if the image defines it. */
  readonly value: string | undefined;
}

export function formatPair({ key, value }: Pair): string {
  return value === undefined ? key : `${key}=${value}`;
}

const pairListDefaults = {
  columns: [
    { name: "key", label: "Name", isRequired: true, ...at("key", plainText) },
    { name: "value", label: "Value", control: "code", ...verbatim("value") },
  ],
  blank: { key: "", value: "" },
  getKey: ({ key }) => key,
} satisfies Partial<List<Pair>>;

function requirePairName(pair: Pair): Pair {
  if (pair.key.includes("=")) throw new Error(`the name cannot contain "=": enter the value in its own field`);
  return pair;
}

export const environment: List<Pair> = {
  name: "environment",
  noun: "variable",
  ...pairListDefaults,
  ...createListAccessor(`${container}.Env`, (line: string): Pair => cut(line, "="), formatPair),
  complete: requirePairName,
};

/** A list of the labels that no other part of the form manages. */
function createLabelList(name: string, noun: string, path: string, isManaged: (key: string) => boolean): List<Pair> {
  const keys = path.split(".");
  const getEntries = (spec: ServiceSpec): [string, string][] => Object.entries(getValueAt(spec, keys) ?? {});
  return {
    name,
    noun,
    ...pairListDefaults,
    read: (spec) => getEntries(spec).flatMap(([key, value]) => (isManaged(key) ? [] : [{ key, value }])),
    write: (spec, items) => {
      const managedLabels = getEntries(spec).filter(([key]) => isManaged(key));
      return withValueAt(
        spec,
        keys,
        Object.fromEntries([...managedLabels, ...items.map(({ key, value }) => [key, value])]),
      );
    },
    complete: (pair) => {
      if (!isManaged(pair.key)) return requirePairName(pair);
      throw new Error(`label ${pair.key} cannot be set here: ${describeLabelOwner(pair.key)}`);
    },
  };
}

function describeLabelOwner(key: string): string {
  if (key === stoppedLabel) return "use Stop or Start on the service's page";
  if (splitRouteLabel(key) !== undefined) return "use the HTTP routes section";
  const field = serviceFields.find(({ serviceLabel }) => serviceLabel === key);
  return `use the field "${field?.label ?? (key === stackLabel ? "Stack" : "Image")}"`;
}

export const labels = createLabelList(
  "labels",
  "service label",
  "Labels",
  (key) =>
    [stackLabel, imageLabel, stoppedLabel].includes(key) ||
    splitRouteLabel(key) !== undefined ||
    serviceFields.some(({ serviceLabel }) => serviceLabel === key),
);

export const containerLabels = createLabelList(
  "container-labels",
  "container label",
  `${container}.Labels`,
  (key) => key === stackLabel,
);

export const ports: List<PortConfig> = {
  name: "ports",
  noun: "port",
  columns: [
    {
      name: "published",
      label: "Published port",
      control: "number",
      placeholder: "Automatic",
      ...at("PublishedPort", count),
    },
    {
      name: "target",
      label: "Container port",
      control: "number",
      isRequired: true,
      ...at("TargetPort", { ...count, format: (port) => (port === 0 ? "" : String(port)) }),
    },
    {
      name: "protocol",
      label: "Protocol",
      options: ["tcp", "udp", "sctp"].map((protocol) => [protocol, protocol.toUpperCase()]),
      ...at("Protocol", plainText),
    },
    {
      name: "mode",
      label: "Publish on",
      options: [
        ["ingress", "All nodes"],
        ["host", "The task's node"],
      ],
      ...at("PublishMode", plainText),
    },
  ],
  blank: { Protocol: "tcp", TargetPort: 0, PublishMode: "ingress" },
  getKey: ({ PublishedPort, TargetPort, Protocol }) => `${PublishedPort ?? `auto:${TargetPort}`}/${Protocol}`,
  ...createListAccessor("EndpointSpec.Ports", identity<PortConfig>, identity),
};

type RouteKey = (typeof routeKeys)[number];
type Route = Readonly<Partial<Record<RouteKey | "name", string>>>;

/** Returns undefined for a label that is not a setting of an HTTP route. */
export function splitRouteLabel(label: string): { readonly name: string; readonly key: RouteKey } | undefined {
  const name = label.slice(httpLabelPrefix.length, Math.max(label.lastIndexOf("."), httpLabelPrefix.length));
  const key = routeKeys.find((candidate) => getRouteLabel(name, candidate) === label);
  return key && { name, key };
}

function createRouteColumn(key: RouteKey, label: string, titles?: Readonly<Record<string, string>>): Field {
  return { name: key, label, isAdvanced: true, ...presentLabel(routeSettings[key], titles), ...at(key, plainText) };
}

/** The columns that are always visible share a line, which has no space for hints. */
function toMainColumn({ hint: _, ...column }: Field, more: Partial<Field> = {}): Field {
  return { ...column, isAdvanced: false, ...more };
}

export const routes: List<Route> = {
  name: "routes",
  noun: "HTTP route",
  columns: [
    toMainColumn(createRouteColumn("host", "Host names"), { isRequired: true, placeholder: "shop.example.com" }),
    toMainColumn(createRouteColumn("port", "Container port"), { isRequired: true, control: "number" }),
    toMainColumn(createRouteColumn("path", "Path prefix")),
    toMainColumn(
      createRouteColumn("tls", "Certificate", {
        auto: "Automatic (ACME)",
        internal: "Internal CA",
        off: "None (HTTP only)",
      }),
    ),
    {
      name: "name",
      label: "Route name",
      hint: "Identifies the route if the service has several routes",
      isAdvanced: true,
      ...at("name", plainText),
    },
    createRouteColumn("protocol", "Backend protocol", { http: "HTTP/1.1", http2: "HTTP/2", grpc: "gRPC" }),
    createRouteColumn("redirect-from", "Redirect from"),
    { ...createRouteColumn("allow", "Allowed clients"), placeholder: "All" },
    createRouteColumn("auth", "Basic authentication", {}),
    { ...createRouteColumn("forward-auth", "Forward authentication"), placeholder: "Off" },
    createRouteColumn("forward-auth-headers", "Identity headers"),
    createRouteColumn("maintenance", "Maintenance page", { false: "Off", true: "true (built-in page)" }),
    { ...createRouteColumn("error-page", "Error page", {}), options: [["", "Built-in page"]] },
    createRouteColumn("response-headers", "Response headers"),
    createRouteColumn("request-headers", "Request headers"),
    createRouteColumn("cors", "CORS origins"),
    createRouteColumn("rate-limit", "Rate limit"),
    createRouteColumn("max-body", "Maximum request body"),
    createRouteColumn("timeout", "Response timeout"),
    createRouteColumn("compress", "Compress responses"),
    createRouteColumn("strip-path", "Strip the path prefix"),
    createRouteColumn("sticky", "Sticky sessions"),
  ],
  blank: {},
  getKey: ({ name = "" }) => name,
  read: ({ Labels }) => {
    const byName = new Map<string, Route>();
    for (const [label, value] of Object.entries(Labels)) {
      const { name = "", key } = splitRouteLabel(label) ?? {};
      if (key !== undefined) byName.set(name, { ...byName.get(name), name, [key]: value });
    }
    return [...byName.keys()].sort().map((name) => byName.get(name) ?? {});
  },
  write: (spec, items) => {
    const nonRouteLabels = Object.entries(spec.Labels).filter(([label]) => splitRouteLabel(label) === undefined);
    const added = items.flatMap((route) =>
      routeKeys.flatMap((key) =>
        route[key] === undefined ? [] : [[getRouteLabel(route.name ?? "", key), route[key]]],
      ),
    );
    return { ...spec, Labels: Object.fromEntries([...nonRouteLabels, ...added]) };
  },
};

export const networks: List<NetworkAttachmentConfig> = {
  name: "networks",
  noun: "network",
  columns: [
    // Send network IDs rather than names. The managers treat a spec with network names as a stack deploy, which may
    // overwrite concurrent changes.
    { name: "network", label: "Network", isRequired: true, options: [], ...at("Target", plainText) },
    { name: "aliases", label: "Aliases", placeholder: "Further DNS names", ...at("Aliases", commaSeparated) },
  ],
  blank: { Target: "" },
  getKey: ({ Target }) => Target,
  ...createListAccessor("TaskTemplate.Networks", identity<NetworkAttachmentConfig>, identity),
  // As in a compose file, the services of a stack reach each other by their short names.
  complete: (item, { original, spec, catalog }) => {
    const alias = stripStackPrefix(spec.Name, spec.Labels[stackLabel] ?? "");
    const name = catalog.network.find(({ id }) => id === item.Target)?.name ?? "";
    if (original !== undefined || alias === spec.Name || ["host", "bridge", "none"].includes(name)) return item;
    return { ...item, Aliases: [...new Set([...(item.Aliases ?? []), alias])] };
  },
};

export const mounts: List<Mount> = {
  name: "mounts",
  noun: "mount",
  columns: [
    {
      name: "type",
      label: "Type",
      options: [
        ["volume", "Volume"],
        ["bind", "Host path"],
        ["tmpfs", "Memory (tmpfs)"],
      ],
      ...at("Type", plainText),
    },
    { name: "source", label: "Source", isShown: ({ type }) => type !== "tmpfs", ...at("Source", plainText) },
    { name: "target", label: "Path in the container", isRequired: true, ...at("Target", plainText) },
    { name: "readonly", label: "Read-only", control: "checkbox", ...at("ReadOnly", checkbox) },
  ],
  blank: { Type: "volume", Target: "" },
  getKey: ({ Target }) => Target,
  ...createListAccessor(`${container}.Mounts`, identity<Mount>, identity),
  complete: (item, { original, spec }) => {
    if (item.Type === original?.Type) return item;
    // Drop the type-specific options, because each mount type rejects the options of the other types.
    const { BindOptions: _bind, VolumeOptions: _volume, TmpfsOptions: _tmpfs, ...mount } = item;
    const stack = spec.Labels[stackLabel];
    const isStackVolume = stack !== undefined && mount.Type === "volume" && mount.Source !== undefined;
    return isStackVolume ? { ...mount, VolumeOptions: { Labels: { [stackLabel]: stack } } } : mount;
  },
};

/** A reference to a secret or a config. */
export interface FileReference {
  readonly id: string;
  readonly name: string;
  readonly File: FileTarget;
}

function createFileList(kind: "secret" | "config", title: "Secret" | "Config"): List<FileReference> {
  const [idKey, nameKey] = [`${title}ID`, `${title}Name`];
  return {
    name: `${kind}s`,
    noun: kind,
    columns: [
      { name: kind, label: title, isRequired: true, options: [], ...at("name", plainText) },
      {
        name: "target",
        label: kind === "secret" ? "File in /run/secrets" : "Path in the container",
        placeholder: `The ${kind}'s name`,
        ...at("File.Name", plainText, ""),
      },
      { name: "uid", label: "UID", isAdvanced: true, control: "number", ...at("File.UID", plainText, "0") },
      { name: "gid", label: "GID", isAdvanced: true, control: "number", ...at("File.GID", plainText, "0") },
      { name: "mode", label: "File mode", isAdvanced: true, ...at("File.Mode", fileMode, 0o444) },
    ],
    blank: { id: "", name: "", File: { Name: "", UID: "0", GID: "0", Mode: 0o444 } },
    getKey: ({ File }) => File?.Name,
    ...createListAccessor<Readonly<Record<string, unknown>>, FileReference>(
      `${container}.${title}s`,
      // The cast is safe, because the remaining property of a reference is its file.
      ({ [idKey]: id, [nameKey]: name, ...rest }) => ({ ...rest, id, name }) as FileReference,
      ({ id, name, ...rest }) => ({ ...rest, [idKey]: id, [nameKey]: name }),
    ),
    complete: (item, { original, catalog }) => {
      const id = item.name === original?.name ? item.id : catalog[kind].find(({ name }) => name === item.name)?.id;
      if (id === undefined) throw new Error(`${kind} ${item.name} no longer exists: select another ${kind}`);
      return { ...item, id, File: { ...item.File, Name: item.File.Name || item.name } };
    },
  };
}

export const secrets = createFileList("secret", "Secret");
export const configs = createFileList("config", "Config");

export const constraints: List<{ readonly rule: string }> = {
  name: "constraints",
  noun: "constraint",
  columns: [
    { name: "rule", label: "Constraint", isRequired: true, placeholder: "node.role==worker", ...at("rule", plainText) },
  ],
  blank: { rule: "" },
  getKey: ({ rule }) => rule,
  ...createListAccessor(
    "TaskTemplate.Placement.Constraints",
    (rule: string) => ({ rule }),
    ({ rule }) => rule,
  ),
};

export const preferences: List<{ readonly Spread?: { readonly SpreadDescriptor: string } }> = {
  name: "preferences",
  noun: "spread preference",
  columns: [
    {
      name: "spread",
      label: "Spread tasks over",
      isRequired: true,
      placeholder: "node.labels.zone",
      ...at("Spread.SpreadDescriptor", plainText),
    },
  ],
  blank: {},
  getKey: ({ Spread }) => Spread?.SpreadDescriptor ?? "",
  ...createListAccessor("TaskTemplate.Placement.Preferences", identity<object>, identity),
};

/** Returns a short name for a row of any list. */
export function getRowTitle(values: Values, catalog: Catalog): string {
  const { key, host, network, secret, config, published, target = "", rule, spread } = values;
  if (network !== undefined) return catalog.network.find(({ id }) => id === network)?.name ?? network;
  return key ?? host ?? secret ?? config ?? rule ?? spread ?? (published ? `${published} → ${target}` : target);
}

export const lists: readonly List[] = [
  environment,
  ports,
  routes,
  networks,
  mounts,
  secrets,
  configs,
  constraints,
  preferences,
  labels,
  containerLabels,
];
