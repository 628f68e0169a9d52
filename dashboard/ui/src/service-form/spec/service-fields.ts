import { imageLabel } from "../../../../../client/compose/convert/stack-plan.ts";
import { getValueAt, withoutValueAt, withValueAt } from "../../../../../client/compose/tree.ts";
import { isImageReference, withoutDigest, withTag } from "../../../../../client/text/image.ts";
import { stackLabel } from "../../../../../model/labels/affinity.ts";
import { serviceLabels } from "../../../../../model/labels/table/service.ts";
import { canaryLabels } from "../../../../../model/release/canary.ts";
import { isUnpinnedFormOf } from "../../../../../model/service/canonical-spec.ts";
import { getMode } from "../../../../../model/service/service.ts";
import type { ServiceMode, ServiceSpec } from "../../../../../model/service/spec.ts";
import {
  at,
  bytes,
  count,
  cpus,
  duration,
  type Field,
  type Option,
  plainText,
  ratio,
  shellWords,
  type Values,
} from "./field.ts";
import { createLabelField, presentLabel } from "./label-fields.ts";

export const container = "TaskTemplate.ContainerSpec";

/** The accessors of this file receive only service specs. */
const asSpec = (target: object): ServiceSpec => target as ServiceSpec;

export const isJob = (values: Values): boolean => values["mode"]?.endsWith("job") === true;
const isReplicated = (values: Values): boolean => values["mode"] === "replicated";
const isReplicatedJob = (values: Values): boolean => values["mode"] === "replicated-job";

/** Returns the service's name, which begins with the name of its stack. */
export function getFullName(values: Values): string {
  const [name = "", stack = ""] = [values["name"]?.trim(), values["stack"]?.trim()];
  return stack === "" || name.startsWith(`${stack}_`) ? name : `${stack}_${name}`;
}

const modes: Readonly<Record<string, ServiceMode>> = {
  replicated: { Replicated: { Replicas: 1 } },
  global: { Global: {} },
  "replicated-job": { ReplicatedJob: {} },
  "global-job": { GlobalJob: {} },
};

export const nameField: Field = {
  name: "name",
  label: "Name",
  placeholder: "web",
  isRequired: true,
  read: (spec) => asSpec(spec).Name,
  write: (spec, _, values) => ({ ...spec, Name: getFullName(values) }),
};

const stackField: Field = {
  name: "stack",
  label: "Stack",
  placeholder: "None",
  read: (spec) => asSpec(spec).Labels[stackLabel] ?? "",
  write: (spec, text) =>
    at(["TaskTemplate", "ContainerSpec", "Labels", stackLabel], plainText).write(
      at(["Labels", stackLabel], plainText).write(spec, text, {}),
      text,
      {},
    ),
};

export const modeField: Field = {
  name: "mode",
  label: "Mode",
  options: [
    ["replicated", "Replicated"],
    ["global", "Global (one task per node)"],
    ["replicated-job", "Job"],
    ["global-job", "Global job (once per node)"],
  ],
  read: (spec) => getMode(asSpec(spec).Mode).kind,
  write: (spec, text) => ({ ...spec, Mode: modes[text] }),
};

/** The settings that cannot change after a service has been created. */
export const identityFields: readonly Field[] = [nameField, stackField, modeField];

export const imageField: Field = {
  name: "image",
  label: "Image",
  placeholder: "nginx:1.27",
  isRequired: true,
  read: (spec) => withoutDigest(asSpec(spec).TaskTemplate.ContainerSpec.Image),
  write: (target, text) => {
    const { Labels, TaskTemplate } = asSpec(target);
    const image = withTag(text.trim());
    if (!isImageReference(image))
      throw new Error(`"${text}" is not an image reference such as nginx:1.27 or registry.example.com/shop/web:2`);
    const { Image: current } = TaskTemplate.ContainerSpec;
    if (image === current || isUnpinnedFormOf(image, current)) return target;
    const updated = withValueAt(target, ["TaskTemplate", "ContainerSpec", "Image"], image);
    // Keep the image label in sync. A stack deploy compares it with the compose file's image, and would miss the change
    // otherwise.
    return Labels[imageLabel] === undefined ? updated : withValueAt(updated, ["Labels", imageLabel], text.trim());
  },
};

export const scaleFields: readonly Field[] = [
  {
    name: "replicas",
    label: "Replicas",
    control: "number",
    isRequired: true,
    isShown: isReplicated,
    flag: "replicas",
    ...at("Mode.Replicated.Replicas", count),
  },
  {
    name: "completions",
    label: "Tasks to complete",
    control: "number",
    placeholder: "1",
    isShown: isReplicatedJob,
    flag: "replicas",
    ...at("Mode.ReplicatedJob.TotalCompletions", count),
  },
  {
    name: "concurrency",
    label: "Concurrent tasks",
    control: "number",
    placeholder: "1",
    isShown: isReplicatedJob,
    flag: "max-concurrent",
    ...at("Mode.ReplicatedJob.MaxConcurrent", count),
  },
  createLabelField("Schedule", "skein.schedule", { name: "schedule", placeholder: "0 3 * * *", isShown: isJob }),
];

