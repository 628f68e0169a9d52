import { getErrorMessage } from "../../base/error.ts";
import { isHostAddress, isIpv4, isIpv4Block } from "../../base/ip/address.ts";
import { toPrintable } from "../../base/printable.ts";
import type { Labels } from "../cluster/meta.ts";
import type { FailingRoute, ProxyHealth, Rejection } from "../http/node-status.ts";
import { encryptionPhases, isWireguardKey, type NodeEncryption } from "../network/encryption.ts";
import type { NodeDescription } from "../node/node.ts";
import { meshReachabilityValues } from "../node/reachability.ts";
import type { GenericResource, PortConfig } from "../service/spec.ts";
import { badRequest } from "../shared/error.ts";
import { limits } from "../shared/limit.ts";
import type { TaskReport } from "../task/assignment.ts";
import type { CheckResult, CheckResults } from "../task/checks.ts";
import { type ClosedPorts, maxReportedListeners } from "../task/closed-ports.ts";
import { type TaskState, taskStates } from "../task/task.ts";
import { type DataMount, maxAnonymousVolumes } from "../volume/data-mount.ts";
import {
  choice,
  count,
  decimal,
  type Field,
  flag,
  integer,
  keepZero,
  labels,
  list,
  objectSchema,
  readDocument,
  text,
} from "./schema.ts";
import { genericResource, port } from "./service-spec.ts";

/*
 * Parses the reports that nodes send about themselves and their tasks. Managers store this data, display it and use it
 * for scheduling. They validate it like user input, because a certificate proves only a node's identity, and not that
 * the node behaves correctly.
 *
 * Values of the wrong type are rejected with BAD_REQUEST. Strings are sanitized instead: unprintable characters are
 * replaced and long strings are truncated. An unusual string from the Docker Engine therefore cannot lock a node out.
 */

/** Throws BAD_REQUEST. */
export function parseDescription(json: Uint8Array): NodeDescription {
  return readDocument(description, parseJson(json, "a node's description", limits.descriptionBytesMax));
}

export function parseStoredDescription(stored: object): NodeDescription {
  return readDocument(description, stored);
}

/** Throws BAD_REQUEST. */
export function parseReport(json: Uint8Array): TaskReport {
  return readDocument(report, parseJson(json, "a task's report"));
}

/** Parses the node's data path address. The address is "" until the node has reported it. Throws BAD_REQUEST. */
export function parseDataPathAddress(address: string): string {
  if (address === "" || isHostAddress(address)) return address;
  throw badRequest(
    `a node's data path address must be an IPv4 address such as 192.0.2.7 or an IPv6 address such as 2001:db8::7, not ${quote(address)}`,
  );
}

/** Parses the JSON of a node's request to attach a standalone container. Throws BAD_REQUEST. */
export function parseAttachmentJson(json: Uint8Array): unknown {
  return parseJson(json, "a network attachment request", limits.attachmentBytesMax);
}

/** Parses the JSON of a node's reply to a request from the leader. Throws BAD_REQUEST. */
export function parseReplyJson(json: Uint8Array): unknown {
  return parseJson(json, "a node's reply");
}

/**
 * Sanitizes the timestamp of a log line. Clients print the timestamp verbatim, so a value that is not in Docker's
 * format is replaced with "".
 */
export function sanitizeTimestamp(text: string): string {
  return /^[\d:.TZ+-]{0,40}$/.test(text) ? text : "";
}

/** Sanitizes a message from a node by replacing unprintable characters and truncating it. */
export function sanitizeText(freeText: string): string {
  const { reportedTextMax: max } = limits;
  return toPrintable(freeText.length > max ? `${freeText.slice(0, max - 1)}…` : freeText);
}

const freeText: Field<string> = { ...text, read: (value, path) => sanitizeText(text.read(value, path) ?? "") };

const sanitizedLabels: Field<Labels> = {
  ...labels,
  read: (value, path) =>
    Object.fromEntries(
      // The cast is safe because `map` preserves the length of each key-value pair.
      Object.entries(labels.read(value, path) ?? {}).map((pair) => pair.map(sanitizeText)) as [string, string][],
    ),
};

/**
 * A generic resource that a node advertises. The scheduler counts these resources, so a missing kind or a negative
 * amount is rejected.
 */
const advertisedResource: Field<GenericResource> = {
  ...genericResource,
  read(value, path) {
    const { NamedResourceSpec: named, DiscreteResourceSpec: discrete } = genericResource.read(value, path) ?? {};
    if (named !== undefined && discrete === undefined && named.Kind !== "" && named.Value !== "") {
      return { NamedResourceSpec: named };
    }
    if (discrete !== undefined && named === undefined && discrete.Kind !== "" && discrete.Value >= 0) {
      return { DiscreteResourceSpec: discrete };
    }
    throw badRequest(`invalid JSON: ${path} must be a resource with a kind and either a named value or a number`);
  },
};

const portNumber: Field<number> = {
  ...count,
  read(value, path) {
    const number = count.read(value, path) ?? 0;
    if (number < 1 || number > 65_535) throw badRequest(`invalid JSON: ${path} must be a port from 1 to 65535`);
    return number;
  },
};

const subnet: Field<string> = {
  ...text,
  read(value, path) {
    const network = text.read(value, path) ?? "";
    if (network.includes("/") && isIpv4Block(network)) return network;
    throw badRequest(`invalid JSON: ${path} must be a subnet such as 10.0.5.0/24, not ${quote(network)}`);
  },
};

