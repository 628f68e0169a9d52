import { isIngressNode, isSelectedForIngress } from "../../../../model/http/ingress-node.ts";
import { affectsOtherRoutes, getInheritedAccess, InheritedAccess } from "../../../../model/http/inherited-access.ts";
import type { DownNodeItem, WitnessItem } from "../../../../model/http/proxy-items.ts";
import { awaitsEncryption } from "../../../../model/network/encryption.ts";
import type { Node } from "../../../../model/node/node.ts";
import type { Service } from "../../../../model/service/service.ts";
import { asId, type NodeId, type ServiceId } from "../../../../model/shared/id.ts";
import type { FaultGuard } from "../../../assign/fault-guard.ts";
import type { ProxyAssignments, RowChange } from "../../../assign/feature-assignments.ts";
import { SharedPart } from "../../../assign/shared-part.ts";
import { referenceKey } from "../../../store/index.ts";
import type { IndexedView } from "../../../store/reads.ts";
import { findReferencedSecretOrConfig, getRoutes } from "../../../store/routes.ts";
import { buildRouteItems } from "./route-items.ts";
import { getWitnessFingerprint, listWitnesses } from "./witnesses.ts";

/**
 * The assignments that all ingress nodes share: the HTTP routes, the files that those routes use, and the ingress
 * settings.
 */
export class ProxyPart implements ProxyAssignments {
  readonly #part = new SharedPart();
  readonly #guard: FaultGuard;
  /** Maps each service with HTTP routes to the IDs of the files that its routes use. */
  readonly #fileIdsByService = new Map<ServiceId, readonly string[]>();
  /** The number of services that use each file. */
  readonly #fileUseCounts = new Map<string, number>();
  readonly #downNodes = new Map<NodeId, DownNodeItem>();
  #access: InheritedAccess;
  /** Undefined if the list has to be computed again. */
  #witnesses: readonly WitnessItem[] | undefined;

  constructor(view: IndexedView, guard: FaultGuard) {
    this.#guard = guard;
    for (const node of view.nodes()) guard.make(node, () => this.#setNode(node.id, node));
    const routed = view.find("service", "trait", "routed");
    this.#access = getInheritedAccess(routed);
    this.#refresh(
      view,
      routed.map(({ id }) => id),
    );
  }

  getPart(view: IndexedView, nodeId: NodeId): SharedPart | undefined {
    const node = this.#isEmpty ? undefined : view.node(nodeId);
    const mayServe = ({ id }: Node): boolean => !awaitsEncryption(view.cluster(), id);
    if (node === undefined || !mayServe(node)) return undefined;
    return isIngressNode(node, view.find("node", "ingress", "selected").some(mayServe)) ? this.#part : undefined;
  }

  update(view: IndexedView, changes: readonly RowChange[], changedServices: Iterable<ServiceId>): boolean {
    const { version } = this.#part;
    const serviceIds = new Set([...changedServices].filter((id) => this.#fileIdsByService.has(id)));
    let hasNewSelection = false;
    const accessChanges: Service[] = [];
    for (const change of changes) {
      if (change.table === "task") continue; // `changedServices` covers changes of the backends.
      if (change.table === "cluster") this.#witnesses = undefined; // A node serves only once it encrypts.
      this.#guard.make(change.row ?? change.before ?? change, () => {
        if (change.table === "node") {
          this.#setNode(asId(change.id), change.row);
          if (isIngressCandidate(change.row) !== isIngressCandidate(change.before)) hasNewSelection = true;
          if (getWitnessFingerprint(change.row) !== getWitnessFingerprint(change.before)) this.#witnesses = undefined;
        } else if (change.table === "service") {
          if (getRoutes(change.row).length + getRoutes(change.before).length > 0) serviceIds.add(asId(change.id));
          accessChanges.push(...listAccessChanges(change.before, change.row));
        } else for (const { id } of findFileUsers(view, change)) serviceIds.add(id);
      });
    }
    if (accessChanges.length > 0) {
      const routed = view.find("service", "trait", "routed");
      this.#access = getInheritedAccess(routed);
      const changedAccess = new InheritedAccess(accessChanges.map(({ spec }) => spec));
      for (const { id, spec } of routed) if (!serviceIds.has(id) && changedAccess.reaches(spec)) serviceIds.add(id);
    }
    this.#refresh(view, serviceIds);
    return this.#part.version !== version || (hasNewSelection && !this.#isEmpty);
  }

