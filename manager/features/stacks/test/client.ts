import { assertPresent } from "../../../../base/assert.ts";
import type { Caller } from "../../../../model/cluster/access.ts";
import type { Command } from "../../../../model/cluster/command.ts";
import { stackLabel } from "../../../../model/labels/affinity.ts";
import type { NodeClient } from "../../../../model/node/query.ts";
import { imageLabel } from "../../../../model/service/compose-origin.ts";
import type { SecretOrConfigSpec } from "../../../../model/service/secret.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import type {
  StackDeployRequest,
  StackDeployResponse,
  StackRevisionDetails,
  StackRevisionSummary,
  StackRollbackRequest,
  StackServiceRequest,
} from "../../../../model/stack/api.ts";
import { withAuthorization } from "../../../api/authz/authorize-route.ts";
import type { ManagerBackend } from "../../../api/backend.ts";
import { type Call, readBody } from "../../../api/call.ts";
import { listCommandRoutes } from "../../../control/commands/table.ts";
import { managerFeatures } from "../../../control/test/features.ts";
import type { TestLeader } from "../../../plan/scenario/leader.ts";
import { networkSpec, serviceSpec } from "../../../plan/scenario/spec.ts";
import { stacks } from "../feature.ts";

/** Maps each service's key to the options of the planner's scenarios, plus `after=KEY` and `bind` for a host mount. */
export type StackFile = Readonly<Record<string, string>>;

export const deployer: Caller = { name: "ci", role: "deploy", stacks: ["shop"] };

const routes = [...listCommandRoutes(managerFeatures), ...(stacks.createRoutes?.() ?? [])];

/** Calls the real routes of one stack as one user, on a `TestLeader`. */
export class StackClient {
  headers: Readonly<Record<string, string>> = {};
  /** The query string of each request. By default, the user accepts every loss. */
  query = "accept=*";
  /** The connection to every node. */
  nodeClient: NodeClient | undefined;
  readonly #backend: ManagerBackend;
  readonly #caller: Caller;
  readonly #stack: string;

  constructor(world: TestLeader, caller: Caller = { name: "admin", role: "admin" }, stack = "shop") {
    const components = new Map<unknown, unknown>();
    const backend = {
      view: () => world.state,
      now: () => world.now,
      queryClientOf: () => this.nodeClient,
      signal: new AbortController().signal,
      submit: async (command: Command) => {
        const [result] = world.turn([command]).results;
        if (result instanceof SkeinError) throw result;
        return result;
      },
      getComponent: (create: (port: unknown) => unknown): unknown =>
        components.get(create) ?? components.set(create, create(backend)).get(create),
    };
    this.#backend = backend as unknown as ManagerBackend; // The routes of stacks use only these members.
    this.#caller = caller;
    this.#stack = stack;
  }

  /** Unlike the API, leaves a failed deploy in place unless the test sets `Atomic`, which may be undefined. */
  deploy(file: StackFile, options: StackDeployRequest = {}): Promise<StackDeployResponse> {
    const Networks = [{ ...networkSpec(`${this.#stack}_default`, []), Labels: { [stackLabel]: this.#stack } }];
    return this.send("deploy", { Services: this.toServices(file), Networks, Atomic: false, ...options });
  }

  rollBack(options: StackRollbackRequest = {}): Promise<StackDeployResponse> {
    return this.send("rollback", options);
  }

  listRevisions(): Promise<readonly StackRevisionSummary[]> {
    return this.send("revisions");
  }

  inspect(number: number): Promise<StackRevisionDetails> {
    return this.send("revisions/:number", undefined, { number: `${number}` });
  }

  toFile(Name: string, content: string): SecretOrConfigSpec {
    return { Name, Labels: { [stackLabel]: this.#stack }, Data: btoa(content) };
  }

  toServices(file: StackFile): readonly StackServiceRequest<ServiceSpec>[] {
    const stack = this.#stack;
    return Object.entries(file).map(([key, line]) => {
      const options = line.split(" ").filter(Boolean);
      const spec = serviceSpec(`${stack}_${key}`, [
        ...[`label=${stackLabel}=${stack}`, `label=${imageLabel}=app`, `network=${stack}_default`, `image=${key}:1`],
        ...options.filter((option) => !/^(after=|bind$)/.test(option)),
      ]);
      const bind = options.includes("bind") && { Mounts: [{ Type: "bind", Source: "/", Target: "/host" } as const] };
      return {
        Spec: {
          ...spec,
          TaskTemplate: {
            ...spec.TaskTemplate,
            Networks: (spec.TaskTemplate.Networks ?? []).map(({ Target }) => ({ Target, Aliases: [key] })),
            ContainerSpec: { ...spec.TaskTemplate.ContainerSpec, ...bind },
          },
        },
        DependsOn: options.flatMap((option) =>
          option.startsWith("after=") ? [option.replace("after=", `${stack}_`)] : [],
        ),
      };
    });
  }

  async send<Response>(suffix: string, body?: unknown, params: Call["params"] = {}): Promise<Response> {
    const path = `/skein/v1/stacks/:id/${suffix}`;
    const route = assertPresent(
      routes.find((each) => each.path === path),
      path,
    );
    const response = await withAuthorization(route).handle(this.#backend, {
      method: route.method,
      url: path,
      path,
      params: { id: this.#stack, ...params },
      query: new URLSearchParams(this.query),
      headers: { "content-type": "application/json", ...this.headers },
      body: Buffer.from(JSON.stringify(body ?? {})),
      minor: 47,
      caller: this.#caller,
      signal: new AbortController().signal,
    });
    return JSON.parse(String(await readBody(response)));
  }
}
