import { hash } from "node:crypto";
import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { runInSlices } from "../../base/io/slices.ts";
import type { Pausable } from "../../base/pausable.ts";
import { formatAllowList, getAllowListFile } from "../allow-list.ts";
import { certificateListFile, formatCertificateEntry, renderBackends, routeMapFile } from "../haproxy-config.ts";
import type { Layout } from "../layout.ts";
import type { ProxyCertificate } from "../proxy-state.ts";
import { formatRouteMap, type RouteMap, stringifyRouteMap } from "../route-map.ts";
import type { HaproxyProcessOptions } from "./haproxy-process.ts";
import { luaSources } from "./lua-sources.ts";

/** The Lua scripts by file name. The name contains a digest, so that an upgrade that changes a script reloads the proxy. */
export const scripts: ReadonlyMap<string, string> = new Map(
  Object.entries(luaSources).map(([name, source]) => [`${name}-${hash("sha256", source).slice(0, 12)}.lua`, source]),
);

/** A complete HAProxy configuration, without the private keys. */
export interface Snapshot {
  readonly frontend: string;
  readonly layout: Layout;
  readonly routeMap: RouteMap;
  /** The hosts that need HTTP/2. */
  readonly grpcHosts: readonly string[];
  /** The SHA-256 digest of each certificate's PEM data, by host. */
  readonly certificates: Readonly<Record<string, string>>;
}

/** The configuration that a running HAProxy worker is using. */
export interface AppliedSnapshot extends Snapshot {
  readonly workerPid: number;
}

type SavedSnapshot = Omit<AppliedSnapshot, "routeMap"> & { readonly routeMap: Readonly<Record<string, string>> };

/**
 * Manages HAProxy's configuration files. The files are updated even when a change is applied through the runtime API,
 * so that a reload never restores old routes. The directory contains private keys, so it should be on a memory-backed
 * file system.
 */
export class ProxyFiles {
  readonly configDirectory: string;
  readonly configFile: string;
  readonly runDirectory: string;
  readonly #directory: string;
  readonly #user: HaproxyProcessOptions["user"];
  /** The content of each file as last written. */
  readonly #contents = new Map<string, string>();
  #usedPaths: ReadonlySet<string> = new Set();

  constructor(directory: string, user: HaproxyProcessOptions["user"]) {
    if (!/^(\/[\w.-]+)+$/.test(directory)) throw new Error(`invalid proxy directory ${JSON.stringify(directory)}`);
    this.#directory = directory;
    this.#user = user;
    this.configDirectory = `${directory}/config`;
    this.configFile = `${this.configDirectory}/haproxy.cfg`;
    this.runDirectory = `${directory}/run`;
  }

  getCertificateFile(host: string): string {
    // Use a hash, because a host name can exceed the maximum length of a file name.
    return `${this.configDirectory}/${hash("sha256", host).slice(0, 32)}.pem`;
  }

  write(snapshot: Snapshot, certificates: readonly ProxyCertificate[]): Promise<void> {
    return runInSlices(this.#write(snapshot, certificates));
  }

  *#write(
    { frontend, layout, routeMap, grpcHosts }: Snapshot,
    certificates: readonly ProxyCertificate[],
  ): Pausable<void> {
    if (!existsSync(this.runDirectory)) this.#createDirectories();
    const directory = this.configDirectory;
    const files = new Map(certificates.map(({ host, pem }) => [this.getCertificateFile(host), pem]));
    files.set(
      `${directory}/${certificateListFile}`,
      certificates.map(({ host }) => formatCertificateEntry(this.getCertificateFile(host), host, grpcHosts)).join(""),
    );
    for (const backend of layout) {
      files.set(`${directory}/${getAllowListFile(backend)}`, formatAllowList(backend));
      const { errorPage } = backend.rules;
      if (errorPage !== undefined) files.set(`${directory}/${errorPage.file}`, errorPage.html);
    }
    for (const [file, source] of scripts) files.set(`${directory}/${file}`, source);
    files.set(`${directory}/${routeMapFile}`, yield* formatRouteMap(routeMap));
    files.set(this.configFile, frontend + renderBackends(layout, directory));
    for (const [path, content] of files) {
      yield;
      if (this.#contents.get(path) !== content) this.#replace(path, content);
    }
    this.#usedPaths = new Set(files.keys());
  }

  /** Removes all files that are not part of the most recently written configuration. */
  removeUnused(): void {
    for (const path of readdirSync(this.configDirectory).map((name) => `${this.configDirectory}/${name}`)) {
      if (this.#usedPaths.has(path)) continue;
      rmSync(path, { force: true });
      this.#contents.delete(path);
    }
  }

  /**
   * Loads the saved snapshot of the applied configuration. Returns undefined if no snapshot was saved, or if an update
   * was interrupted.
   */
  loadApplied(): AppliedSnapshot | undefined {
    try {
      const saved = JSON.parse(readFileSync(this.#appliedFile, "utf8")) as SavedSnapshot; // Written below.
      return { ...saved, routeMap: new Map(Object.entries(saved.routeMap)) };
    } catch {
      return undefined;
    }
  }

  async saveApplied({ routeMap, ...rest }: AppliedSnapshot): Promise<void> {
    const text = `{"routeMap":${await runInSlices(stringifyRouteMap(routeMap))},${JSON.stringify(rest).slice(1)}`;
    writeFileSync(this.#appliedFile, text, { mode: 0o600 });
  }

  removeApplied(): void {
    rmSync(this.#appliedFile, { force: true });
  }

  get #appliedFile(): string {
    return `${this.#directory}/applied.json`;
  }

  remove(): void {
    rmSync(this.#directory, { recursive: true, force: true });
    this.#contents.clear();
  }

  /**
   * Creates the directories. HAProxy's user can read the configuration directory, but can write only to the run
   * directory.
   */
  #createDirectories(): void {
    this.#contents.clear();
    for (const path of [this.#directory, this.configDirectory, this.runDirectory]) {
      mkdirSync(path, { recursive: true });
      chmodSync(path, 0o750);
      if (this.#user !== undefined) chownSync(path, path === this.runDirectory ? this.#user.uid : 0, this.#user.gid);
    }
  }

  #replace(path: string, content: string): void {
    const temporaryPath = `${path}.new`;
    writeFileSync(temporaryPath, content);
    chmodSync(temporaryPath, 0o644); // Set the mode explicitly, so that it does not depend on the umask. The file can be world-readable because the directory's permissions restrict access.
    renameSync(temporaryPath, path);
    this.#contents.set(path, content);
  }
}