  get #isEmpty(): boolean {
    return this.#fileIdsByService.size === 0;
  }

  /** Records whether a node is down. The next `refresh` publishes the change. */
  #setNode(id: NodeId, node: Node | undefined): void {
    if (node?.status.state !== "down" || node.dataPathAddress === "") this.#downNodes.delete(id);
    else this.#downNodes.set(id, { nodeIndex: node.slice, dataPathAddress: node.dataPathAddress });
  }

  /** Rebuilds the ingress settings and the items of these services. */
  #refresh(view: IndexedView, ids: Iterable<ServiceId>): void {
    for (const id of ids) {
      const service = view.service(id);
      if (service === undefined || getRoutes(service).length === 0) this.#drop(id);
      else this.#guard.make(service, () => this.#put(view, service));
    }
    if (this.#isEmpty) {
      this.#part.drop("proxySettings");
      return;
    }
    const { settings, acmeAccount } = view.ingress() ?? {};
    const downNodes = [...this.#downNodes.values()].sort((left, right) => left.nodeIndex - right.nodeIndex);
    this.#witnesses ??= listWitnesses(view, this.#guard);
    this.#part.put({
      kind: "proxySettings",
      trustedProxies: settings?.trustedProxies ?? [],
      ...(settings?.proxyProtocol === "on" && { expectsProxyProtocol: true }),
      ...(acmeAccount !== undefined && { acmeThumbprint: acmeAccount.thumbprint }),
      ...(downNodes.length > 0 && { downNodes }),
      ...(this.#witnesses.length > 1 && { witnesses: this.#witnesses }),
    });
  }

  #put(view: IndexedView, service: Service): void {
    const { item, files } = buildRouteItems(
      view,
      service,
      this.#access,
      (reference) => findReferencedSecretOrConfig(view, reference)?.spec,
    );
    this.#part.put(item);
    for (const file of files.values()) {
      this.#part.put(file);
      this.#fileUseCounts.set(file.id, (this.#fileUseCounts.get(file.id) ?? 0) + 1);
    }
    this.#releaseFiles(service.id);
    this.#fileIdsByService.set(service.id, [...files.keys()]);
  }

  #drop(id: ServiceId): void {
    this.#releaseFiles(id);
    if (this.#fileIdsByService.delete(id)) this.#part.drop(`routes/${id}`);
  }

  #releaseFiles(id: ServiceId): void {
    for (const fileId of this.#fileIdsByService.get(id) ?? []) {
      const count = (this.#fileUseCounts.get(fileId) ?? 0) - 1;
      if (count > 0) this.#fileUseCounts.set(fileId, count);
      else {
        this.#fileUseCounts.delete(fileId);
        this.#part.drop(`proxyFile/${fileId}`);
      }
    }
  }
}

/** Returns the versions of a changed service from which other routes can inherit. */
function listAccessChanges(before: Service | undefined, after: Service | undefined): readonly Service[] {
  if (before?.spec.Labels === after?.spec.Labels && before?.removedAt === after?.removedAt) return [];
  return [before ?? [], after ?? []].flat().filter(({ spec }) => affectsOtherRoutes(spec));
}

function findFileUsers(view: IndexedView, pair: RowChange): readonly Service[] {
  switch (pair.table) {
    case "certificate": {
      const isSameChain = pair.row?.issued?.chain === pair.before?.issued?.chain;
      return isSameChain ? [] : view.find("service", "host", (pair.row ?? pair.before)?.host ?? "");
    }
    case "ingress": {
      // Changing the DNS provider affects all routes, because the provider determines whether wildcard certificates
      // are used instead of per-host certificates.
      const isSameProvider = pair.row?.settings.dnsProvider === pair.before?.settings.dnsProvider;
      return isSameProvider ? [] : view.find("service", "trait", "routed");
    }
    case "secret":
    case "config":
      // The content of a secret or config cannot change while it is in use. However, a route may refer to a missing
      // secret or config. If that object is created again, the route must be rebuilt.
      return view.find("service", "routeReference", referenceKey(pair.table, pair.row?.spec.Name ?? ""));
    default:
      return [];
  }
}

function isIngressCandidate(node: Node | undefined): boolean {
  return node !== undefined && isSelectedForIngress(node);
}
