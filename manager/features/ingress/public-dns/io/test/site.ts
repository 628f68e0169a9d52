import { assertPresent } from "../../../../../../base/assert.ts";
import type { IngressUpdateRequest } from "../../../../../../model/http/ingress.ts";
import type { Node, NodeDescription, NodeSpec } from "../../../../../../model/node/node.ts";
import { parseIngressUpdate } from "../../../../../../model/parse/ingress-update.ts";
import { asId } from "../../../../../../model/shared/id.ts";
import { joinCommand } from "../../../../../plan/scenario/leader.ts";
import { ScenarioRunner } from "../../../../../plan/scenario/runner.ts";

export const addresses = { m1: "127.0.1.1", w1: "127.0.1.2", w2: "127.0.1.3" } as const;

/** The real cluster state of three ingress nodes with a route for shop.corp.test. */
export class TestSite {
  readonly script = new ScenarioRunner();
  readonly world = this.script.world;

  constructor() {
    for (const [name, address] of Object.entries(addresses)) {
      if (name !== "m1") this.world.mustRun(joinCommand(name, "worker"));
      this.report(name, "ready", {});
      this.setAddress(name, address);
    }
    this.script.run("create web skein.http.host=shop.corp.test skein.http.port=80 skein.http.tls=off");
    this.world.mustRun({ kind: "createSecret", spec: { Name: "key", Labels: {}, Data: btoa("token") } });
    this.configure({
      DnsProvider: "rfc2136",
      DnsSecret: "key",
      DnsServer: "127.0.0.1:1",
      DnsTsigKey: "acme",
      DnsResolver: "127.0.0.1:1",
    });
  }

  getNode(name: string): Node {
    return assertPresent(this.world.state.node(asId(name)), name);
  }

  configure(request: IngressUpdateRequest): unknown {
    return this.world.mustRun({ kind: "updateIngress", update: parseIngressUpdate(request) }).results[0];
  }

  report(name: string, state: Node["status"]["state"], fields: Partial<NodeDescription> = {}): void {
    const description = { ...assertPresent(this.getNode(name).description, name), proxy: {}, ...fields };
    this.world.observe({ kind: "nodeStatus", nodeId: asId(name), state, message: "", description });
  }

  updateNode(name: string, change: Partial<NodeSpec>): void {
    const { id, meta, spec } = this.getNode(name);
    this.world.mustRun({ kind: "updateNode", id, version: meta.version, spec: { ...spec, ...change } });
  }

  setAddress(name: string, label: string): void {
    this.updateNode(name, { Labels: { "skein.public-address": label } });
  }
}
