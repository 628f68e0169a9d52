import type { Output } from "../../../deploy/tools/command.ts";

const attachTimeout = /attach(ing)? to network.*context deadline exceeded/i;
const attemptsMax = 3;

/**
 * Runs a command on Docker Swarm. Under CPU load, Swarm sometimes times out while attaching a container to an overlay
 * network. It would be pointless to compare Skein with such a timeout, so this function retries the part of the command
 * that failed. Commands on Skein are never retried.
 */
export async function runOnSwarm(run: (line: string) => Promise<Output>, line: string): Promise<Output> {
  let output = await run(line);
  for (let attempt = 1; attempt < attemptsMax && attachTimeout.test(output.stderr); attempt += 1) {
    // A failed `docker run` leaves its container behind, so remove that container before retrying. In an && chain,
    // retry only the last command, because no earlier command attaches a container.
    const name = /^docker run .*?--name (\S+)/.exec(line)?.[1];
    output = await run(name === undefined ? line.replace(/.* && /, "") : `docker rm --force ${name}; ${line}`);
  }
  return output;
}
