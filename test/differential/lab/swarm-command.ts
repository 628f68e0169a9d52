import type { Output } from "../../../deploy/tools/command.ts";

const attachTimeout = /attach(ing)? to network.*context deadline exceeded/i;
const attemptsMax = 3;

/**
 * After a node's last container on an overlay network stops, Swarm deletes the node's copy of that network in the
 * background. This races with an immediate start (docker/for-linux#888).
 */
function hasLostNetwork(line: string, { stderr }: Output): boolean {
  return /^docker (restart|stop .* && docker start) /.test(line) && /network \S+ not found/.test(stderr);
}

/**
 * Runs a command on Docker Swarm. Under CPU load, Swarm sometimes times out while attaching a container to an overlay
 * network, or loses the network. It would be pointless to compare Skein with such a failure, so this function retries
 * the part of the command that failed. Commands on Skein are never retried.
 */
export async function runOnSwarm(run: (line: string) => Promise<Output>, line: string): Promise<Output> {
  let output = await run(line);
  for (let attempt = 1; attempt < attemptsMax; attempt += 1) {
    if (!attachTimeout.test(output.stderr) && !hasLostNetwork(line, output)) break;
    // A failed `docker run` leaves its container behind, so remove that container before retrying. In an && chain,
    // retry only the last command, because no earlier command attaches a container.
    const name = /^docker run .*?--name (\S+)/.exec(line)?.[1];
    output = await run(name === undefined ? line.replace(/.* && /, "") : `docker rm --force ${name}; ${line}`);
  }
  return output;
}
