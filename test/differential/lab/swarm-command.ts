import type { Output } from "../../../deploy/tools/command.ts";

const attachTimeout = /attach(ing)? to network.*context deadline exceeded/i;
const attemptsMax = 3;

/**
 * Runs a command on Docker Swarm. Under CPU load, Swarm sometimes times out while it attaches a container to an overlay.
 * That result is useless as a reference, so the failed part is repeated. Commands on Skein are never repeated.
 */
export async function runOnSwarm(run: (line: string) => Promise<Output>, line: string): Promise<Output> {
  let output = await run(line);
  for (let attempt = 1; attempt < attemptsMax && attachTimeout.test(output.stderr); attempt += 1) {
    // A failed `docker run` leaves its container behind, so remove that container first. In an && chain, repeat only
    // the last command, which is the only command that attaches a container.
    const name = /^docker run .*?--name (\S+)/.exec(line)?.[1];
    output = await run(name === undefined ? line.replace(/.* && /, "") : `docker rm --force ${name}; ${line}`);
  }
  return output;
}
