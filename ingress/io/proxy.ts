import { hash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { takeTurns } from "../../base/collections.ts";
import { getErrorMessage } from "../../base/error.ts";
import { runInSlices } from "../../base/io/slices.ts";
import type {
  AccessLogEntry,
  Rejection,
  RouteCounters,
  RouteStatistics,
  TaskTraffic,
} from "../../model/http/node-status.ts";
import { diffAllowLists } from "../allow-list.ts";
import { getBackendRules } from "../backend-rules.ts";
import {
  type ConfigOptions,
  certificateListFile,
  formatCertificateEntry,
  renderFrontend,
  routeMapFile,
} from "../haproxy-config.ts";
import { leaseRenewalCommands, listWitnessActivationCommands } from "../health.ts";
import { createLayout, type Layout, updateLayout } from "../layout.ts";
import type { ProxyCertificate, ProxyRoute, ProxyState } from "../proxy-state.ts";
import { createRouteMap, diffRouteMaps } from "../route-map.ts";
import {
  parseBackendStatistics,
  parseBusySlots,
  parseStreamIds,
  parseTaskTraffic,
  type SlotUsage,
  upgradeTable,
} from "../statistics.ts";
import { toUnavailableRoute, validateState } from "../validate.ts";
import { AccessLog } from "./access-log.ts";
import { destroyConnections } from "./destroy-connections.ts";
import { type DownNode, findFrozenTasks } from "./frozen-node.ts";
import { HaproxyProcess, type HaproxyProcessOptions } from "./haproxy-process.ts";
import { HaproxyUpdates } from "./haproxy-updates.ts";
import { PasswordCheckers } from "./password-checkers.ts";
import { type AppliedSnapshot, ProxyFiles, type Snapshot, scripts } from "./proxy-files.ts";
import { runCommand, runCommands, sendCommand } from "./runtime-api.ts";

export interface ProxyOptions
  extends Omit<ConfigOptions, "configDirectory" | "runtimeSocket" | "scriptFiles">,
    Pick<HaproxyProcessOptions, "binary" | "user" | "hangTimeoutMs" | "log"> {
  /**
   * The directory for the proxy's files. It should be on a memory-backed file system, and HAProxy's user must have
   * access to it.
   */
  readonly directory: string;
}

type RouteOrCertificate = ProxyRoute | ProxyCertificate;

/**
 * The number of certificates that an update loads before it changes the routes. Each certificate takes several runtime
 * commands, so all further certificates are loaded afterwards, and only while no newer state is waiting.
 */
export const certificateBatchSize = 16;

/** The HAProxy instance of one node. Calls of `apply` and `remove` must not overlap. */
export class IngressProxy {
  readonly #options: ProxyOptions;
  readonly #files: ProxyFiles;
  readonly #process: HaproxyProcess;
  readonly #updates: HaproxyUpdates;
  readonly #accessLog: AccessLog;
  readonly #passwordCheckers: PasswordCheckers;
  #appliedSnapshot: AppliedSnapshot | undefined;
  /**
   * Maps the fingerprint of each rejected route or certificate to HAProxy's error message. A rejected route or
   * certificate is retried when it changes.
   */
  #rejectionReasons = new Map<string, string>();
  /**
   * Each route's counter totals at the time of the last reload. They are saved here because a reload starts a new
   * HAProxy worker, whose counters begin at zero.
   */
  #countersBeforeReload: ReadonlyMap<string, RouteCounters> = new Map();
  /**
   * The most recently read counters. A reload copies them to `#countersBeforeReload`, so they are preserved even if the
   * worker has died.
   */
  #latestCounters: ReadonlyMap<string, RouteCounters> = new Map();

  constructor(options: ProxyOptions) {
    this.#options = options;
    this.#files = new ProxyFiles(options.directory, options.user);
    const { configDirectory, configFile, runDirectory } = this.#files;
    this.#passwordCheckers = new PasswordCheckers({ ...options, configDirectory, runDirectory });
    this.#process = new HaproxyProcess({ ...options, configFile, runDirectory });
    this.#updates = new HaproxyUpdates(this.#process, options.log);
    this.#accessLog = new AccessLog(this.#process.runtimeSocket);
    this.#appliedSnapshot = this.#files.loadApplied();
  }

  /**
   * Configures HAProxy to serve the desired state, and starts it if necessary. Stops HAProxy if there are no routes.
   * Returns the routes and certificates that were rejected. Throws if HAProxy cannot run at all, for example because
   * its port is in use.
   *
   * `isSuperseded` returns true if the caller will apply a newer state next. That call then loads the remaining
   * certificates, so that one service's many certificates do not delay the changes of other services.
   */
  async apply(desired: ProxyState, isSuperseded: () => boolean = () => false): Promise<readonly Rejection[]> {
    if (desired.routes.length === 0) {
      await this.remove();
      return [];
    }
    const { state, rejections } = validateState(desired);
    if (!(await this.#tryRuntimeUpdate(this.#withoutRejectedItems(state), isSuperseded))) await this.#reload(state);
    const listRejections = (kind: Rejection["kind"], id: string, item: RouteOrCertificate): readonly Rejection[] => {
      const reason = this.#findRejectionReason(item);
      return reason === undefined ? [] : [{ kind, id, reason: `HAProxy rejected the ${kind}: ${reason}` }];
    };
    return [
      ...rejections,
      ...this.#passwordCheckers.update(state.routes, await this.#updates.getCodeId(this.#appliedSnapshot?.workerPid)),
      ...state.routes.flatMap((route) => listRejections("route", route.id, route)),
      ...state.certificates.flatMap((certificate) => listRejections("certificate", certificate.host, certificate)),
    ];
  }

  /**
   * Returns true if HAProxy is still running with the applied state. If the result is false, call `apply` to repair the
   * proxy.
   */
  async isHealthy(): Promise<boolean> {
    this.#passwordCheckers.probe();
    return this.#passwordCheckers.isHealthy() && (await this.#isWorkerCurrent());
  }

  /** Keeps the node in rotation. Call this every few seconds while the node's routing state is current. */
  async renewLease(): Promise<void> {
    await runCommands(this.#process.runtimeSocket, leaseRenewalCommands);
  }

  /** Returns the IDs of the routes whose users are still being loaded, so that their new passwords do not work yet. */
  listLoadingRoutes(): readonly string[] {
    return this.#passwordCheckers.listLoadingRoutes();
  }

  /** Returns the version of the running HAProxy if it is older than the oldest supported version. */
  getOutdatedVersion(): string | undefined {
    const { version } = this.#process;
    return version === "2.4" || version === "2.5" ? version : undefined;
  }

  async #isWorkerCurrent(): Promise<boolean> {
    const pid = this.#appliedSnapshot?.workerPid;
    return pid !== undefined && (await this.#process.findWorker()) === pid && !(await this.#updates.needsReload(pid));
  }

  /**
   * Returns the addresses of the tasks that are handling a request. Throws during a reload, because the HAProxy master
   * does not respond then.
   */
  async listBusyAddresses(): Promise<ReadonlySet<string>> {
    return new Set((await this.#listBusySlots()).map(({ address }) => address));
  }

  /**
   * Fails the requests that are open to these tasks, as if the tasks had closed the connections. Call this for tasks on
   * a failed node, because the kernel retransmits unacknowledged data for about 15 minutes. Throws during a reload.
   */
  async abortRequests(addresses: ReadonlySet<string>): Promise<void> {
    const destroyed = new Set<string>();
    for (const { workerPid, slot, address, port } of await this.#listBusySlots()) {
      if (!addresses.has(address)) continue;
      const endpoint = `${address}:${port}`;
      if (await destroyConnections(endpoint)) destroyed.add(endpoint);
      if (destroyed.has(endpoint)) continue;
      // This is only a fallback, because HAProxy 3 does not repeat the requests that these commands abort.
      const send = (command: string): Promise<string> => this.#process.sendToWorker(workerPid, command);
      if ((await send(`shutdown sessions server ${slot}`)).trim() === "") continue;
      // An old worker rejects that command, because its backends are stopped.
      for (const id of parseStreamIds(await send("show sess"), slot)) await send(`shutdown session ${id}`);
    }
  }

  /** Returns the addresses of the tasks that have open requests and are frozen. Takes seconds. Throws during a reload. */
  async listFrozenAddresses(nodes: readonly DownNode[]): Promise<ReadonlySet<string>> {
    const slots = await this.#listBusySlots();
    const tasks = [...new Map(slots.map((slot) => [`${slot.address}:${slot.port}`, slot])).values()];
    const frozen = nodes.map(({ address, meshPrefix }) =>
      findFrozenTasks(
        { address, port: this.#options.httpPort },
        tasks.filter((task) => task.address.startsWith(meshPrefix)),
      ),
    );
    return new Set((await Promise.all(frozen)).flat().map(({ address }) => address));
  }

  async #listBusySlots(): Promise<readonly (SlotUsage & { readonly workerPid: number })[]> {
    if ((await this.#process.findMaster()) === undefined) return [];
    const workerPids = await this.#process.listWorkers();
    if (workerPids.length === 0) throw new Error("HAProxy is reloading");
    const slots = workerPids.map(async (workerPid) =>
      parseBusySlots(await this.#process.sendToWorker(workerPid, "show servers conn")).map((slot) => ({
        ...slot,
        workerPid,
      })),
    );
    return (await Promise.all(slots)).flat();
  }

  /** Returns the counters of each task in the routes whose IDs start with `routeIdPrefix`. */
  async getTaskTraffic(routeIdPrefix: string): Promise<readonly TaskTraffic[]> {
    const applied = this.#appliedSnapshot;
    if (applied === undefined) return [];
    const commands = applied.layout
      .filter(({ routeId, isRetired }) => isRetired !== true && routeId?.startsWith(routeIdPrefix) === true)
      .map(({ name }) => `show stat ${name} 4 -1`);
    const script = ["show info", `show table ${upgradeTable.name}`, ...commands].join(";");
    const output = await sendCommand(this.#process.runtimeSocket, script);
    const [info = "", ...tables] = output.split(/^(?=# pxname)/m);
    if (!info.includes(`\nPid: ${applied.workerPid}\n`)) throw new Error("HAProxy is reloading");
    return tables.flatMap((csv) => parseTaskTraffic(csv, info, applied.workerPid));
  }

  /** Returns the statistics of each route, by route ID. */
  async getStatistics(): Promise<ReadonlyMap<string, RouteStatistics>> {
    const [applied, countersBeforeReload] = [this.#appliedSnapshot, this.#countersBeforeReload];
    if (applied === undefined) return new Map();
    const [info = "", csv = ""] = (await sendCommand(this.#process.runtimeSocket, "show info;show stat -1 2 -1")).split(
      /^(?=# pxname)/m,
    );
    // Check that the response came from the expected worker, because a reload can assign the same backend names to
    // different routes.
    if (!info.includes(`\nPid: ${applied.workerPid}\n`) || this.#appliedSnapshot?.workerPid !== applied.workerPid)
      throw new Error("HAProxy is reloading");
    const backends = parseBackendStatistics(csv);
    const result = new Map<string, RouteStatistics>();
    for (const { name, routeId, isRetired } of applied.layout) {
      const current = backends.get(name);
      if (routeId === undefined || isRetired === true || current === undefined) continue;
      const previousCounters = countersBeforeReload.get(routeId);
      result.set(routeId, {
        requests: current.requests + (previousCounters?.requests ?? 0),
        responses4xx: current.responses4xx + (previousCounters?.responses4xx ?? 0),
        responses5xx: current.responses5xx + (previousCounters?.responses5xx ?? 0),
        latencyMs: current.latencyMs,
      });
    }
    this.#latestCounters = result;
    return result;
  }

  /** Returns the most recent requests, oldest first. Throws during a reload. */
  async getAccessLog(): Promise<readonly AccessLogEntry[]> {
    const applied = this.#appliedSnapshot;
    return applied === undefined ? [] : await this.#accessLog.read(applied);
  }

  /** Stops HAProxy, which closes all its connections, and deletes its files. */
  async remove(): Promise<void> {
    await this.#process.stop();
    this.#passwordCheckers.update([], "");
    this.#files.remove();
    this.#appliedSnapshot = undefined;
    this.#countersBeforeReload = new Map();
    this.#latestCounters = new Map();
    this.#accessLog.clear();
  }

  /** Tries to apply the state through the runtime API. Returns false if the change requires a reload. */
  async #tryRuntimeUpdate(state: ProxyState, isSuperseded: () => boolean): Promise<boolean> {
    const applied = this.#appliedSnapshot;
    if (applied === undefined || !(await this.#isWorkerCurrent())) return false;
    const socket = this.#process.runtimeSocket;
    try {
      const busySlots = parseBusySlots(await sendCommand(socket, "show servers conn"));
      const change = updateLayout(applied.layout, state.routes, new Set(busySlots.map(({ slot }) => slot)));
      if (change === undefined) return false;
      const snapshot = await this.#createSnapshot(state, change.layout);
      if (snapshot.frontend !== applied.frontend) return false;
      // Only a reload changes the protocols of a certificate that is already loaded.
      if (this.getOutdatedVersion() !== undefined && !isDeepStrictEqual(snapshot.grpcHosts, applied.grpcHosts))
        return false;
      const mapCommands = await runInSlices(
        diffRouteMaps(`${this.#files.configDirectory}/${routeMapFile}`, applied.routeMap, snapshot.routeMap),
      );
      if (mapCommands === undefined) return false;
      this.#files.removeApplied();
      await this.#files.write(snapshot, state.certificates);
      this.#files.removeUnused();
      const loaded = new Map(Object.entries(applied.certificates));
      const steps = this.#listCertificateSteps(state.certificates, snapshot, loaded);
      for (const put of steps.puts.slice(0, certificateBatchSize)) await put();
      const { setOptions, rest } = mapCommands;
      const allowCommands = diffAllowLists(this.#files.configDirectory, applied.layout, change.layout);
      await runCommands(socket, [...setOptions, ...allowCommands, ...change.enable, ...rest, ...change.disable]);
      for (const remove of steps.deletions.slice(0, certificateBatchSize)) await remove();
      for (const step of [steps.puts, steps.deletions].flatMap((list) => list.slice(certificateBatchSize))) {
        if (isSuperseded()) break;
        await step();
      }
      await this.#setApplied({ ...snapshot, certificates: Object.fromEntries(loaded), workerPid: applied.workerPid });
      return true;
    } catch (error) {
      this.#options.log(`failed to update HAProxy at runtime, reloading it instead: ${getErrorMessage(error)}`);
      return false;
    }
  }

  /** Lists the steps that turn the `loaded` digests into the `desired` digests. Each step updates `loaded`. */
  #listCertificateSteps(
    certificates: readonly ProxyCertificate[],
    { certificates: desired, grpcHosts }: Snapshot,
    loaded: Map<string, string>,
  ): Readonly<Record<"puts" | "deletions", readonly (() => Promise<void>)[]>> {
    const changed = certificates.filter(({ host }) => loaded.get(host) !== desired[host]);
    const unusedHosts = [...loaded.keys()].filter((host) => !Object.hasOwn(desired, host));
    return {
      puts: takeTurns(changed, ({ owner = "" }) => owner).map((certificate) => async () => {
        await this.#putCertificate(certificate, !loaded.has(certificate.host), grpcHosts);
        loaded.set(certificate.host, hash("sha256", certificate.pem));
      }),
      deletions: unusedHosts.map((host) => async () => {
        await this.#deleteCertificate(host);
        loaded.delete(host);
      }),
    };
  }

  async #putCertificate({ host, pem }: ProxyCertificate, isNew: boolean, grpcHosts: readonly string[]): Promise<void> {
    const socket = this.#process.runtimeSocket;
    const file = this.#files.getCertificateFile(host);
    if (isNew) await runCommand(socket, `new ssl cert ${file}`, /New empty certificate store/);
    await runCommand(socket, `set ssl cert ${file} <<\n${pem}`, /Transaction (created|updated)/);
    await runCommand(socket, `commit ssl cert ${file}`, /Success!/);
    const entry = formatCertificateEntry(file, host, grpcHosts);
    if (isNew) await runCommand(socket, `add ssl crt-list ${this.#certificateList} <<\n${entry}`, /Success!/);
  }

  async #deleteCertificate(host: string): Promise<void> {
    const file = this.#files.getCertificateFile(host);
    await runCommand(this.#process.runtimeSocket, `del ssl crt-list ${this.#certificateList} ${file}`, /deleted/);
    await runCommand(this.#process.runtimeSocket, `del ssl cert ${file}`, /deleted/);
  }

  get #certificateList(): string {
    return `${this.#files.configDirectory}/${certificateListFile}`;
  }

  async #reload(state: ProxyState): Promise<void> {
    const current = new Set(
      this.#rejectionReasons.size === 0 ? [] : [...state.routes, ...state.certificates].map(getFingerprint),
    );
    this.#rejectionReasons = new Map([...this.#rejectionReasons].filter(([fingerprint]) => current.has(fingerprint)));
    this.#files.removeApplied();
    // Save the counters before the reload. Ignore errors, because the HAProxy worker may have died.
    await this.getStatistics().catch(() => undefined);
    const previous = this.#appliedSnapshot;
    const wasCurrent = await this.#isWorkerCurrent();
    // The running worker may have received only part of an update. Set an invalid PID, so that health checks fail until
    // the reload succeeds.
    if (previous !== undefined) this.#appliedSnapshot = { ...previous, workerPid: -1 };
    this.#countersBeforeReload = this.#latestCounters;
    // A previous skeind may have been killed while HAProxy was reloading. Wait for that reload to finish, so that it
    // does not read a mix of old and new files.
    await this.#process.waitUntilSettled();
    let acceptedState = this.#withoutRejectedItems(state);
    // Check only what the running worker has not loaded, because a complete check takes as long as the reload itself.
    // After a failed reload, there is no current worker, so the next attempt checks all routes.
    const loadedRules = new Map(wasCurrent ? previous?.layout.map(({ routeId, rules }) => [routeId, rules]) : []);
    const routes = acceptedState.routes.filter(
      (route) => !isDeepStrictEqual(loadedRules.get(route.id), getBackendRules(route)),
    );
    const certificates = acceptedState.certificates.filter(
      ({ host, pem }) => previous?.certificates[host] !== hash("sha256", pem),
    );
    if ((await this.#checkConfig({ ...acceptedState, certificates }, routes)) !== undefined) {
      await this.#process.checkVersion();
      const failure = await this.#checkConfig({ ...state, routes: [], certificates: [] });
      if (failure !== undefined) throw new Error(`failed to run HAProxy: ${failure}`);
      await this.#findRejectedItems(state, [...acceptedState.routes, ...acceptedState.certificates]);
      acceptedState = this.#withoutRejectedItems(state);
    }
    const snapshot = await this.#createSnapshot(acceptedState, createLayout(acceptedState.routes));
    await this.#files.write(snapshot, acceptedState.certificates);
    this.#files.removeUnused();
    if (previous !== undefined) await this.#accessLog.save(previous);
    const workerPid = await this.#process.startOrReload();
    await runCommands(this.#process.runtimeSocket, listWitnessActivationCommands(snapshot.frontend));
    await this.#setApplied({ ...snapshot, workerPid });
  }

  /** Finds the routes and certificates that HAProxy rejects, by repeatedly splitting the list in half. */
  async #findRejectedItems(state: ProxyState, items: readonly RouteOrCertificate[]): Promise<void> {
    const routes = items.filter((item) => "id" in item);
    const failure = await this.#checkConfig({ ...state, routes, certificates: items.filter((item) => "pem" in item) });
    const [first] = items;
    if (failure === undefined || first === undefined) return;
    if (items.length === 1) return void this.#rejectionReasons.set(getFingerprint(first), failure);
    await this.#findRejectedItems(state, items.slice(0, items.length >> 1));
    await this.#findRejectedItems(state, items.slice(items.length >> 1));
  }

  async #checkConfig(state: ProxyState, routes: readonly ProxyRoute[] = state.routes): Promise<string | undefined> {
    await this.#files.write(await this.#createSnapshot(state, createLayout(routes)), state.certificates);
    return await this.#process.checkConfig();
  }

  #withoutRejectedItems(state: ProxyState): ProxyState {
    const isAccepted = (item: RouteOrCertificate): boolean => this.#findRejectionReason(item) === undefined;
    const routes = state.routes.flatMap((route) =>
      isAccepted(route) ? [route] : toUnavailableRoute(route).filter(isAccepted),
    );
    return { ...state, routes, certificates: state.certificates.filter(isAccepted) };
  }

  #findRejectionReason(item: RouteOrCertificate): string | undefined {
    return this.#rejectionReasons.size === 0 ? undefined : this.#rejectionReasons.get(getFingerprint(item));
  }

  async #createSnapshot(state: ProxyState, layout: Layout): Promise<Snapshot> {
    const paths = {
      configDirectory: this.#files.configDirectory,
      runtimeSocket: this.#process.runtimeSocket,
      scriptFiles: [...scripts.keys()],
    };
    return {
      frontend: renderFrontend(state, { ...this.#options, ...paths }),
      layout,
      grpcHosts: state.routes.flatMap(({ isHttp2, hosts }) => (isHttp2 === true ? hosts : [])).sort(),
      routeMap: await runInSlices(createRouteMap(state, layout)),
      certificates: Object.fromEntries(state.certificates.map(({ host, pem }) => [host, hash("sha256", pem)])),
    };
  }

  async #setApplied(applied: AppliedSnapshot): Promise<void> {
    this.#appliedSnapshot = applied;
    await this.#files.saveApplied(applied);
  }
}

/**
 * Returns the fingerprint of a route or certificate. A route's fingerprint does not cover its tasks, so that a rejected
 * route is not checked again whenever its tasks change.
 */
function getFingerprint(item: RouteOrCertificate): string {
  return hash("sha256", JSON.stringify({ ...item, endpoints: undefined, replicas: undefined }));
}
