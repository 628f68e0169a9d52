import { isBase64 } from "../../base/bytes.ts";
import { EngineError } from "../../base/docker/error.ts";
import { parseDurationNanos } from "../../base/duration.ts";
import { isIpAddress } from "../../base/ip/address.ts";
import { parseIpRange } from "../../base/ip/range.ts";
import { parseSize } from "../../base/size.ts";
import { getRequestedEndpoints, toAttachmentRequest } from "../../manager/api/engine/container-endpoints.ts";
import { translateForOlderEngine } from "../../manager/api/engine/older-engine.ts";
import { hasLabels, readFilters } from "../../manager/api/filters.ts";
import { splitVersion } from "../../manager/api/http/api-version.ts";
import { readJson } from "../../manager/api/http/body.ts";
import { createMatcher } from "../../manager/api/http/match-route.ts";
import {
  parseLenientBoolean,
  parseObjectVersion,
  parseStrictBoolean,
  parseTimestamp,
} from "../../manager/api/http/query.ts";
import { parseInitRequest, parseJoinRequest } from "../../manager/api/routes/swarm-request.ts";
import { parseBindings } from "../../manager/api/standalone/port-bindings.ts";
import { readRequestKey } from "../../manager/ca/io/request.ts";
import { parseJoinToken } from "../../manager/ca/join-token.ts";
import { findContentProblem } from "../../model/http/file-content.ts";
import { getRouteLabel, routeKeys } from "../../model/http/route.ts";
import { validateAffinity } from "../../model/labels/affinity.ts";
import { validateAutoscale } from "../../model/labels/features/autoscaling.ts";
import { validateSchedule } from "../../model/labels/schedule.ts";
import { serviceLabels } from "../../model/labels/table/service.ts";
import { isImageReference } from "../../model/parse/image-reference.ts";
import { validateLogDriver } from "../../model/parse/log-driver-check.ts";
import { validateName } from "../../model/parse/name.ts";
import { parseNetworkSpec, validateNetworkSpec } from "../../model/parse/network-spec.ts";
import { parseDescription, parseReport } from "../../model/parse/node-message.ts";
import { parseNodeSpec } from "../../model/parse/node-spec.ts";
import { parseSecretOrConfigSpec, validateSecretOrConfigSpec } from "../../model/parse/secret-spec.ts";
import { validateServiceSpec } from "../../model/parse/service-check.ts";
import { parseServiceSpec } from "../../model/parse/service-spec.ts";
import { parseSwarmSpec, validateSwarmSpec } from "../../model/parse/swarm-spec.ts";
import { canaryLabels } from "../../model/release/canary.ts";
import { releaseLabels } from "../../model/release/release-command.ts";
import { validateReleaseLabels } from "../../model/release/validate.ts";
import { isUnpinnedFormOf } from "../../model/service/canonical-spec.ts";
import { isSameRegistry } from "../../model/service/registry-auth.ts";
import { limits } from "../../model/shared/limit.ts";
import { expandText } from "../../model/template/expand.ts";
import { parseConstraints } from "../../scheduler/constraint.ts";
import { buildPullQuery } from "../../worker/engine/docker/image-reference.ts";
import { parseJsonLines } from "../../worker/engine/docker/json-lines.ts";
import { LogLineDecoder } from "../../worker/engine/docker/log-frames.ts";
import type { StressCase } from "./stress-case.ts";

/**
 * The input length for parsers that have no length limit of their own. Examples are streams, and fields that are
 * limited only by the request size.
 */
const longLength = 100_000;

