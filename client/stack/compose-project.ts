import type { ComposeProjectSummary, StackComposeStatus } from "../../model/stack/api.ts";
import { type Api, ignoreNotFound } from "../api/api.ts";
import type { LoadResult } from "../compose/load/loader.ts";
import type { ClientContext } from "../context.ts";
import { CliError } from "../error.ts";
import { escapeLine } from "../text/escape.ts";
import { withTag } from "../text/image.ts";
import { waitFor } from "../wait.ts";
import { getStackPath } from "./revisions.ts";

/* Finds the project of Docker Compose that a stack replaces, and follows the return to that project. */

export interface AdoptedProject {
  readonly project: ComposeProjectSummary;
  /** False if an earlier deploy has taken the project over. */
  readonly isNew: boolean;
}

/** Returns undefined if the daemon is not Skein, or has the previous version. */
export function readComposeStatus(api: Api, stack: string, search = false): Promise<StackComposeStatus | undefined> {
  return ignoreNotFound(api.get(`${getStackPath(stack)}/compose`, search ? { search: "true" } : {}));
}

/** `requested` is the value of --compose-project. */
export async function findComposeProject(
  api: Api,
  loaded: LoadResult,
  stack: string,
  requested: string | undefined,
): Promise<AdoptedProject | undefined> {
  const {
    Projects = [],
    UnsearchedNodes,
    Takeover,
  } = (await readComposeStatus(api, stack, requested !== "none")) ?? {};
  if (Takeover !== undefined && Takeover.Phase !== "undone" && Takeover.Phase !== "releasing")
    return { project: Takeover, isNew: false };
  if (requested === "none") return undefined;
  const [name, hostname] = requested?.split("@") ?? [];
  const [project, ...others] =
    name === undefined
      ? selectProjects(Projects, loaded, stack)
      : Projects.filter(({ Name, Hostname }) => Name === name && (hostname ?? Hostname) === Hostname);
  // Without its project, the stack would start on empty volumes.
  if (project === undefined && UnsearchedNodes !== undefined)
    throw new CliError(
      `nothing was deployed, because the search for a Compose project that runs this file failed on ${escapeLine(UnsearchedNodes.join(", "))}: check Docker Engine there and deploy again, or pass --compose-project none if the stack replaces no project`,
    );
  if (project === undefined && requested !== undefined)
    throw new CliError(
      `--compose-project: found no Compose project ${requested} that stack ${stack} can take over. The project must have containers on a connected node, the stack must be new, and you need the admin role or --privileged access`,
    );
  if (project !== undefined && others.length > 0)
    throw new CliError(
      `the file matches several Compose projects: pass --compose-project with one of ${[project, ...others].map(({ Name, Hostname }) => escapeLine(`${Name}@${Hostname}`)).join(", ")}, or with none`,
    );
  return project && { project, isNew: true };
}

/** The first rule with a match decides. A workstation may have the file in a directory of any name. */
function selectProjects(
  projects: readonly ComposeProjectSummary[],
  { compose, directory, disabled }: LoadResult,
  stack: string,
): readonly ComposeProjectSummary[] {
  const services = compose.services ?? {};
  const related = projects.filter(({ Containers }) =>
    Containers.some(({ Service }) => Object.hasOwn(services, Service)),
  );
  const hasSameServices = ({ Containers }: ComposeProjectSummary): boolean =>
    Object.entries(services).every(([key, { image }]) =>
      Containers.some(({ Service, Image }) => Service === key && image && withTag(Image) === withTag(image)),
    ) && Containers.every(({ Service }) => Object.hasOwn(services, Service) || disabled.includes(Service));
  const directoryName = directory
    .slice(directory.lastIndexOf("/") + 1)
    .toLowerCase()
    .replace(/[^a-z0-9_-]|^[_-]+/g, "");
  const rules: readonly ((project: ComposeProjectSummary) => boolean)[] = [
    ({ Name }) => Name === stack,
    ({ Name, Directory }) => Directory === directory || Name === (compose.name ?? directoryName),
    (project) => project.IsRunning && hasSameServices(project),
  ];
  const matches = rules.map((rule) => related.filter(rule)).find(({ length }) => length > 0) ?? [];
  const running = matches.filter(({ IsRunning }) => IsRunning);
  return running.length > 0 ? running : matches;
}

/** Returns the digest that the project runs for this image. A newer image could make the data unusable for Compose. */
export function findProjectDigest({ Containers }: ComposeProjectSummary, image: string): string | undefined {
  return Containers.find(({ Image }) => !image.includes("@") && withTag(Image) === image)?.Digest;
}

/** After a failed deploy, waits until Compose's containers run again. */
export async function reportUndo(context: ClientContext, stack: string): Promise<void> {
  const { api, terminal } = context;
  const interruptHint = "The managers still start the containers of the Compose project.";
  const takeover = await waitFor<StackComposeStatus["Takeover"]>(
    context,
    async () => {
      const { Takeover: result } = (await readComposeStatus(api, stack)) ?? {};
      if (result === undefined || !result.IsRunning || result.Phase === "done" || result.Phase === "undone")
        return { done: { result } };
      return { lines: [escapeLine(`Returning to the Compose project ${result.Name} on ${result.Hostname}`)] };
    },
    { interruptHint },
  );
  if (takeover?.Phase !== "undone" || !takeover.IsRunning) return;
  const { Name, Hostname, Error: error } = takeover;
  const result =
    error === undefined
      ? `The Compose project ${Name} is running on ${Hostname}, and the services of stack ${stack} were removed`
      : `failed to return to the Compose project ${Name}: ${error}. On ${Hostname}, run: docker compose up -d`;
  terminal.warn(`${escapeLine(result)}\n`);
}

/** Waits until the node has given the project's containers back, after the stack's tasks have stopped. */
export function waitForRelease(context: ClientContext, stack: string): Promise<void> {
  const poll = async () => {
    const { Takeover } = (await readComposeStatus(context.api, stack)) ?? {};
    if (Takeover === undefined || Takeover.Phase === "undone") return { done: { result: undefined } };
    return { lines: [escapeLine(`Waiting for ${Takeover.Hostname} to release the Compose project ${Takeover.Name}`)] };
  };
  return waitFor(context, poll, { interruptHint: "The removal continues in the background." });
}
