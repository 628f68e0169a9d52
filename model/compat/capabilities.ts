// Compatibility: live nodes up to 0.3, whose leader rejects a feature unless the nodes report its flag.

/** Every supported version has these features. The flags are still reported and stored, but this version ignores them. */
const flags = [
  "canLock",
  "followsRoot",
  "holdsUpdates",
  "hasLocalNetworks",
  "hasSecretEnv",
  "hasRouteOptions",
  "hasStackRevisions",
  "hasStandby",
  "hasStandbySelection",
  "hasOneOffTasks",
  "hasLeaderRelay",
  "hasPublicDns",
] as const;

export type CapabilityFlag = (typeof flags)[number];

/** Returns an object that has `value` under every flag. */
export function mapCapabilityFlags<Value>(value: Value): Record<CapabilityFlag, Value> {
  // The cast is safe because `CapabilityFlag` is derived from the same list.
  return Object.fromEntries(flags.map((flag) => [flag, value])) as Record<CapabilityFlag, Value>;
}