/** The parsers for untrusted input in managers, workers and skeind. Add an entry here for every new parser. */
export const stressCases: readonly StressCase[] = [
  { name: "duration", length: limits.quantityLengthMax, parse: parseDurationNanos },
  { name: "size", length: limits.quantityLengthMax, parse: parseSize },
  {
    name: "template",
    length: limits.templateLengthMax,
    parse: (text) => expandText("Env A", text, templateData),
    patterns: [
      ["", " ", "a{{- 1}}"],
      ["{{", " ", "}}"],
      ["{{/*", "*/", ""],
      ["", "{{1}}", ""],
      ["", "{{if 1}}", ""],
      ["{{if 0}}", "{{else if 0}}", "{{end}}"],
      ["{{", "(", ""],
      ["{{", "print ", "}}"],
      ["{{1", "|print", "}}"],
      ['{{join "a" ', '"b" ', "}}"],
      ['{{printf "%', "0", '!"}}'],
    ],
  },
  {
    name: "template's work",
    length: 2_000,
    parse: (text) => expandText("Env A", text, templateData),
    patterns: [
      ["", "{{range $.Labels}}", "{{end}}".repeat(20)],
      ["{{range $.Labels}}".repeat(20), "{{$x := 1}}", "{{end}}".repeat(20)],
      ['{{$x := "12345678"}}', "{{$x = print $x $x}}", "{{$x}}"],
      ['{{$x := printf "%1000s" 1}}', "{{$x = join $x $x $x}}", "{{$x}}"],
      ['{{printf "%', "9", 'd" 1 | len}}'],
      ['{{printf "%.', "9", 'd" 1 | len}}'],
    ],
  },
  { name: "variable", length: limits.stringLengthMax, parse: (text) => service({ Env: [text] }) },
  { name: "variables", length: limits.collectionSizeMax, parse: (text) => service({ Env: [...text] }) },
  {
    name: "container",
    length: limits.stringLengthMax,
    parse: (text) => service({ Labels: { [text]: text }, Hosts: [text], DNSConfig: { Nameservers: [text] } }),
  },
  ...["Dir", "User", "StopSignal", "Hostname"].map((field) => createFieldCase(field, (text) => text)),
  ...["Groups", "CapabilityAdd", "Hosts"].map((field) => createFieldCase(field, (text) => [text])),
  createFieldCase("Sysctls", (text) => ({ [text]: "1" })),
  createFieldCase("Privileges", (text) => ({
    Seccomp: { Mode: "custom", Profile: Buffer.from(text).toString("base64") },
  })),
  createFieldCase("Mounts", (text) => [
    { Type: "volume", Target: `/${text}`, Source: text, VolumeOptions: { Subpath: text } },
  ]),
  createFieldCase("Mounts", (text) => [
    { Type: "tmpfs", Target: "/a", TmpfsOptions: { Options: [["size", text], [text]] } },
  ]),
  {
    name: "log driver",
    length: limits.stringLengthMax,
    parse: (text) => validateLogDriver({ Name: "local", Options: { "max-size": text, "max-file": text } }),
  },
  { name: "image", length: limits.imageLengthMax, parse: (Image) => service({ Image }) },
  { name: "image's name", length: limits.imageLengthMax, parse: isImageReference },
  {
    name: "pinned image",
    length: limits.imageLengthMax,
    parse: (text) => [isUnpinnedFormOf(text, "a"), isUnpinnedFormOf("a", text)],
  },
  { name: "image to pull", length: limits.imageLengthMax, parse: buildPullQuery },
  {
    name: "registry",
    length: limits.imageLengthMax,
    parse: (Image) => isSameRegistry(serviceSpec({ Image: "a" }), serviceSpec({ Image })),
  },
  { name: "constraint", length: limits.constraintLengthMax, parse: (text) => parseConstraints([`a==${text}`]) },
  { name: "address range", length: limits.constraintLengthMax, parse: parseIpRange },
  { name: "address", length: limits.stringLengthMax, parse: isIpAddress },
  { name: "name", length: limits.stringLengthMax, parse: validateName },
  { name: "base64", length: longLength, parse: isBase64 },
  ...Object.keys(serviceLabels).map(createServiceLabelCase),
  ...[...Object.values(releaseLabels), ...Object.values(canaryLabels)].map((label) => ({
    name: `label ${label}`,
    length: limits.labelLengthMax,
    parse: (text: string) =>
      validateReleaseLabels(serviceSpec({}, { [releaseLabels.command]: "a", [canaryLabels.size]: "1", [label]: text })),
  })),
  ...routeKeys.map(createRouteLabelCase),
  {
    name: "route name",
    length: limits.labelLengthMax,
    parse: (text) => validateServiceSpec(serviceSpec({}, { [`skein.http.${text}`]: "1" })),
  },
  ...(["tls", "auth"] as const).map((use) => ({
    name: `${use} secret of a route`,
    length: 60_000,
    parse: (text: string) =>
      findContentProblem(use, { Name: "a", Labels: {}, Data: Buffer.from(text).toString("base64") }),
  })),
  ...["skein.devices", "skein.shm-size"].map(createContainerLabelCase),
  {
    name: "network",
    length: limits.stringLengthMax,
    parse: (Subnet) => validateNetworkSpec(parseNetworkSpec({ Name: "a", IPAM: { Config: [{ Subnet }] } })),
  },
  {
    name: "secret",
    length: limits.stringLengthMax,
    parse: (text) => validateSecretOrConfigSpec("secret", parseSecretOrConfigSpec({ Name: text, Data: text })),
  },
  ...[parseDescription, parseReport].map((parse) => ({
    name: `node's ${parse.name}`,
    length: limits.descriptionBytesMax,
    parse: (text: string) => parse(Buffer.from(text)),
  })),
  {
    name: "certificate request",
    length: limits.certificateRequestLengthMax,
    parse: readRequestKey,
    patterns: [
      ["-----BEGIN CERTIFICATE REQUEST-----", " ", ""],
      ["-----BEGIN CERTIFICATE REQUEST-----\n", "MIAw", "\n-----END CERTIFICATE REQUEST-----"],
    ],
  },
  { name: "join token", length: longLength, parse: parseJoinToken },
  { name: "node", length: limits.stringLengthMax, parse: (Role) => parseNodeSpec({ Role }) },
  {
    name: "swarm",
    length: limits.stringLengthMax,
    parse: (Name) => validateSwarmSpec(parseSwarmSpec({ Name }), undefined),
  },
  { name: "init", length: limits.stringLengthMax, parse: (text) => parseInitRequest({ DefaultAddrPool: [text] }) },
  { name: "join", length: limits.stringLengthMax, parse: (JoinToken) => parseJoinRequest({ JoinToken }) },
  { name: "body", length: longLength, parse: readBody },
  {
    name: "standalone container",
    length: limits.networksMax,
    parse(text) {
      const members = Object.fromEntries([...text].map((_, at) => [`${at}/tcp`, [{ HostPort: text.slice(0, 9) }]]));
      const EndpointsConfig = { a: { Aliases: [text], IPAMConfig: { IPv4Address: text } } };
      const body = { HostConfig: { NetworkMode: text, PortBindings: members }, NetworkingConfig: { EndpointsConfig } };
      return [
        parseBindings(body.HostConfig),
        getRequestedEndpoints(body).map((endpoint) => toAttachmentRequest(endpoint, text)),
      ];
    },
  },
  { name: "filters", length: longLength, parse: (filters) => readFilters(new URLSearchParams({ filters }), []) },
  {
    name: "filter's values",
    length: limits.filterValuesMax,
    parse(text) {
      const query = new URLSearchParams({ filters: JSON.stringify({ label: [text, ...text] }) });
      return hasLabels(readFilters(query, ["label"]), "label", {});
    },
  },
  ...[parseStrictBoolean, parseLenientBoolean, parseTimestamp, parseObjectVersion].map((read) => ({
    name: `query's ${read.name}`,
    length: longLength,
    parse: (version: string) => read(new URLSearchParams({ version }), "version"),
  })),
  {
    name: "path",
    length: longLength,
    parse: (text) => [
      match("GET", `/${text}`),
      splitVersion(`/v${text}`),
      translateForOlderEngine(`/images/${text}?a=${text}`, 41),
    ],
  },
  {
    name: "engine's events",
    length: longLength,
    parse: countLines,
    expectedError: EngineError,
  },
  {
    name: "container's log",
    length: longLength,
    expectedError: EngineError,
    parse(text) {
      for (const isTerminal of [true, false]) {
        const frames = new LogLineDecoder(isTerminal);
        for (const chunk of getChunks(text)) frames.push(chunk);
      }
    },
  },
];

