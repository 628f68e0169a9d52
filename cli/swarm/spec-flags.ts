import type { ExternalCa, SwarmSpec } from "../../model/cluster/cluster.ts";
import type { Labels } from "../../model/cluster/meta.ts";
import { CliFailure } from "../failure.ts";
import { duration, integer, parsedList, type Values, whole } from "../flag.ts";
import { commaFields, cut, withKey } from "../text/words.ts";
import { readPem } from "./pem-file.ts";

/** Swarm spec flags shared by `swarm init` and `swarm update`. */
export const specFlags = {
  "task-history-limit": integer("Task history retention limit per slot (default 5)"),
  "dispatcher-heartbeat": duration("Dispatcher heartbeat period (default 1s)"),
  "cert-expiry": duration("Validity period for node certificates (default 2160h)"),
  "external-ca": parsedList(parseExternalCa, "External certificate signing endpoint (protocol=cfssl,url=https://…)", {
    placeholder: "external-ca",
  }),
  "max-snapshots": whole("Number of additional Raft snapshots to retain (default 0)"),
  "snapshot-interval": whole("Number of log entries between Raft snapshots (default 10000)"),
};

type Sections = Omit<SwarmSpec, "Name" | "Labels">;

/** The request form of a swarm spec. Managers fill in missing fields. */
interface SentSwarmSpec extends Readonly<{ [Section in keyof Sections]: Partial<Sections[Section]> }> {
  readonly Name?: string;
  readonly Labels: Labels | null;
}

/** Applies the flags to a swarm spec. */
export function changedSwarmSpec(before: SentSwarmSpec, values: Values<typeof specFlags>): SentSwarmSpec {
  return {
    ...before,
    Orchestration: { ...before.Orchestration, ...withKey("TaskHistoryRetentionLimit", values["task-history-limit"]) },
    Raft: {
      ...before.Raft,
      ...withKey("KeepOldSnapshots", values["max-snapshots"]),
      ...withKey("SnapshotInterval", values["snapshot-interval"]),
    },
    Dispatcher: { ...before.Dispatcher, ...withKey("HeartbeatPeriod", values["dispatcher-heartbeat"]) },
    CAConfig: {
      ...before.CAConfig,
      ...withKey("NodeCertExpiry", values["cert-expiry"]),
      ...(values["external-ca"].length === 0 ? {} : { ExternalCAs: values["external-ca"] }),
    },
  };
}

/** The spec that `swarm init` sends without flags. The daemon replaces zero values with defaults. */
export const emptySwarmSpec: SentSwarmSpec = {
  Labels: null,
  Orchestration: {},
  Raft: { ElectionTick: 0, HeartbeatTick: 0 },
  Dispatcher: {},
  CAConfig: {},
  TaskDefaults: {},
  EncryptionConfig: { AutoLockManagers: false },
};

/** Validates an --availability value. */
export function availabilityOf(given: string | undefined): string {
  const availability = given?.toLowerCase() ?? "";
  if (["", "active", "pause", "drain"].includes(availability)) return availability;
  throw new CliFailure(`invalid availability "${given}", only active, pause and drain are supported`);
}

/** Adds the default port to a listen address if it has none. */
export function listenAddress(given: string | undefined): string {
  const address = given ?? "0.0.0.0:2377";
  if (/^[^[]*:[^[]*:/.test(address)) return `[${address}]:2377`;
  return /:\d+$/.test(address) ? address : `${address}:2377`;
}

function parseExternalCa(text: string): ExternalCa {
  const options: Record<string, string> = {};
  for (const field of commaFields(text)) {
    const { key, value } = cut(field, "=");
    if (value === undefined) throw new CliFailure(`invalid field '${field}' must be a key=value pair`);
    options[key.toLowerCase()] = value;
  }
  const { protocol, url, cacert, ...others } = options;
  if (protocol?.toLowerCase() !== "cfssl") throw new CliFailure("the external-ca option requires protocol=cfssl");
  if (url === undefined) throw new CliFailure("the external-ca option needs a url= parameter");
  return {
    Protocol: "cfssl",
    URL: url,
    ...(Object.keys(others).length === 0 ? {} : { Options: others }),
    CACert: cacert === undefined ? "" : readPem(cacert),
  };
}