export const commandFields: readonly Field[] = [
  {
    name: "command",
    label: "Command",
    control: "code",
    placeholder: "The image's command",
    hint: "Pipes and variables need a shell, such as sh -c.",
    flag: "args",
    ...at(`${container}.Args`, shellWords),
  },
  {
    name: "entrypoint",
    label: "Entrypoint",
    control: "code",
    placeholder: "The image's entrypoint",
    flag: "entrypoint",
    ...at(`${container}.Command`, shellWords),
  },
  { name: "workdir", label: "Working directory", flag: "workdir", ...at(`${container}.Dir`, plainText) },
  { name: "user", label: "User", placeholder: "name or UID:GID", flag: "user", ...at(`${container}.User`, plainText) },
];

function createResourceField(flag: string, label: string, path: string): Field {
  const isCpu = path.endsWith("NanoCPUs");
  return {
    name: flag,
    label,
    flag,
    resetValue: "0",
    placeholder: "None",
    hint: isCpu ? "Cores, such as 0.5" : "Such as 512M or 2G",
    ...at(`TaskTemplate.Resources.${path}`, isCpu ? cpus : bytes),
  };
}

export const resourceFields: readonly Field[] = [
  createResourceField("limit-cpu", "CPU limit", "Limits.NanoCPUs"),
  createResourceField("limit-memory", "Memory limit", "Limits.MemoryBytes"),
  createResourceField("reserve-cpu", "CPU reservation", "Reservations.NanoCPUs"),
  createResourceField("reserve-memory", "Memory reservation", "Reservations.MemoryBytes"),
  createLabelField("Autoscaling range", "skein.autoscale", {
    name: "autoscale",
    placeholder: "Off",
    isShown: isReplicated,
  }),
];

export const placementFields: readonly Field[] = [
  {
    name: "max-per-node",
    label: "Maximum replicas per node",
    control: "number",
    placeholder: "No limit",
    isShown: (values) => isReplicated(values) || isReplicatedJob(values),
    flag: "replicas-max-per-node",
    resetValue: "0",
    ...at("TaskTemplate.Placement.MaxReplicas", count),
  },
];

const healthcheckTestPath = ["TaskTemplate", "ContainerSpec", "Healthcheck", "Test"];
const getHealthcheckTest = (spec: object): readonly string[] =>
  (getValueAt(spec, healthcheckTestPath) as string[] | undefined) ?? [];
const hasHealthCommand = (values: Values): boolean => values["health"]?.startsWith("CMD") === true;

/** Writes both the health check's type and its command, because Docker stores them together in the `Test` array. */
function writeHealthcheckTest(spec: object, _: string, { health = "", "health-cmd": command = "" }: Values): object {
  if (health === "") return withoutValueAt(spec, healthcheckTestPath);
  const words = health === "CMD" ? shellWords.parse(command) : [command];
  return withValueAt(spec, healthcheckTestPath, health === "NONE" ? [health] : [health, ...words]);
}

function createHealthField(name: string, label: string, placeholder: string, key: string): Field {
  return {
    name: `health-${name}`,
    label,
    placeholder,
    flag: `health-${name}`,
    resetValue: "0",
    isShown: (values) => values["health"] !== "NONE",
    ...at(`${container}.Healthcheck.${key}`, key === "Retries" ? count : duration),
  };
}

export const healthFields: readonly Field[] = [
  {
    name: "health",
    label: "Health check",
    options: [
      ["", "From the image"],
      ["CMD-SHELL", "Shell command"],
      ["CMD", "Command without a shell"],
      ["NONE", "Disabled"],
    ],
    read: (spec) => getHealthcheckTest(spec)[0] ?? "",
    write: writeHealthcheckTest,
  },
  {
    name: "health-cmd",
    label: "Health check command",
    control: "code",
    placeholder: "curl -f http://localhost/health",
    isRequired: true,
    isShown: hasHealthCommand,
    read: (spec) => {
      const [kind, ...words] = getHealthcheckTest(spec);
      return kind === "CMD" ? shellWords.format(words) : words.join(" ");
    },
    write: writeHealthcheckTest,
  },
  createHealthField("interval", "Interval", "30s", "Interval"),
  createHealthField("timeout", "Timeout", "30s", "Timeout"),
  createHealthField("retries", "Retries", "3", "Retries"),
  createHealthField("start-period", "Start period", "0s", "StartPeriod"),
];

