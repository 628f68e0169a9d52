import type { Info } from "../../model/api/responses.ts";
import type { Api } from "../api/client.ts";
import { registryAuth } from "../api/registry-auth.ts";
import { type Context, command } from "../command.ts";
import { checkStack } from "../compose/check.ts";
import type { Compose } from "../compose/schema.ts";
import { CliFailure } from "../failure.ts";
import { present, text } from "../flag.ts";
import { waitFlags } from "../service/flags.ts";
import { deployStack, type StackRequest } from "./deploy-stack.ts";
import { composeFlags, dataReader, loadFiles } from "./files.ts";
import { stackServices } from "./put-services.ts";
import { isViewer } from "./viewer.ts";

const flags = {
  ...waitFlags,
  ...composeFlags,
  "dry-run": present("Print what would be created, changed, restarted and removed, and do none of it"),
  prune: present("Remove the stack's services, networks, secrets and configs that the file no longer needs"),
  "resolve-image": text('When to ask the registry for digests: "always", "changed", "never" (default "always")'),
  "with-registry-auth": present("Hand your registry login to the nodes that pull the images"),
};

export const deploy = command({
  usage: "stack deploy [OPTIONS] [STACK]",
  summary: "Deploy a compose file and wait",
  about:
    "Creates or updates everything in a compose file as a stack, in the order of depends_on, then waits until all its services " +
    "run and stay up; the exit code says whether they do. Unlike docker's, which returns before anything runs; -d does that. " +
    "Without -c it takes compose.yaml (or compose.yml, docker-compose.yaml, docker-compose.yml) and its .override file from " +
    "this folder, without STACK the file's own name. Variables come from the shell and from a .env file beside the compose " +
    "file. Deploying an unchanged file restarts nothing but failed jobs; where the file of a secret or config has changed, the services that " +
    "use it are updated.",
  examples: [
    ["skein stack deploy -c compose.yml shop", "deploy, and wait until it runs"],
    [
      "skein stack deploy -c compose.yml -c production.yml --prune --timeout 5m shop",
      "two files merged; services gone from them are removed",
    ],
  ],
  next: "skein stack ps STACK shows its tasks; skein stack config -c FILE what was understood",
  flags,
  arguments: { min: 0, max: 1 },
  run: async (context, values, [given]) => {
    if (given !== undefined) checkName(given);
    if (!["always", "changed", "never"].includes(values["resolve-image"] ?? "always")) {
      throw new CliFailure(`invalid option ${values["resolve-image"]} for flag --resolve-image`);
    }
    const loaded = await loadFiles(context, values, { stack: given });
    const { compose, disabled, warnings } = loaded;
    const stack = given ?? nameIn(compose);
    for (const warning of warnings) context.terminal.warn(`warning: ${warning}\n`);
    const plan = checkStack(loaded, stack, dataReader(context.directory));
    if (Object.keys(compose.services ?? {}).length === 0 && disabled.length > 0) {
      throw new CliFailure(`nothing to deploy without a --profile: ${disabled.join(", ")} have profiles`);
    }
    await mustBeManager(context.api, stack);
    const loginFor = (image: string): Promise<string> => registryAuth(image, context.environment);
    const request = {
      stack,
      compose,
      disabled,
      plan,
      options: values,
      ...(values["with-registry-auth"] && { loginFor }),
    };
    return values["dry-run"] === true ? printPreview(context, request) : deployStack(context, request);
  },
});

function checkName(stack: string): void {
  if (/^['"\s]*$/.test(stack)) throw new CliFailure(`invalid stack name: "${stack}"`);
}

/**
 * The stack's name in the file. It is never the folder's name, as with docker compose: a checkout in another folder
 * would be a second stack, or the wrong one.
 */
function nameIn({ name }: Compose): string {
  if (name === undefined) {
    throw new CliFailure(
      'the stack has no name: write it behind the command, "skein stack deploy NAME", or as name: NAME at the top of the file',
    );
  }
  checkName(name);
  return name;
}

async function mustBeManager(api: Api, stack: string): Promise<void> {
  const { Swarm: swarm } = await api.get<Info>("/info");
  // The swarm reports an error, perhaps only for a moment, as when there is no leader. By now this request works again,
  // or its failure says what is wrong.
  if ((swarm.Error ?? "") !== "") await stackServices(api, stack);
  else if (!swarm.ControlAvailable) {
    throw new CliFailure(
      swarm.LocalNodeState === "inactive"
        ? 'this node is not a swarm manager. Use "skein swarm init" or "skein swarm join" to connect this node to swarm and try again'
        : "this node is not a swarm manager: run this on one, or promote this node first, with skein node promote on a manager",
    );
  }
}

async function printPreview(context: Context, request: StackRequest): Promise<number> {
  if (await isViewer(context.api))
    throw new CliFailure("--dry-run needs the role deploy: the role view does not see the values to compare");
  const { previewStack } = await import("./preview.ts");
  for (const { effect, kind, name, details } of await previewStack(context, request)) {
    context.terminal.printLine(
      `${effect.padEnd(8)}${kind} ${name}${details.length > 0 ? `: ${details.join(", ")}` : ""}`,
    );
  }
  return 0;
}