const publicKey: Field<string> = {
  ...text,
  read(value, path) {
    const key = text.read(value, path) ?? "";
    if (isWireguardKey(key)) return key;
    throw badRequest(`invalid JSON: ${path} must be 32 bytes in base64, not ${quote(key)}`);
  },
};

const ipv4Address: Field<string> = {
  ...text,
  read(value, path) {
    const address = text.read(value, path) ?? "";
    if (isIpv4(address) && isHostAddress(address)) return address;
    throw badRequest(`invalid JSON: ${path} must be a host's IPv4 address, not ${quote(address)}`);
  },
};

const rejection: Field<Rejection> = objectSchema<Rejection>(
  { kind: choice("route", "certificate"), id: freeText, reason: freeText },
  { defaults: { kind: "route", id: "", reason: "" } },
);

const failingRoute: Field<FailingRoute> = objectSchema<FailingRoute>(
  { id: freeText, since: count, reason: freeText },
  { defaults: { id: "", since: 0, reason: "" } },
);

const description: Field<NodeDescription> = objectSchema<NodeDescription>(
  {
    hostname: freeText,
    architecture: freeText,
    os: freeText,
    nanoCpus: keepZero(count),
    memoryBytes: keepZero(count),
    genericResources: list(advertisedResource),
    engineVersion: freeText,
    engineLabels: keepZero(sanitizedLabels),
    plugins: keepZero(
      list(
        objectSchema<NodeDescription["plugins"][number]>(
          { type: freeText, name: freeText },
          { defaults: { type: "", name: "" } },
        ),
      ),
    ),
    listening: list(portNumber),
    networks: list(subnet),
    pathMtu: count,
    localAddress: ipv4Address,
    meshReach: choice(...meshReachabilityValues),
    fullDisks: list(freeText),
    exhaustedDisks: list(freeText),
    hungDisks: list(freeText),
    readOnlyDisks: list(freeText),
    runtimeHang: freeText,
    unreachablePeers: list(freeText),
    lossyPeers: list(freeText),
    isLowOnMemory: flag,
    unsupportedLimits: list(freeText),
    hasIpv6: keepZero(flag),
    encryption: keepZero(
      objectSchema<NodeEncryption>(
        {
          problem: freeText,
          publicKey,
          generation: count,
          phase: choice(...encryptionPhases),
          unreachedPeers: list(text),
        },
        { defaults: { problem: "" } },
      ),
    ),
    tls: objectSchema<NonNullable<NodeDescription["tls"]>>(
      { trustRoot: text, issuerSubject: text, issuerPublicKey: text },
      { defaults: { trustRoot: "", issuerSubject: "", issuerPublicKey: "" } },
    ),
    proxy: keepZero(
      objectSchema<ProxyHealth>(
        {
          error: freeText,
          rejections: list(rejection),
          loadingRoutes: list(text),
          failingRoutes: list(failingRoute),
          outdatedVersion: text,
        },
        { defaults: {} },
      ),
    ),
  },
  {
    defaults: {
      hostname: "",
      architecture: "",
      os: "",
      engineVersion: "",
      nanoCpus: 0,
      memoryBytes: 0,
      engineLabels: {},
      plugins: [],
    },
  },
);

const boundPort: Field<PortConfig> = {
  ...port,
  read(value, path) {
    const parsedPort = port.read(value, path);
    return parsedPort?.Name === undefined ? parsedPort : { ...parsedPort, Name: sanitizeText(parsedPort.Name) };
  },
};

const checkResult: Field<CheckResult> = keepZero(
  objectSchema<CheckResult>(
    { isPassing: flag, output: freeText, keepsTraffic: flag },
    { defaults: { isPassing: false, output: "" } },
  ),
);

const report: Field<TaskReport> = objectSchema<TaskReport>(
  {
    taskId: text as Field<TaskReport["taskId"]>, // The caller checks that the task belongs to the node.
    state: choice(...(Object.keys(taskStates) as TaskState[])), // The cast is safe because `taskStates` has exactly these keys.
    timestamp: decimal,
    message: freeText,
    error: freeText,
    imageWarning: freeText,
    containerId: freeText,
    pid: count,
    exitCode: keepZero(integer),
    hostPorts: list(boundPort),
    keptVolumes: list(
      objectSchema<Pick<DataMount, "name" | "target">>(
        { name: freeText, target: freeText },
        { defaults: { name: "", target: "" } },
      ),
      maxAnonymousVolumes,
    ),
    isStarted: flag,
    isInterrupted: flag,
    isMonitored: flag,
    closedPorts: objectSchema<ClosedPorts>(
      { ports: list(count, 64), listeners: list(freeText, maxReportedListeners), isOverdue: flag, wasOpen: flag },
      { defaults: { ports: [], listeners: [] } },
    ),
    checks: objectSchema<CheckResults>({ ready: checkResult, primary: checkResult }, { defaults: {} }),
    hostname: freeText,
    containerName: freeText,
    isStopped: keepZero(flag),
  },
  { defaults: { taskId: "" as TaskReport["taskId"], state: "new", timestamp: 0, message: "" } },
);

function parseJson(json: Uint8Array, subject: string, maxBytes = Number.POSITIVE_INFINITY): unknown {
  if (json.length > maxBytes) throw badRequest(`${subject} has ${json.length} bytes; at most ${maxBytes} are allowed`);
  try {
    return JSON.parse(new TextDecoder().decode(json));
  } catch (error) {
    throw badRequest(`${subject} is not valid JSON: ${getErrorMessage(error)}`);
  }
}

function quote(value: string): string {
  return JSON.stringify(value.length > 40 ? `${value.slice(0, 40)}…` : value);
}
