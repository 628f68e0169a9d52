import type { Service } from "../../model/api/responses.ts";
import type { VariableState } from "../../model/labels/variables.ts";
import type {
  ComposeProjectSummary,
  messageLengthMax,
  StackDeployRequest,
  StackRollbackRequest,
} from "../../model/stack/api.ts";
import type { PreviewOptions } from "../../model/stack/preview.ts";
import type { PinnedImage } from "../api/image.ts";
import type { ServiceSpec } from "../api/service-spec.ts";
import { getObjectName, type NetworkRequest, type StackPlan } from "../compose/convert/stack-plan.ts";
import type { Compose } from "../compose/schema/compose-file.ts";
import { getDependencies } from "../compose/schema/depends-on.ts";
import { isExternal } from "../compose/schema/parsers.ts";
import type { ServiceWaitOptions } from "../service/wait.ts";
import { listDeployLabels, listStackNames } from "./origin.ts";
import type { Review } from "./review.ts";

/** The options that deploys and rollbacks share. */
export interface RevisionOptions extends Pick<ServiceWaitOptions, "quiet" | "timeout"> {
  readonly detach?: boolean | undefined;
  readonly message?: string | undefined;
}

export interface BuiltImage extends PinnedImage {
  /** Set if the push has left it to the deploy to move the tag. */
  readonly isTagDeferred?: boolean | undefined;
  /** Set in a dry run if the image gets another digest when it is pushed. Such a digest must not be shown. */
  readonly isPlaceholder?: boolean | undefined;
}

/** Validated compose files, and the options of their deploy. */
export interface StackRequest extends Review {
  readonly stack: string;
  readonly compose: Compose;
  readonly plan: StackPlan;
  /** Services that are defined in the files but belong to inactive profiles. */
  readonly disabled: readonly string[];
  /** The file's `name`, if `stack` is a normalized form of it. */
  readonly writtenName?: string | undefined;
  /** The state of each variable that a service uses, by the key of the service. */
  readonly variables?: ReadonlyMap<string, ReadonlyMap<string, VariableState>>;
  readonly options: RevisionOptions & {
    readonly atomic?: boolean | undefined;
    readonly prune?: boolean | undefined;
    readonly strict?: boolean | undefined;
    readonly "resolve-image"?: string | undefined;
    readonly "compose-project"?: string | undefined;
  };
  /** Set if the stack is deployed as a preview. */
  readonly preview?: PreviewOptions;
  /** The project of Docker Compose that this deploy takes over. */
  readonly takeover?: ComposeProjectSummary;
  /** The images that this deploy has built, keyed by normalized name. */
  readonly builtImages?: ReadonlyMap<string, BuiltImage>;
  /** Returns the X-Registry-Auth header for an image. Set only with --with-registry-auth. */
  readonly getRegistryAuth?: (image: string) => Promise<string | undefined>;
  /** Called once the deploy no longer depends on this client. */
  readonly onAccepted?: (revision: number | undefined) => void;
}

export interface FileService {
  /** The service's key in the compose file. */
  readonly key: string;
  /** Refers to secrets and configs by the name of their first version, without an ID. */
  readonly spec: ServiceSpec;
  readonly before: Service | undefined;
  readonly auth?: string | undefined;
  /** The reason why the image's tag could not be resolved. */
  readonly lookupError?: string | undefined;
}

/** A request that has been compared with the cluster. */
export interface Deployment extends StackRequest {
  readonly services: readonly FileService[];
  readonly existing: readonly Service[];
  /** The existing services that are no longer in the file. */
  readonly orphans: readonly Service[];
  /** The orphans that the deploy removes. */
  readonly pruned: readonly Service[];
}

export type DeployBody = StackDeployRequest<ServiceSpec, NetworkRequest>;

export function toDeployBody(deployment: Deployment): DeployBody {
  const { stack, compose, plan, options, services, disabled, takeover } = deployment;
  const listExternal = (kind: "networks" | "secrets" | "configs"): readonly string[] =>
    Object.entries(compose[kind] ?? {}).flatMap(([key, object]) =>
      isExternal(object ?? {}) ? [getObjectName(stack, key, object)] : [],
    );
  const StackNames = listStackNames(compose, listPrunedKeys(deployment));
  const built = new Map([...(deployment.builtImages?.values() ?? [])].map((image) => [image.reference, image]));
  return {
    ...toRevisionFields(options),
    Services: services.map(({ key, spec, auth }) => ({
      Spec: spec,
      DependsOn: listDependencyNames(deployment, key),
      DeployLabels: listDeployLabels(compose, key),
      ...(built.has(spec.TaskTemplate.ContainerSpec.Image) && { Built: true }),
      ...(built.get(spec.TaskTemplate.ContainerSpec.Image)?.isTagDeferred === true && { TagImage: true }),
      ...(auth !== undefined && { RegistryAuth: auth }),
    })),
    Networks: plan.networks,
    Secrets: plan.secrets,
    Configs: plan.configs,
    ...(options.atomic !== undefined && { Atomic: options.atomic }),
    Prune: options.prune === true,
    Keep: {
      Services: disabled.map((key) => `${stack}_${key}`),
      Networks: listExternal("networks"),
      Secrets: listExternal("secrets"),
      Configs: listExternal("configs"),
    },
    ...(StackNames !== undefined && { StackNames }),
    ...(deployment.preview && { Preview: deployment.preview }),
    ...(takeover && {
      Takeover: {
        Project: takeover.Name,
        NodeID: takeover.NodeID,
        IsInferred: options["compose-project"] === undefined,
      },
    }),
  };
}

export function toRevisionFields({
  message,
  timeout,
}: RevisionOptions): Pick<StackRollbackRequest, "Message" | "TimeoutMs"> {
  return {
    ...(message !== undefined && message !== "" && { Message: truncateMessage(message) }),
    ...(timeout !== undefined && { TimeoutMs: Math.ceil(timeout / 1e6) }),
  };
}

/** A pipeline often passes a whole commit message, whose length must not fail the deploy. */
function truncateMessage(message: string): string {
  const lengthMax: typeof messageLengthMax = 1_000;
  if (message.length <= lengthMax) return message;
  return `${message.slice(0, lengthMax - 1).replace(/[\ud800-\udbff]$/, "")}…`;
}

function listDependencyNames({ stack, compose }: StackRequest, key: string): readonly string[] {
  return getDependencies(key, compose.services ?? {}).map((other) => `${stack}_${other}`);
}

export function listPrunedKeys({ stack, pruned }: Deployment): readonly string[] {
  return pruned.map(({ Spec }) => Spec.Name.replace(`${stack}_`, ""));
}