export const restartFields: readonly Field[] = [
  {
    name: "restart-condition",
    label: "Restart condition",
    options: [
      ["any", "Always"],
      ["on-failure", "On failure"],
      ["none", "Never"],
    ],
    flag: "restart-condition",
    ...at("TaskTemplate.RestartPolicy.Condition", plainText, "any"),
  },
  {
    name: "restart-delay",
    label: "Restart delay",
    placeholder: "5s",
    flag: "restart-delay",
    resetValue: "5s",
    ...at("TaskTemplate.RestartPolicy.Delay", duration),
  },
  {
    name: "restart-max-attempts",
    label: "Maximum attempts",
    control: "number",
    placeholder: "No limit",
    hint: "0 means no limit.",
    flag: "restart-max-attempts",
    resetValue: "0",
    ...at("TaskTemplate.RestartPolicy.MaxAttempts", count),
  },
  {
    name: "restart-window",
    label: "Restart window",
    placeholder: "None",
    hint: "The time window in which restart attempts are counted",
    flag: "restart-window",
    resetValue: "0s",
    ...at("TaskTemplate.RestartPolicy.Window", duration),
  },
];

function buildPolicyFields(kind: "update" | "rollback"): readonly Field[] {
  const [key, title] = kind === "update" ? ["UpdateConfig", "Update"] : ["RollbackConfig", "Rollback"];
  const rollbackOptions: readonly Option[] = kind === "update" ? [["rollback", "Roll back"]] : [];
  const fields: readonly Field[] = [
    {
      name: "order",
      label: "order",
      options: [
        ["", kind === "update" ? "Automatic" : "Same as the update order"],
        ["stop-first", "Stop the old task first"],
        ["start-first", "Start the new task first"],
      ],
      ...at(`${key}.Order`, plainText),
    },
    {
      name: "failure-action",
      label: "failure action",
      options: [
        ["", `Default (${kind === "update" ? "roll back" : "pause"})`],
        ["pause", "Pause"],
        ...rollbackOptions,
        ["continue", "Continue"],
      ],
      ...at(`${key}.FailureAction`, plainText),
    },
    {
      name: "parallelism",
      label: "parallelism",
      control: "number",
      hint: "Number of tasks to replace at once. 0 means all tasks.",
      resetValue: "1",
      ...at(`${key}.Parallelism`, count, 1),
    },
    { name: "delay", label: "delay", placeholder: "0s", resetValue: "0s", ...at(`${key}.Delay`, duration) },
    {
      name: "monitor",
      label: "monitoring period",
      placeholder: "5s",
      hint: "How long each new task is monitored for failure",
      resetValue: "5s",
      ...at(`${key}.Monitor`, duration),
    },
    {
      name: "max-failure-ratio",
      label: "failure ratio",
      hint: "The share of tasks that may fail",
      resetValue: "0",
      ...at(`${key}.MaxFailureRatio`, ratio, 0),
    },
  ];
  return fields.map((field) => ({
    ...field,
    name: `${kind}-${field.name}`,
    flag: `${kind}-${field.name}`,
    label: `${title} ${field.label}`,
    isShown: (values) => !isJob(values),
    write: (spec, text, values) => {
      if (isJob(values)) return spec;
      // Set the parallelism when creating the policy. If the parallelism were missing, an update would replace all
      // tasks at once.
      const specWithPolicy = getValueAt(spec, [key]) === undefined ? { ...spec, [key]: { Parallelism: 1 } } : spec;
      return field.write(specWithPolicy, text, values);
    },
  }));
}

export const updateFields = buildPolicyFields("update");
export const rollbackFields = buildPolicyFields("rollback");

const hasCanary = (values: Values): boolean => isReplicated(values) && values["canary"]?.trim() !== "";

export const canaryFields: readonly Field[] = [
  createLabelField("Canary tasks", canaryLabels.size, { name: "canary", placeholder: "Off", isShown: isReplicated }),
  createLabelField("Canary traffic", canaryLabels.traffic, {
    ...presentLabel(serviceLabels[canaryLabels.traffic], {
      auto: "auto (a share of requests)",
      "0%": "0% (blue-green)",
    }),
    isShown: hasCanary,
  }),
  createLabelField("Promote after", canaryLabels.promoteAfter, { placeholder: "Manually", isShown: hasCanary }),
  createLabelField("Maximum canary restarts", canaryLabels.maxRestarts, { control: "number", isShown: hasCanary }),
  createLabelField("Maximum error rate", canaryLabels.maxErrorRate, { isShown: hasCanary }),
  createLabelField("Preview route", canaryLabels.previewRoute, { isShown: hasCanary }),
];

/** The order matters, because the mode must be written before the replica count. */
export const serviceFields: readonly Field[] = [
  ...identityFields,
  imageField,
  ...scaleFields,
  ...commandFields,
  ...resourceFields,
  ...placementFields,
  ...healthFields,
  ...restartFields,
  ...updateFields,
  ...rollbackFields,
  ...canaryFields,
];
