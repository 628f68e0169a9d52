import { isEngineError } from "../../../base/docker/error.ts";
import type { DockerHttp } from "../../../base/io/docker-client.ts";
import type { Labels } from "../../../model/cluster/meta.ts";
import type { EngineInfo } from "../engine.ts";
import type { ContainerPlan } from "../plan.ts";
import type { InspectResponse } from "./responses.ts";

/** The only built-in log driver whose files grow without limit by default. */
const unboundedDriver = "json-file";
const defaultRotation = { "max-size": "10m", "max-file": "3" } as const;
const probeName = "skein-log-defaults";

/**
 * Adds log rotation to containers that would have none. The task's spec does not change, so running tasks are not
 * replaced.
 */
export class LogRotation {
  readonly #http: Pick<DockerHttp, "call">;
  /** The engine's default options. The engine client fetches a new `EngineInfo` after each restart of the engine. */
  readonly #defaults = new WeakMap<EngineInfo, Labels>();
  #lastProbe: Promise<unknown> = Promise.resolve();

  constructor(http: Pick<DockerHttp, "call">) {
    this.#http = http;
  }

  async apply(plan: ContainerPlan, info: EngineInfo): Promise<ContainerPlan> {
    const defaults = await this.findDefaults(plan.spec, info);
    if (defaults === undefined || "max-size" in defaults) return plan;
    const Options = { ...defaultRotation, ...defaults, ...plan.spec.LogDriver?.Options };
    return { ...plan, spec: { ...plan.spec, LogDriver: { Name: unboundedDriver, Options } } };
  }

  /** Returns the engine's default options, or undefined if the spec's log needs no rotation. */
  async findDefaults(spec: ContainerPlan["spec"], info: EngineInfo): Promise<Labels | undefined> {
    const { Name, Options = {} } = spec.LogDriver ?? {};
    if ((Name || info.logDriver) !== unboundedDriver || "max-size" in Options) return undefined;
    return this.#defaults.get(info) ?? (await this.#loadDefaults(info, spec.ContainerSpec.Image));
  }

  /** Probes run one at a time, because they share a container name. */
  #loadDefaults(info: EngineInfo, image: string): Promise<Labels> {
    const probe = this.#lastProbe.then(async () => {
      const defaults = this.#defaults.get(info) ?? (await this.#probe(image));
      this.#defaults.set(info, defaults);
      return defaults;
    });
    this.#lastProbe = probe.catch(() => undefined);
    return probe.catch((error: unknown) => {
      // An authorization plugin may reject the probe. The task must still start, and its log must still be bounded.
      if (isEngineError(error, "refused")) return {};
      throw error;
    });
  }

  /**
   * The API does not report the `log-opts` of daemon.json, but the engine copies them into each new container. This
   * method therefore creates a container, which is never started.
   */
  async #probe(Image: string): Promise<Labels> {
    await this.#removeProbe(); // A crash may have left the container behind.
    const HostConfig = { NetworkMode: "none", LogConfig: { Type: unboundedDriver } };
    const body = { Image, Cmd: ["true"], HostConfig };
    await this.#http.call({ method: "POST", path: "/containers/create", query: { name: probeName }, body });
    try {
      const response = (await this.#http.call({ path: `/containers/${probeName}/json` })) as InspectResponse;
      return response.HostConfig?.LogConfig?.Config ?? {};
    } finally {
      await this.#removeProbe();
    }
  }

  async #removeProbe(): Promise<void> {
    try {
      await this.#http.call({ method: "DELETE", path: `/containers/${probeName}`, query: { v: "1" } });
    } catch (error) {
      if (!isEngineError(error, "absent")) throw error;
    }
  }
}
