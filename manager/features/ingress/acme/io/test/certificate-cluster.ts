import { once } from "node:events";
import { createServer } from "node:http";
import { realClock, realRandom } from "../../../../../../base/io/real.ts";
import { wait } from "../../../../../../base/io/wait.ts";
import type { Command } from "../../../../../../model/cluster/command.ts";
import { type Labels, newMeta } from "../../../../../../model/cluster/meta.ts";
import type { Change } from "../../../../../../model/cluster/view.ts";
import type { SiteCertificate } from "../../../../../../model/http/certificate.ts";
import type { IngressUpdate } from "../../../../../../model/http/ingress.ts";
import { parseServiceSpec } from "../../../../../../model/parse/service-spec.ts";
import { asId, type NodeId } from "../../../../../../model/shared/id.ts";
import { execute } from "../../../../../control/control.ts";
import { managerFeatures } from "../../../../../control/test/features.ts";
import type { ControllerClock, LeaderPort, Planner } from "../../../../../io/controller/controller.ts";
import { ControllerRuntime } from "../../../../../io/controller/runtime.ts";
import { createDraft } from "../../../../../store/draft.ts";
import { apply, createState } from "../../../../../store/state.ts";
import { createCertificateController } from "../certificate-controller.ts";
import type { AcmeTuning, CertificatePort } from "../port.ts";

interface Term {
  readonly settle: () => Promise<void>;
  readonly shutdown: AbortController;
}

/**
 * A test cluster that uses the real store and commands. It has a replaceable leader, an adjustable clock and one
 * ingress node on 127.0.0.1.
 */
export class CertificateCluster {
  readonly state = createState();
  readonly logs: string[] = [];
  readonly clock: ControllerClock = {
    ...realClock,
    now: () => realClock.now() + this.#offsetMs,
    sleep: wait,
  };
  /** Called before and after each of the leader's commits. */
  onCommit: (() => void) | undefined;
  queryProxy: (node: NodeId, signal: AbortSignal) => Promise<unknown> = async () => ({
    acmeThumbprint: this.state.ingress()?.acmeAccount?.thumbprint,
  });
  readonly #tuning: Partial<AcmeTuning>;
  #offsetMs = 0;
  #leader: Term | undefined;

  constructor(tuning: Partial<AcmeTuning>) {
    // The Cloudflare URL defaults to a closed local port, so that no test can reach the real API.
    this.#tuning = { pollMs: 10, cloudflareApiUrl: "http://127.0.0.1:1", ...tuning };
    this.addNode("one");
  }

  addNode(id: string, state = "ready"): void {
    const fields = { spec: { Labels: {} }, status: { state, address: "127.0.0.1" }, dataPathAddress: "127.0.0.1" };
    this.put("node", { id, ...fields, description: { hostname: id, proxy: {} } });
  }

  /** Stores a partial object, which needs only the fields that the certificate controller and the indexes read. */
  put(table: Change["table"], row: { readonly id: string } & Record<string, unknown>): void {
    this.#commit([{ table, id: row.id, row: { ...row, meta: newMeta(0) } } as Change]);
  }

  deploy(name: string, host: string, labels: Labels = {}): void {
    const Labels = { "skein.http.host": host, "skein.http.port": "80", ...labels };
    const spec = parseServiceSpec({ Name: name, Labels, TaskTemplate: { ContainerSpec: { Image: "web" } } });
    this.put("service", { id: name, spec, endpoint: { ports: [], virtualIps: [] } });
  }

  remove(name: string): void {
    this.#commit([{ table: "service", id: name }]);
  }

  configure(values: IngressUpdate["values"]): void {
    this.#execute({ kind: "updateIngress", update: { values, addedProxies: [], removedProxies: [] } });
  }

  createSecret(Name: string, content: string): void {
    this.#execute({ kind: "createSecret", spec: { Name, Labels: {}, Data: btoa(content) } });
  }

  /** Runs the leader until it has nothing left to do. Elects a new leader if there is none. */
  async settle(): Promise<void> {
    this.#leader ??= this.#elect();
    await this.#leader.settle();
  }

  /** Sets the clock, and then runs the leader until it is idle. */
  async settleAt(time: number | undefined): Promise<void> {
    if (time === undefined) throw new Error("the time is undefined");
    this.#offsetMs = Math.ceil(time) - realClock.now();
    await this.settle();
  }

  stopLeader(): void {
    this.#leader?.shutdown.abort(new Error("leadership was lost"));
    this.#leader = undefined;
  }

  getRow(host: string, issuer = "acme"): SiteCertificate {
    const row = this.state.certificate(`${issuer}/${host}`);
    if (row === undefined) throw new Error(`no row for ${host}; logs: ${this.logs.join("\n")}`);
    return row;
  }

  /** Responds to challenges like the proxy. Returns a function that stops the server. */
  async serveChallenges(host: string, port: number): Promise<() => void> {
    const server = createServer(({ url = "" }, response) => {
      response.end(`${url.split("/").at(-1)}.${this.state.ingress()?.acmeAccount?.thumbprint}`);
    });
    await once(server.listen(port, host), "listening");
    return () => server.close().closeAllConnections();
  }

  #elect(): Term {
    const shutdown = new AbortController();
    let notify: Parameters<LeaderPort["onCommit"]>[0] = () => undefined;
    let idle = Promise.withResolvers<void>();
    const port: CertificatePort & Pick<LeaderPort, "onCommit"> = {
      onCommit: (listener) => {
        notify = listener;
        return () => undefined;
      },
      view: () => this.state,
      clock: this.clock,
      random: realRandom,
      log: (message, details) => this.logs.push(`${message} ${JSON.stringify(details)}`),
      submit: async (command, signal) => {
        this.onCommit?.();
        signal.throwIfAborted();
        this.#execute(JSON.parse(JSON.stringify(command)));
        notify([]);
        this.onCommit?.();
        signal.throwIfAborted();
      },
      queryClientOf: (node) => ({ supports: () => true, sendQuery: (_, __, signal) => this.queryProxy(node, signal) }),
      signal: shutdown.signal,
      tuning: this.#tuning,
    };
    const controller = createCertificateController(port);
    const plan: Planner = (context) => {
      const result = controller.plan?.(context) ?? { jobs: [] };
      if (result.jobs.length + context.running.size === 0) idle.resolve();
      return result;
    };
    new ControllerRuntime(port, [{ ...controller, plan }]);
    shutdown.signal.addEventListener("abort", () => idle.resolve());
    const settle = (): Promise<void> => {
      const previous = idle;
      idle = Promise.withResolvers();
      previous.resolve(idle.promise);
      notify([{ change: { table: "ingress", id: "" } }]);
      return idle.promise;
    };
    return { settle, shutdown };
  }

  #execute(command: Command): void {
    const draft = createDraft(this.state);
    execute(draft, command, {
      now: this.clock.now(),
      mint: () => asId(`id${this.state.index}`),
      voters: [],
      features: managerFeatures,
    });
    this.#commit(draft.changes());
  }

  #commit(changes: readonly Change[]): void {
    apply(this.state, { index: this.state.index + 1, nowMs: this.clock.now(), changes });
  }
}
