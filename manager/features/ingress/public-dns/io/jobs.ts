import { isDeepStrictEqual } from "node:util";
import { proxyPorts } from "../../../../../model/http/claims.ts";
import type { Ingress } from "../../../../../model/http/ingress.ts";
import { type Job, type LeaderPort, type Planner, runWithTimeout } from "../../../../io/controller/controller.ts";
import { getRoutes } from "../../../../store/routes.ts";
import { createDnsProvider } from "../../acme/io/credentials.ts";
import type { DnsProvider } from "../../acme/io/dns-provider.ts";
import { defaultTuning } from "../../acme/io/port.ts";
import { AddressHealth, type ProbeOutcome } from "../address-health.ts";
import { listActiveNames, listTargets } from "../targets.ts";
import { NameSync } from "./name-sync.ts";
import { type ProbedPorts, probeProxy } from "./probe.ts";

export interface PublicDnsPort extends Pick<LeaderPort, "self" | "view" | "clock" | "submit"> {
  /** Tests replace these functions. */
  readonly probe?: typeof probeProxy;
  readonly createProvider?: (ingress: Ingress) => DnsProvider;
}

const probePeriodMs = 5_000;
const probeTimeoutMs = 2_000;

/**
 * Lists one job that probes the addresses and commits their health, and one job for each name. The jobs for the names
 * act only on committed health, so a leader that is cut off cannot withdraw the other nodes.
 */
export class PublicDnsJobs {
  readonly #port: PublicDnsPort;

  constructor(port: PublicDnsPort) {
    this.#port = port;
  }

  readonly plan: Planner = ({ view, running }) => {
    const names = listActiveNames(view);
    if (names.length === 0) return { jobs: [] };
    const prober = [...running.values()].find((job) => job instanceof Prober) ?? new Prober(this.#port);
    // Until the first round, the stored health is that of a previous leader or of a backup.
    if (!prober.hasCommitted) return { jobs: [prober] };
    const {
      createProvider = (ingress: Ingress): DnsProvider =>
        createDnsProvider({ ...this.#port, ingress, tuning: defaultTuning }),
    } = this.#port;
    return {
      jobs: [
        prober,
        ...names.map((name) => running.get(name) ?? new NameSync({ ...this.#port, createProvider }, name)),
      ],
    };
  };
}

class Prober implements Job {
  readonly key = "probe";
  readonly failure = "failed to save the health of the public addresses; retrying";
  repeatMs = probePeriodMs;
  hasCommitted = false;
  readonly #port: PublicDnsPort;
  readonly #health: AddressHealth;

  constructor(port: PublicDnsPort) {
    this.#port = port;
    this.#health = new AddressHealth(port.self);
  }

  async run(signal: AbortSignal): Promise<void> {
    const { view, clock, submit } = this.#port;
    const startedAt = clock.monotonic();
    // Without a route, no proxy runs.
    const addresses = view().has("service", "trait", "routed") ? [...listTargets(view()).keys()] : [];
    const routes = view().find("service", "trait", "routed").flatMap(getRoutes);
    const ports = routes.some(({ tls }) => tls.kind !== "off") ? proxyPorts : { http: proxyPorts.http };
    const outcomes = await Promise.all(
      addresses.map(async (address) => [address, await this.#probe(address, ports, signal)] as const),
    );
    signal.throwIfAborted();
    const unreachablePeers = view().node(this.#port.self)?.description?.unreachablePeers ?? [];
    const statuses = this.#health.update(listTargets(view()), new Map(outcomes), startedAt, unreachablePeers);
    if (!isDeepStrictEqual(statuses, view().ingress()?.publicAddresses))
      await submit({ kind: "savePublicAddresses", statuses }, signal);
    this.hasCommitted = true;
    // Probes that time out must not lengthen the period.
    this.repeatMs = probePeriodMs - Math.min(clock.monotonic() - startedAt, probeTimeoutMs);
  }

  #probe(address: string, ports: ProbedPorts, signal: AbortSignal): Promise<ProbeOutcome> {
    const { clock, probe = probeProxy } = this.#port;
    return runWithTimeout(clock, probeTimeoutMs, signal, (deadline) => probe(address, deadline, ports)).catch(
      () => "failed",
    );
  }
}
