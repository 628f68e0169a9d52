import { Agent, request } from "undici";
import type { HostPlan } from "../../../deploy/lab/plan.ts";
import { dockerCliDirectory } from "../../../deploy/setup/docker-cli.ts";
import { attempt, CommandError, type Output } from "../../../deploy/tools/command.ts";
import { environment } from "../../e2e/harness/cluster.ts";
import { type Role, variables } from "../generator/scenario.ts";

export type SideName = "skein" | "swarm";

interface Response {
  readonly status: number;
  readonly body: Buffer;
}

/** The newest API version that works in both clusters with every supported Docker Engine version. */
const apiVersion = "v1.41";
const commandTimeoutSeconds = 120;
const requestTimeoutMs = 60_000;

/**
 * One of the two clusters under comparison (Skein or Swarm). This class accesses the cluster as a user would, through
 * the docker CLI and the Engine API.
 */
export class Side {
  readonly name: SideName;
  readonly hosts: Readonly<Record<Role | "client", HostPlan>>;
  readonly #agents: Readonly<Record<Role, Agent>>;

  constructor(name: SideName, hosts: Side["hosts"]) {
    this.name = name;
    this.hosts = hosts;
    const agentOf = (node: Role): Agent => new Agent({ connect: { socketPath: this.#getSocket(node) } });
    this.#agents = { manager: agentOf("manager"), worker: agentOf("worker") };
  }

  /** Runs a shell command with the node's DOCKER_HOST. The exit code is 124 after a timeout. */
  run(node: Role, line: string): Promise<Output> {
    const env = {
      ...environment(this.#getSocket(node)),
      ...variables,
      PATH: `${dockerCliDirectory}:${process.env["PATH"]}`,
    };
    return attempt(["timeout", String(commandTimeoutSeconds), "sh", "-c", line], { env });
  }

  /** Like `run`, but returns the standard output, and throws if the command fails. */
  async mustRun(node: Role, line: string): Promise<string> {
    const output = await this.run(node, line);
    if (output.code !== 0) throw new CommandError([`${this.name} ${node}:`, line], output);
    return output.stdout.trim();
  }

  /** Sends a GET request, or a POST request if there is a body. */
  async request(node: Role, path: string, body?: object): Promise<Response> {
    const response = await request(`http://localhost/${apiVersion}${path}`, {
      dispatcher: this.#agents[node],
      signal: AbortSignal.timeout(requestTimeoutMs),
      ...(body !== undefined && {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: JSON.stringify(body),
      }),
    });
    return { status: response.statusCode, body: Buffer.from(await response.body.arrayBuffer()) };
  }

  #getSocket(node: Role): string {
    return this.name === "skein" ? this.hosts[node].skeinSocket : this.hosts[node].engineSocket;
  }
}
