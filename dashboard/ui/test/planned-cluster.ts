import { writeFileSync } from "node:fs";
import { skein } from "../../../cli/test/session.ts";
import type { ComponentPort } from "../../../manager/api/backend.ts";
import { convertEvent } from "../../../manager/api/convert/event.ts";
import { managerFeatures } from "../../../manager/control/test/features.ts";
import { explainService } from "../../../manager/plan/explain.ts";
import { simulateOutage } from "../../../manager/plan/outage.ts";
import { isUpToDate } from "../../../manager/plan/reconcile/outdated.ts";
import { ScenarioRunner } from "../../../manager/plan/scenario/runner.ts";
import type { OutageCause } from "../../../model/node/outage.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { MemoryCluster } from "./memory-cluster.ts";

/** The paths of the pages that exist in every cluster, by name. */
export const listPages: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    "stacks services jobs routes volumes backups images networks secrets configs nodes alerts activity access deploy"
      .split(" ")
      .map((name) => [name, `/${name}`]),
  ),
  create: "/services/new",
};

/** Adds the real planner and the nodes m1, w1 and w2 to an in-memory cluster. Tasks advance only through `play`. */
export class PlannedCluster {
  readonly #script = new ScenarioRunner();
  readonly rows = this.#script.world.state;
  readonly #cluster: MemoryCluster;

  constructor(cluster: MemoryCluster) {
    this.#cluster = cluster;
    const { manager, node, engine } = cluster.endpoint;
    const { world } = this.#script;
    world.now = manager.now() - 3_600_000;
    node.rows = this.rows;
    manager.view = () => this.rows;
    manager.isUpToDate = (task) => isUpToDate(this.rows, task);
    manager.explain = (service) => explainService(this.rows, service);
    manager.outage = (id, cause?: OutageCause) =>
      simulateOutage(this.rows, id, { now: world.now, features: managerFeatures }, cause);
    manager.submit = async (command) => {
      const [result = { warnings: [] }] = world.turn([command]).results;
      if (result instanceof SkeinError) throw result;
      return result;
    };
    const image = { status: 200, value: { Descriptor: { digest: `sha256:${"5e".repeat(32)}` } } };
    engine.replyTo = (path) => (path.includes("/distribution/") ? image : undefined);
    const { onApplied } = world;
    world.onApplied = (applied) => {
      onApplied(applied);
      manager.events.push(...applied.flatMap((change) => convertEvent(change) ?? []));
      for (const change of applied) manager.emitChange(change);
      for (const listener of node.commitListeners) listener(applied);
    };
    const getFake = manager.getComponent.bind(manager);
    // These components use no other part of the port.
    const port = { view: manager.view, signal: new AbortController().signal } as ComponentPort;
    manager.getComponent = (create) =>
      ["createPartStore", "createUnrestrictedReader"].includes(create.name) ? create(port) : getFake(create);
    this.play("nodes w1 w2");
  }

  /** Runs commands of the planner's scenario language, each followed by a step of the stack controller. */
  play(...lines: readonly string[]): void {
    for (const line of lines) {
      this.#script.run(line);
      for (const { id } of [...this.rows.all("stack")]) this.#script.world.mustRun({ kind: "advanceStack", id });
    }
  }

  async skein(...words: readonly string[]): Promise<string> {
    const { socketPath, directory } = this.#cluster.endpoint;
    const { exitCode, stdout, stderr } = await skein(words, {
      host: `unix://${socketPath}`,
      directory,
      environment: { PASSWORD: "hunter2" },
    });
    if (exitCode !== 0) throw new Error(stderr);
    return stdout;
  }

  /** Deploys the shop stack and starts its tasks. */
  async deployShop(): Promise<void> {
    writeFileSync(`${this.#cluster.endpoint.directory}/compose.yml`, shopFile);
    await this.skein("stack", "deploy", "--detach");
    this.play("work", "wait 5000");
  }

  pathOf(service: string): string {
    return `/services/${this.rows.serviceByName(service)?.id}`;
  }

  /** Returns the paths of all pages for the shop stack, by name. */
  pages(): Readonly<Record<string, string>> {
    const web = this.pathOf("shop_web");
    return {
      overview: "/",
      ...listPages,
      ...Object.fromEntries(
        ["summary", "tasks", "use", "history", "compose", "edit"].map((tab) => [tab, `${web}/${tab}`]),
      ),
      runs: `${this.pathOf("shop_backup")}/runs`,
      stack: "/stacks/shop",
      volume: "/volumes/shop_data",
      node: "/nodes/w2",
      network: `/networks/${this.rows.networkByName("shop_back")?.id}`,
      secret: `/secrets/${[...this.rows.secrets()][0]?.id}`,
      events: "/activity/events",
    };
  }
}

export const shopFile = `name: shop
services:
  proxy:
    image: nginx:1.27
    ports: ["443:443"]
    networks: [front]
    configs: [site]
    deploy:
      mode: global
  web:
    image: shop/web:1.4
    networks: [front, back]
    secrets: [password]
    environment:
      WORKERS: 4
    deploy:
      replicas: 3
  db:
    image: postgres:17
    networks: [back]
    secrets: [password]
    volumes: ["data:/var/lib/postgresql/data"]
    deploy:
      placement:
        constraints: [node.hostname == w2]
  backup:
    image: shop/backup:2
    networks: [back]
    deploy:
      mode: replicated-job
      labels:
        skein.schedule: "*/15 * * * *"
networks:
  front:
  back:
    internal: true
volumes:
  data:
secrets:
  password:
    environment: PASSWORD
configs:
  site:
    content: listen 443
`;
