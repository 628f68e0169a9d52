import { nextBackoffDelay } from "../../../base/backoff.ts";
import type { Clock } from "../../../base/clock.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { repeat } from "../../../base/io/wait.ts";
import type { Alert } from "../../../model/cluster/alert.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getHostname } from "../../../model/node/description.ts";
import type { skein } from "../../../proto/gen/skein.js";
import type { Log, RaftStatus } from "../../../raft/io/types.ts";
import { type AlertMessage, buildWebhookRequest } from "../../api/overview/alert-message.ts";
import { describeQuorumLoss, quorumLoss } from "../../api/overview/quorum-loss.ts";
import { describeFullManagers } from "../membership/full-disks.ts";
import type { AlertsPort } from "./alerts.ts";
import type { QuorumAlertFile, SentQuorumAlert } from "./quorum-alert-file.ts";

type PingResponse = skein.v1.PingResponse.$Properties;

export interface QuorumAlertsPort {
  readonly view: () => View;
  readonly status: () => Pick<RaftStatus, "id" | "members">;
  /** When this manager lost its leader, on the monotonic clock. -Infinity if it has had no leader since it started. */
  readonly leaderlessSince: () => number | undefined;
  /** Rejects if the manager at this address does not respond. */
  readonly ping: (address: string, signal: AbortSignal) => Promise<PingResponse>;
  readonly post: AlertsPort["post"];
  readonly file: Pick<QuorumAlertFile, "load" | "save">;
  readonly clock: Clock;
  readonly log: Log;
}

const periodMs = 5_000;
/** An election takes a few seconds, even during a rolling restart of the managers. */
const settleMs = 30_000;
/** Longer than a check and a webhook timeout together, so that the next manager finds the result of the delivery. */
const staggerMs = 25_000;
const retryDelays = { first: 10_000, max: 300_000 } as const;

/**
 * Notifies webhooks of a loss of quorum. It runs on every manager, because there is no leader at that time.
 *
 * The managers that can reach each other take turns in the order of their Raft IDs, and each skips the webhooks that
 * another manager reports as notified. No manager depends on another, so the alert is also sent if the first manager
 * runs an older version or cannot reach the webhook.
 */
export class QuorumAlerts {
  readonly #port: QuorumAlertsPort;
  #sent: SentQuorumAlert | undefined;
  #hadLeader = false;
  #backoff: { readonly until: number; readonly ms: number } | undefined;

  constructor(port: QuorumAlertsPort) {
    this.#port = port;
  }

  /** The webhooks to which this manager has sent an alert that is not resolved yet. */
  get notifiedIds(): readonly string[] {
    return this.#sent?.alertIds ?? [];
  }

  /** Runs until the signal aborts. */
  async run(signal: AbortSignal): Promise<void> {
    await this.load();
    await repeat(() => this.check(signal), periodMs, signal);
  }

  async load(): Promise<void> {
    this.#sent = await this.#port.file.load();
  }

  async check(signal: AbortSignal): Promise<void> {
    const { leaderlessSince, view, clock } = this.#port;
    const since = leaderlessSince();
    const hasLeader = since === undefined && view().cluster() !== undefined;
    const isUnchanged = hasLeader === this.#hadLeader;
    this.#hadLeader = hasLeader;
    if (!isUnchanged) this.#backoff = undefined;
    if (clock.monotonic() < (this.#backoff?.until ?? Number.NEGATIVE_INFINITY)) return;
    // Two checks in a row must find a leader, so that a brief leadership does not resolve the alert.
    if (hasLeader && isUnchanged) await this.#resolve(signal);
    // A manager that has had no leader yet is booting, and has not applied the log that contains the current webhooks.
    else if (since !== undefined && Number.isFinite(since)) await this.#alert(clock.monotonic() - since, signal);
  }

  async #alert(leaderlessMs: number, signal: AbortSignal): Promise<void> {
    const { view, status, ping, clock, leaderlessSince } = this.#port;
    const unsent = [...view().alerts()].filter(({ id }) => !this.notifiedIds.includes(id));
    if (leaderlessMs < settleMs || unsent.length === 0) return;
    const { id: selfId, members } = status();
    const since = this.#sent?.since ?? Math.round(clock.now() - leaderlessMs);
    const managers = await Promise.all(
      members.map(async (member) => {
        const reply: PingResponse | undefined =
          member.id === selfId ? {} : await ping(member.address, signal).catch(() => undefined);
        const node = [...view().nodes()].find(({ manager }) => manager?.raftId === member.id);
        return { ...member, reply, name: (node && getHostname(node)) || member.address };
      }),
    );
    if (signal.aborted || leaderlessSince() === undefined) return;
    // If another manager has a leader, the cluster has a quorum, and its leader reports this manager's problem.
    if (managers.some(({ reply }) => (reply?.leaderAddress ?? "") !== "")) return;
    const rank = managers.filter(({ id, reply }) => id < selfId && reply !== undefined).length;
    if (leaderlessMs < settleMs + rank * staggerMs) return;
    const problem = describeQuorumLoss({
      since,
      self: managers.find(({ id }) => id === selfId)?.name ?? "",
      voters: managers
        .filter(({ learner }) => !learner)
        .map(({ name, reply }) => ({ name, isReachable: reply !== undefined })),
      fullDisks: describeFullManagers({ members }, view()),
    });
    const sentByOthers = new Set(managers.flatMap(({ reply }) => reply?.quorumAlertIds ?? []));
    const due = unsent.filter(({ id }) => !sentByOthers.has(id));
    const delivered = await this.#send(due, { kind: "begins", problem }, signal);
    if (delivered.length > 0) await this.#record({ since, alertIds: [...this.notifiedIds, ...delivered] });
  }

  async #resolve(signal: AbortSignal): Promise<void> {
    if (this.#sent === undefined) return;
    const { since, alertIds } = this.#sent;
    const due = [...this.#port.view().alerts()].filter(({ id }) => alertIds.includes(id));
    const message = { kind: "ends", problem: { ...quorumLoss, since }, now: this.#port.clock.now() } as const;
    const delivered = await this.#send(due, message, signal);
    const remaining = due.map(({ id }) => id).filter((id) => !delivered.includes(id));
    await this.#record(remaining.length === 0 ? undefined : { since, alertIds: remaining });
  }

  /** Returns the IDs of the webhooks that accepted the message. */
  async #send(alerts: readonly Alert[], message: AlertMessage, signal: AbortSignal): Promise<readonly string[]> {
    const { post, log, clock } = this.#port;
    const delivered: string[] = [];
    await Promise.all(
      alerts.map(async (alert) => {
        try {
          await post(buildWebhookRequest(alert, message), signal);
          delivered.push(alert.id);
        } catch (error) {
          if (!signal.aborted)
            log("warn", "failed to send a quorum alert", { webhook: alert.id, error: getErrorMessage(error) });
        }
      }),
    );
    const ms = nextBackoffDelay(retryDelays, this.#backoff?.ms);
    this.#backoff = delivered.length < alerts.length ? { until: clock.monotonic() + ms, ms } : undefined;
    return delivered;
  }

  async #record(sent: SentQuorumAlert | undefined): Promise<void> {
    this.#sent = sent;
    // A full disk may be the cause of the loss of quorum. The record is then kept only in memory.
    await this.#port.file.save(sent).catch((error: unknown) => {
      this.#port.log("warn", "failed to save the state of the quorum alert", { error: getErrorMessage(error) });
    });
  }
}
