import { TemplateError } from "../../base/template/problem.ts";
import type { Labels } from "../cluster/meta.ts";
import { callsSecretFunction } from "../service/secret-env.ts";
import type { ContainerSpec, Mount, SecretReference, TaskSpec } from "../service/spec.ts";
import { invalid } from "../shared/error.ts";
import type { TaskItem } from "../task/assignment.ts";
import { createTemplateContext, type TemplateNode, type TemplateTask } from "./context.ts";
import { type Budget, createBudget, evaluateTemplate } from "./evaluate.ts";
import { type Functions, requireString } from "./functions.ts";
import type { Value } from "./value.ts";

/** The task fields needed for template expansion. */
export type ExpandableTask = TemplateTask & Pick<TaskItem, "spec" | "genericResources">;
/** Expands one string. The first argument names the field in errors. */
type TemplateExpander = (field: string, text: string) => string;
/** Returns the value of a secret. `field` identifies the environment variable that uses it, such as "Env TOKEN". */
export type SecretReader = (secret: SecretReference, field: string) => string;

/**
 * Expands the templates in the fields where Docker Swarm allows them: Env, Hostname and mounts. Throws INVALID for an
 * invalid template. Without `readSecret`, secrets in environment variables expand to "".
 */
export function expandTemplates(task: ExpandableTask, node: TemplateNode, readSecret?: SecretReader): TaskSpec {
  const container = task.spec.ContainerSpec;
  const context = createTemplateContext(task, node);
  const budget = createBudget();
  const expand: TemplateExpander = (field, text) => expandText(field, text, context, {}, budget);
  const expandEnvValue: TemplateExpander = (field, text) =>
    callsSecretFunction(text)
      ? expandWithSecrets(field, text, { container, context, budget, readSecret })
      : expand(field, text);
  const expandedFields = {
    ...(container.Hostname === undefined ? {} : { Hostname: expand("Hostname", container.Hostname) }),
    ...expandEnv(task, expandEnvValue),
    ...(container.Mounts === undefined ? {} : { Mounts: container.Mounts.map((mount) => expandMount(mount, expand)) }),
  };
  return { ...task.spec, ContainerSpec: { ...container, ...expandedFields } };
}

/** Expands the {{actions}} in a string. Throws INVALID. */
export function expandText(
  field: string,
  text: string,
  context: Value,
  functions: Functions = {},
  budget: Budget = createBudget(),
): string {
  if (!text.includes("{{")) return text;
  try {
    return evaluateTemplate(text, { root: context, functions, budget });
  } catch (error) {
    if (error instanceof TemplateError) throw invalid(`expanding ${field} failed: template: ${error.message}`);
    if (error instanceof RangeError) throw invalid(`expanding ${field} failed: the template is nested too deeply`);
    throw error;
  }
}

interface SecretExpansion {
  readonly container: ContainerSpec;
  readonly context: Value;
  readonly budget: Budget;
  readonly readSecret: SecretReader | undefined;
}

function expandWithSecrets(field: string, text: string, expansion: SecretExpansion): string {
  const { container, context, budget, readSecret } = expansion;
  const { Secrets = [] } = container;
  let hasSecretData = false;
  const secret = (operand: Value): string => {
    const target = requireString("secret", operand);
    const reference = Secrets.find(({ File }) => File.Name === target);
    if (reference === undefined) {
      const targets = Secrets.map(({ File }) => `"${File.Name}"`).join(", ");
      const fix = `add the secret with --secret (compose: secrets)${targets === "" ? "" : `, or use one of ${targets}`}`;
      throw new TemplateError(`the service has no secret with the target "${target}"; ${fix}`);
    }
    if (readSecret === undefined) return "";
    const value = readSecret(reference, field);
    hasSecretData = true;
    return value;
  };
  try {
    return evaluateTemplate(text, { root: context, functions: { secret }, budget });
  } catch (error) {
    if (!(error instanceof TemplateError || error instanceof RangeError)) throw error;
    // Hide the error message if the template used secret data. Template errors can include operand values, and users
    // with any role can read a task's error.
    const reason = hasSecretData ? "the error is hidden, because it could contain a secret" : error.message;
    throw invalid(`expanding ${field} failed: template: ${reason}`);
  }
}

/**
 * Expands the environment. As in Docker Swarm, it includes the task's generic resources, such as
 * DOCKER_RESOURCE_GPU=UUID1,UUID2.
 */
function expandEnv(
  { spec, genericResources = [] }: ExpandableTask,
  expand: TemplateExpander,
): Pick<ContainerSpec, "Env"> {
  const specEnv = spec.ContainerSpec.Env;
  const resourcesByKind = Map.groupBy(
    genericResources,
    (resource) => resource.NamedResourceSpec?.Kind ?? resource.DiscreteResourceSpec?.Kind ?? "",
  );
  const resources = [...resourcesByKind].map(([kind, group]) => {
    const values = group.map(
      (resource) => resource.NamedResourceSpec?.Value ?? resource.DiscreteResourceSpec?.Value ?? "",
    );
    return `DOCKER_RESOURCE_${kind.toUpperCase()}=${values.join(",")}`;
  });
  return specEnv === undefined && resources.length === 0
    ? {}
    : { Env: [...(specEnv ?? []).map((entry) => expandEnvEntry(entry, expand)), ...resources] };
}

/** Only the value after "=" is a template. */
function expandEnvEntry(entry: string, expand: TemplateExpander): string {
  const equalsIndex = entry.indexOf("=");
  if (equalsIndex < 0) return entry;
  const name = entry.slice(0, equalsIndex);
  return `${name}=${expand(`Env ${name}`, entry.slice(equalsIndex + 1))}`;
}

function expandMount(mount: Mount, expand: TemplateExpander): Mount {
  const { Source, VolumeOptions } = mount;
  const driver = VolumeOptions?.DriverConfig;
  const options = VolumeOptions && {
    ...VolumeOptions,
    ...(VolumeOptions.Labels && { Labels: expandValues("VolumeOptions.Labels", VolumeOptions.Labels, expand) }),
    ...(driver && {
      DriverConfig: {
        ...driver,
        ...(driver.Options && { Options: expandValues("DriverConfig.Options", driver.Options, expand) }),
      },
    }),
  };
  return {
    ...mount,
    Target: expand("mount Target", mount.Target),
    ...(Source !== undefined && { Source: expand("mount Source", Source) }),
    ...(options && { VolumeOptions: options }),
  };
}

function expandValues(field: string, labels: Labels, expand: TemplateExpander): Labels {
  return Object.fromEntries(Object.entries(labels).map(([key, value]) => [key, expand(field, value)]));
}