const templateData = { Labels: new Map(Array.from({ length: 20 }, (_, at) => [`label${at}`, "value"])) };
const match = createMatcher([
  { method: "GET", path: "/services/:id" },
  { method: "GET", path: "/images/*" },
]);

function serviceSpec(ContainerSpec: object, Labels: object = {}): ReturnType<typeof parseServiceSpec> {
  return parseServiceSpec({ Name: "web", Labels, TaskTemplate: { ContainerSpec: { Image: "a", ...ContainerSpec } } });
}

function service(container: object): void {
  validateServiceSpec(serviceSpec(container));
}

function createFieldCase(field: string, toValue: (text: string) => unknown): StressCase {
  const parse = (text: string): void => service({ [field]: toValue(text) });
  return { name: `container's ${field}`, length: limits.stringLengthMax, parse };
}

function createServiceLabelCase(label: string): StressCase {
  return {
    name: `label ${label}`,
    length: limits.labelLengthMax,
    parse(text) {
      const spec = serviceSpec({}, { "skein.schedule": "@daily", "skein.autoscale": "1..2", [label]: text });
      validateServiceSpec(spec);
      validateAffinity(spec);
      validateSchedule(spec.Labels, true);
      validateAutoscale(spec);
    },
  };
}

function createRouteLabelCase(key: (typeof routeKeys)[number]): StressCase {
  const label = getRouteLabel("", key);
  return {
    name: `label ${label}`,
    length: limits.labelLengthMax,
    parse: (text) =>
      validateServiceSpec(serviceSpec({}, { "skein.http.host": "a.test", "skein.http.port": "1", [label]: text })),
    patterns: [
      ["", "/a", "!"],
      ["*.", "a-a.", "-"],
      ["secret:", "a", "!"],
    ],
  };
}

function createContainerLabelCase(label: string): StressCase {
  const parse = (text: string): void => service({ Labels: { [label]: text } });
  return { name: `container label ${label}`, length: limits.labelLengthMax, parse };
}

function readBody(text: string): unknown {
  const nothing = { params: {}, query: new URLSearchParams(), headers: { "content-type": "application/json" } };
  const { signal } = new AbortController();
  const caller = { name: "root", role: "admin" } as const;
  return readJson({
    ...nothing,
    method: "POST",
    url: "/",
    path: "/",
    body: Buffer.from(text),
    minor: 50,
    caller,
    signal,
  });
}

async function countLines(text: string): Promise<number> {
  const chunks = getChunks(text);
  const stream = { [Symbol.asyncIterator]: () => ({ next: () => Promise.resolve(chunks.next()) }) };
  let lines = 0;
  for await (const _ of parseJsonLines(stream)) lines += 1;
  return lines;
}

function* getChunks(text: string): Generator<Uint8Array> {
  const bytes = Buffer.from(text);
  for (let at = 0; at < bytes.length; at += 50) yield bytes.subarray(at, at + 50);
}
