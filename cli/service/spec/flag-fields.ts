import type { CommonValues } from "./flags.ts";

/*
 * Maps the common flags of `service create` and `service update` to spec fields. `service create` applies the flags to
 * an empty spec, and `service update` applies them to the current spec.
 */

export function getContainerFields(values: CommonValues) {
  return omitUndefined({
    Command: values.entrypoint,
    Hostname: values.hostname,
    Dir: values.workdir,
    User: values.user,
    Init: values.init,
    StopSignal: values["stop-signal"],
    TTY: values.tty,
    ReadOnly: values["read-only"],
    StopGracePeriod: values["stop-grace-period"],
    Isolation: values.isolation,
    OomScoreAdj: values["oom-score-adj"],
  });
}

/**
 * Maps the health check flags to spec fields. Excludes the test command, which needs special handling because
 * --health-cmd "" removes it.
 */
export function getHealthcheckFields(values: CommonValues) {
  return omitUndefined({
    Interval: values["health-interval"],
    Timeout: values["health-timeout"],
    StartPeriod: values["health-start-period"],
    StartInterval: values["health-start-interval"],
    Retries: values["health-retries"],
  });
}

export function getLimitFields(values: CommonValues) {
  return omitUndefined({
    NanoCPUs: values["limit-cpu"],
    MemoryBytes: values["limit-memory"],
    Pids: values["limit-pids"],
  });
}

export function getReservationFields(values: CommonValues) {
  return omitUndefined({ NanoCPUs: values["reserve-cpu"], MemoryBytes: values["reserve-memory"] });
}

export function getRestartFields(values: CommonValues) {
  return omitUndefined({
    Condition: values["restart-condition"],
    Delay: values["restart-delay"],
    MaxAttempts: values["restart-max-attempts"],
    Window: values["restart-window"],
  });
}

export function getUpdateConfigFields(values: CommonValues, which: "update" | "rollback") {
  return omitUndefined({
    Parallelism: values[`${which}-parallelism`],
    Delay: values[`${which}-delay`],
    Monitor: values[`${which}-monitor`],
    FailureAction: values[`${which}-failure-action`],
    MaxFailureRatio: values[`${which}-max-failure-ratio`],
    Order: values[`${which}-order`],
  });
}

function omitUndefined<Shape extends object>(fields: Shape): { [Key in keyof Shape]?: Exclude<Shape[Key], undefined> } {
  const input = Object.entries(fields).filter(([, value]) => value !== undefined);
  // The cast is safe, because undefined values were filtered out above.
  return Object.fromEntries(input) as { [Key in keyof Shape]?: Exclude<Shape[Key], undefined> };
}
