import type { NodeId, ServiceId } from "../../base/id.ts";
import type { DownNodeItem } from "../../model/http/proxy-items.ts";
import type { Node } from "../../model/node/node.ts";
import type { Service } from "../../model/service/service.ts";
import type { IndexedView } from "../store/reads.ts";
import { findReferencedSecretOrConfig, getRoutes } from "../store/routes.ts";
import type { FaultGuard } from "./fault-guard.ts";
import { buildRouteItems } from "./route-items.ts";
import { SharedPart } from "./shared-part.ts";

/**
 * The assignments that all ingress nodes share: the HTTP routes, the files that those routes use, and the ingress
 * settings.
 */
export class ProxyPart {
  readonly part = new SharedPart();
  readonly #guard: FaultGuard;
  /** Maps each service with HTTP routes to the IDs of the files that its routes use. */
  readonly #fileIdsByService = new Map<ServiceId, readonly string[]>();
  /** The number of services that use each file. */
  readonly #fileUseCounts = new Map<string, number>();
  readonly #downNodes = new Map<NodeId, DownNodeItem>();

  constructor(guard: FaultGuard) {
    this.#guard = guard;
  }

  get isEmpty(): boolean {
    return this.#fileIdsByService.size === 0;
  }

  hasRoutes(id: ServiceId): boolean {
    return this.#fileIdsByService.has(id);
  }

  /** Records whether a node is down. The next `refresh` publishes the change. */
  setNode(id: NodeId, node: Node | undefined): void {
    if (node?.status.state !== "down" || node.dataPathAddress === "") this.#downNodes.delete(id);
    else this.#downNodes.set(id, { nodeIndex: node.slice, dataPathAddress: node.dataPathAddress });
  }

  /** Rebuilds the ingress settings and the items of these services. */
  refresh(view: IndexedView, ids: Iterable<ServiceId>): void {
    for (const id of ids) {
      const service = view.service(id);
      if (service === undefined || getRoutes(service).length === 0) this.#drop(id);
      else this.#guard.make(service, () => this.#put(view, service));
    }
    if (this.isEmpty) {
      this.part.drop("proxySettings");
      return;
    }
    const { settings, acmeAccount } = view.ingress() ?? {};
    const downNodes = [...this.#downNodes.values()].sort((left, right) => left.nodeIndex - right.nodeIndex);
    this.part.put({
      kind: "proxySettings",
      trustedProxies: settings?.trustedProxies ?? [],
      ...(settings?.proxyProtocol === "on" && { expectsProxyProtocol: true }),
      ...(acmeAccount !== undefined && { acmeThumbprint: acmeAccount.thumbprint }),
      ...(downNodes.length > 0 && { downNodes }),
    });
  }

  #put(view: IndexedView, service: Service): void {
    const { item, files } = buildRouteItems(
      view,
      service,
      (reference) => findReferencedSecretOrConfig(view, reference)?.spec,
    );
    this.part.put(item);
    for (const file of files.values()) {
      this.part.put(file);
      this.#fileUseCounts.set(file.id, (this.#fileUseCounts.get(file.id) ?? 0) + 1);
    }
    this.#releaseFiles(service.id);
    this.#fileIdsByService.set(service.id, [...files.keys()]);
  }

  #drop(id: ServiceId): void {
    this.#releaseFiles(id);
    if (this.#fileIdsByService.delete(id)) this.part.drop(`routes/${id}`);
  }

  #releaseFiles(id: ServiceId): void {
    for (const fileId of this.#fileIdsByService.get(id) ?? []) {
      const count = (this.#fileUseCounts.get(fileId) ?? 0) - 1;
      if (count > 0) this.#fileUseCounts.set(fileId, count);
      else {
        this.#fileUseCounts.delete(fileId);
        this.part.drop(`proxyFile/${fileId}`);
      }
    }
  }
}
