import { nanosPerMs } from "../../base/clock.ts";
import type { SwarmSpec } from "../cluster/cluster.ts";
import { swarmLabels } from "../labels/table/cluster.ts";
import { validateValues } from "../labels/table/read.ts";
import { invalid, notImplemented } from "../shared/error.ts";
import { times } from "../shared/limit.ts";
import { createCaConfigSchema, defaultCaConfig, validateCaConfig } from "./ca-config.ts";
import { count, type Field, flag, integer, keepZero, labels, objectSchema, readDocument, text } from "./schema.ts";

/** Parses a swarm spec. Zero values are replaced with the values from `defaults`. */
export function parseSwarmSpec(json: unknown, defaults: SwarmSpec = defaultSwarmSpec): SwarmSpec {
  return readDocument(createSwarmSpecSchema(defaults), json);
}

/** Raft settings that cannot be changed, because managers with different timeouts would keep triggering elections. */
const fixedRaftSettings = ["ElectionTick", "HeartbeatTick"] as const;

/** Throws INVALID, or 501 for unsupported settings. `before` is absent during swarm init. */
export function validateSwarmSpec(spec: SwarmSpec, before: SwarmSpec | undefined): void {
  if (before !== undefined && spec.Name !== before.Name) throw invalid("modification of cluster name is not allowed");
  if (spec.Name !== "default") throw invalid('swarm spec must be named "default"');
  // An empty value removes a label, and a stored value must not block other changes.
  const changed = Object.entries(spec.Labels).filter(([name, value]) => value !== "" && value !== before?.Labels[name]);
  validateValues(swarmLabels, Object.fromEntries(changed));
  validateCaConfig(spec.CAConfig, before?.CAConfig);
  validateHeartbeat(spec.Dispatcher.HeartbeatPeriod);
  for (const name of fixedRaftSettings) {
    const fixedValue = (before ?? defaultSwarmSpec).Raft[name];
    if (spec.Raft[name] === fixedValue) continue;
    throw notImplemented(`Raft.${name}: the election timing cannot be changed; leave it at ${fixedValue}`);
  }
}

/**
 * Checks that the heartbeat period is within limits. If the period were too short for workers to keep up, every node
 * would be marked down at once.
 */
function validateHeartbeat(period: number): void {
  if (period < 0) throw invalid("heartbeat time period cannot be a negative duration");
  const ms = period / nanosPerMs;
  if (ms >= times.heartbeatMsMin && ms <= times.heartbeatMsMax) return;
  throw invalid(`Dispatcher.HeartbeatPeriod: ${period} ns is not between 100ms and 1h`);
}

/** The default cluster settings. */
export const defaultSwarmSpec: SwarmSpec = {
  Name: "default",
  Labels: {},
  Orchestration: { TaskHistoryRetentionLimit: 5 },
  Raft: {
    SnapshotInterval: 10_000,
    KeepOldSnapshots: 0,
    LogEntriesForSlowFollowers: 500,
    ElectionTick: 10,
    HeartbeatTick: 1,
  },
  Dispatcher: { HeartbeatPeriod: times.heartbeatMs * nanosPerMs },
  CAConfig: defaultCaConfig,
  TaskDefaults: {},
  EncryptionConfig: { AutoLockManagers: false },
};

const createSwarmSpecSchema = (defaults: SwarmSpec): Field<SwarmSpec> =>
  objectSchema<SwarmSpec>(
    {
      Name: text,
      Labels: keepZero(labels),
      Orchestration: objectSchema<SwarmSpec["Orchestration"]>(
        { TaskHistoryRetentionLimit: keepZero(integer) },
        { defaults: defaults.Orchestration },
      ),
      Raft: objectSchema<SwarmSpec["Raft"]>(
        {
          SnapshotInterval: count,
          KeepOldSnapshots: keepZero(count),
          LogEntriesForSlowFollowers: count,
          ElectionTick: count,
          HeartbeatTick: count,
        },
        { defaults: defaults.Raft },
      ),
      Dispatcher: objectSchema<SwarmSpec["Dispatcher"]>(
        { HeartbeatPeriod: integer },
        { defaults: defaults.Dispatcher },
      ),
      CAConfig: createCaConfigSchema(defaults.CAConfig),
      TaskDefaults: objectSchema<SwarmSpec["TaskDefaults"]>(
        {
          LogDriver: objectSchema<NonNullable<SwarmSpec["TaskDefaults"]["LogDriver"]>>(
            { Name: text, Options: labels },
            { defaults: {} },
          ),
        },
        { defaults: defaults.TaskDefaults },
      ),
      EncryptionConfig: objectSchema<SwarmSpec["EncryptionConfig"]>(
        { AutoLockManagers: flag },
        { defaults: defaults.EncryptionConfig },
      ),
    },
    { defaults },
  );
