import { assertPresent } from "../../../base/assert.ts";
import type { NodeDescription } from "../../../model/node/node.ts";
import { asId } from "../../../model/shared/id.ts";
import { nodeStatus } from "./leader.ts";
import { ScenarioRunner } from "./runner.ts";

/** Returns the scenario options for a route. `more` holds further keys, such as "path=/api". */
export function route(host: string, ...more: readonly string[]): string {
  return [`host=${host}`, "port=3000", ...more].map((option) => `skein.http.${option}`).join(" ");
}

/** A scenario whose nodes m1, w1 and w2 support HTTP routes. */
export class RouteScenario extends ScenarioRunner {
  constructor() {
    super();
    this.run("nodes w1 w2");
    for (const name of ["m1", "w1", "w2"]) this.describe(name, { proxy: {} });
  }

  /** Runs the lines, and returns their output. */
  runAll(...lines: readonly string[]): string {
    return lines.map((line) => this.run(line)).join("\n");
  }

  describe(name: string, part: Partial<NodeDescription>): void {
    const id = asId<"node">(name);
    const before = assertPresent(this.world.state.node(id)?.description, "the node's description");
    const status = { ...nodeStatus(id, "ready"), description: { ...before, ...part } };
    this.world.observe(status);
  }

  createFile(kind: "createSecret" | "createConfig", name: string, content: string): void {
    this.world.mustRun({ kind, spec: { Name: name, Labels: {}, Data: btoa(content) } });
  }
}

export const passwordFile = `ann:$2y$05$${"a".repeat(53)}\n`;
