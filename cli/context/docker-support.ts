import { readContextEndpoint } from "../api/docker-context.ts";
import type { Context } from "../command.ts";
import { LocalDocker } from "../image/local/docker.ts";
import { readLocalContextName } from "./store.ts";

/** The first major version of the docker CLI that accepts a socket path in an SSH URL (docker/cli#4073). */
const socketPathVersion = 24;

/**
 * Returns a warning if the installed docker CLI cannot use the context. Debian 12's docker CLI even fails to run
 * `docker context use` while such a context is selected, so the warning explains how to switch back.
 */
export async function findDockerWarning(context: Context, name: string): Promise<string | undefined> {
  if (!hasSocketPath(name, context.environment)) return undefined;
  // Old versions load the current context and ping its daemon even for --version, so override the address.
  const { PATH, HOME } = context.environment;
  const version = await new LocalDocker(context, { PATH, HOME, DOCKER_HOST: "unix:///dev/null" }).readCliVersion();
  if (version === undefined || Number.parseInt(version, 10) >= socketPathVersion) return undefined;
  const local = readLocalContextName(context.environment) ?? "default";
  return (
    `WARNING: docker ${version} cannot use the context "${name}", so docker commands fail while it is selected. ` +
    `Upgrade the docker CLI to version ${socketPathVersion} or later. ` +
    `To use your local engine until then, run \`docker --context ${local} COMMAND\` or \`skein context use ${local}\`.\n`
  );
}

function hasSocketPath(name: string, environment: Context["environment"]): boolean {
  try {
    return /^ssh:\/\/[^/]*\//.test(readContextEndpoint(name, environment).host);
  } catch {
    return false; // A context that skein cannot read may still be selected for the docker CLI.
  }
}
