import { quoteShellArgument } from "../components/format.ts";
import type { Cluster } from "../data/live.ts";

/** The user's input for a deploy. It is saved as JSON. */
export interface Draft {
  /** If empty, the name in the file is used. */
  readonly stack: string;
  readonly text: string;
  /** Environment variables in .env format. They override those of an added .env file, as the shell does for the CLI. */
  readonly variables: string;
  /**
   * The other files that the compose file references, in base64. They have only a base name, because browsers do not
   * expose the directory of a dropped file.
   */
  readonly files: readonly (readonly [name: string, content: string])[];
  readonly shouldPrune: boolean;
  readonly shouldPull: boolean;
  readonly isAtomic: boolean;
  readonly message: string;
  /** The value of --compose-project. */
  readonly composeProject: string;
  readonly registry: string;
  readonly username: string;
  readonly password: string;
  /** Absent until the draft has a compose file. */
  readonly origin?: DraftOrigin;
}

export type ServiceRevisions = readonly (readonly [stack: string, service: string, revision: number])[];

/** The state of the cluster on which a draft is based. */
interface DraftOrigin {
  /** The revision number of each service, by the names of its stack and of the service. Absent once the draft is deployed. */
  readonly services?: ServiceRevisions;
  /** Set if the text is that of this stack revision. */
  readonly revision?: number | undefined;
  /** The export of the running stack, before the user's edits. */
  readonly exported?: string | undefined;
}

export const emptyDraft: Draft = {
  stack: "",
  text: "",
  variables: "",
  files: [],
  shouldPrune: false,
  shouldPull: true,
  isAtomic: true,
  message: "",
  composeProject: "",
  registry: "",
  username: "",
  password: "",
};

export const fileName = "compose.yml";

/** What the editor was opened for. Each subject has its own draft, so no input reaches the deploy of another stack. */
export interface DraftSubject {
  /** Empty for "Deploy a stack". */
  readonly stack: string;
  readonly revision?: number | undefined;
}

/** The path is also the name of the saved draft. */
export function getEditorPath({ stack, revision }: DraftSubject): string {
  if (stack === "") return "/deploy";
  return `/deploy?stack=${encodeURIComponent(stack)}${revision === undefined ? "" : `&revision=${revision}`}`;
}

export function listServiceRevisions({ tables }: Cluster): ServiceRevisions {
  return [...tables.service.values()].flatMap(({ stack, name, revision }) =>
    stack === "" ? [] : [[stack, name, revision] as const],
  );
}

/** Returns the equivalent CLI command. */
export function formatDeployCommand(draft: Draft, isDryRun: boolean): string {
  const { stack, shouldPrune, shouldPull, isAtomic, message, composeProject, username } = draft;
  const flags = {
    "--dry-run": isDryRun,
    "--atomic=false": !isAtomic,
    [`--compose-project ${quoteShellArgument(composeProject)}`]: composeProject !== "",
    [`--message ${quoteShellArgument(message)}`]: message !== "",
    "--prune": shouldPrune,
    "--resolve-image changed": !shouldPull,
    "--with-registry-auth": username !== "",
  };
  const enabledFlags = Object.entries(flags).flatMap(([flag, isSet]) => (isSet ? [flag] : []));
  return [
    "skein stack deploy -c",
    fileName,
    ...enabledFlags,
    ...(stack === "" ? [] : [quoteShellArgument(stack)]),
  ].join(" ");
}
