import { nextBackoffDelay } from "../../../../base/backoff.ts";
import { getErrorMessage } from "../../../../base/error.ts";
import { repeat } from "../../../../base/io/coalesced-wait.ts";
import type { Problem } from "../../../../model/api/live.ts";
import { type Alert, listAlertReceivers } from "../../../../model/cluster/alert.ts";
import { getHostname } from "../../../../model/node/description.ts";
import type { Member } from "../../../../raft/io/types.ts";
import { describeFullManagers } from "../../../io/membership/full-disks.ts";
import { describeLogConflict } from "../../../io/membership/log-conflict.ts";
import type { ManagerMonitor, MonitorPort, PingResponse } from "../../../io/monitor.ts";
import { type AlertMessage, buildWebhookRequest } from "../alert-message.ts";
import { describeHungDisks, describeQuorumLoss, quorumLoss } from "../quorum-loss.ts";
import { StalledCommitDetector } from "../stalled-commits.ts";
import type { AlertsPort } from "./alerts.ts";
import type { QuorumAlertFile, SentQuorumAlert } from "./quorum-alert-file.ts";

export interface QuorumAlertsPort extends Omit<MonitorPort, "options"> {
  readonly post: AlertsPort["post"];
  readonly file: Pick<QuorumAlertFile, "load" | "save">;
}

const periodMs = 5_000;
/**
 * How long the cluster must have no leader before an alert is sent. A normal election takes only a few seconds, even
 * during a rolling restart of the managers.
 */
const alertDelayMs = 30_000;
/** The delay for a manager that has had no leader since it started. After a power failure, hosts boot at different speeds. */
const bootAlertDelayMs = 120_000;
/**
 * The delay between one manager's attempt to send the alert and the next manager's attempt. The delay is longer than
 * the check interval plus the webhook timeout, so that each manager can see whether the previous manager delivered the
 * alert.
 */
const staggerMs = 25_000;
const retryDelays = { first: 10_000, max: 300_000 } as const;

/**
 * Notifies webhooks of a loss of quorum. Runs on every manager, because a cluster without quorum has no leader.
 *
 * The managers that can reach each other try to send the alert one after another, in the order of their Raft IDs. Each
 * manager skips the webhooks that another manager has already notified. No manager depends on another, so the alert is
 * sent even if the first manager cannot reach the webhook.
 */
export class QuorumAlerts implements ManagerMonitor {
  readonly #port: QuorumAlertsPort;
  readonly #startedAt: number;
  readonly #stalledCommits = new StalledCommitDetector();
  #sent: SentQuorumAlert | undefined;
  #hadLeader = false;
  #backoff: { readonly until: number; readonly ms: number } | undefined;

  constructor(port: QuorumAlertsPort) {
    this.#port = port;
    this.#startedAt = port.clock.monotonic();
  }

  /**
   * The IDs of the webhooks that have received an alert from this manager but have not yet been notified that it is
   * resolved.
   */
  get notifiedIds(): readonly string[] {
    return this.#sent?.alertIds ?? [];
  }

  getPingFields(): PingResponse {
    return { quorumAlertIds: [...this.notifiedIds] };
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
    const { leaderlessSince, view, status, clock } = this.#port;
    const since = leaderlessSince();
    const stalledSince = this.#stalledCommits.check(status(), clock.monotonic());
    const hasLeader = since === undefined && stalledSince === undefined && view().cluster() !== undefined;
    const isUnchanged = hasLeader === this.#hadLeader;
    this.#hadLeader = hasLeader;
    if (!isUnchanged) this.#backoff = undefined;
    if (clock.monotonic() < (this.#backoff?.until ?? Number.NEGATIVE_INFINITY)) return;
    // Require a leader in two consecutive checks, so that a short-lived leader does not resolve the alert.
    if (hasLeader && isUnchanged) await this.#resolve(signal);
    else if (stalledSince !== undefined) await this.#alertHungDisks(clock.monotonic() - stalledSince, signal);
    else if (since !== undefined) await this.#alert(since, signal);
  }

  async #alertHungDisks(stalledMs: number, signal: AbortSignal): Promise<void> {
    if (stalledMs < alertDelayMs) return;
    const { view, status, clock } = this.#port;
    const { members, matchIndexes, appliedIndex } = status();
    const hung = members.filter(({ id, reachable }) => reachable && (matchIndexes?.[id] ?? 0) <= appliedIndex);
    const since = this.#sent?.since ?? Math.round(clock.now() - stalledMs);
    const problem = describeHungDisks(
      since,
      hung.map((member) => this.#getName(member)),
    );
    await this.#begin(
      listAlertReceivers(view()).filter(({ id }) => !this.notifiedIds.includes(id)),
      problem,
      signal,
    );
  }

  #getName({ id, address }: Member): string {
    const node = [...this.#port.view().nodes()].find(({ manager }) => manager?.raftId === id);
    return (node && getHostname(node)) || address;
  }

  async #alert(lostAt: number, signal: AbortSignal): Promise<void> {
    const { view, status, ping, clock, leaderlessSince } = this.#port;
    const [start, delayMs] = Number.isFinite(lostAt) ? [lostAt, alertDelayMs] : [this.#startedAt, bootAlertDelayMs];
    const leaderlessMs = clock.monotonic() - start;
    // After a restart, the webhooks come from the entries that this manager had recorded as committed.
    const unnotifiedWebhooks = listAlertReceivers(view()).filter(({ id }) => !this.notifiedIds.includes(id));
    if (leaderlessMs < delayMs || unnotifiedWebhooks.length === 0) return;
    const { id: selfId, members } = status();
    const since = this.#sent?.since ?? Math.round(clock.now() - leaderlessMs);
    const managers = await Promise.all(
      members.map(async (member) => {
        const reply: PingResponse | undefined =
          member.id === selfId ? {} : await ping(member.address, signal).catch(() => undefined);
        return { ...member, reply, name: this.#getName(member) };
      }),
    );
    if (signal.aborted || leaderlessSince() === undefined) return;
    // If another manager has a leader, the cluster still has quorum, and that leader will report this manager as
    // unreachable.
    if (managers.some(({ reply }) => (reply?.leaderAddress ?? "") !== "")) return;
    const rank = managers.filter(({ id, reply }) => id < selfId && reply !== undefined).length;
    if (leaderlessMs < delayMs + rank * staggerMs) return;
    const problem = describeQuorumLoss({
      since,
      self: managers.find(({ id }) => id === selfId)?.name ?? "",
      voters: managers
        .filter(({ learner }) => !learner)
        .map(({ name, reply }) => ({ name, isReachable: reply !== undefined })),
      fullDisks: describeFullManagers({ members }, view()),
      isNonVoter: members.some(({ id, learner }) => id === selfId && learner),
      conflict: describeLogConflict(status(), view()),
    });
    const sentByOthers = new Set(managers.flatMap(({ reply }) => reply?.quorumAlertIds ?? []));
    const due = unnotifiedWebhooks.filter(({ id }) => !sentByOthers.has(id));
    await this.#begin(due, problem, signal);
  }

  async #begin(due: readonly Alert[], problem: Problem, signal: AbortSignal): Promise<void> {
    const { since } = problem;
    const deliveredIds = await this.#send(due, { kind: "begins", problem }, signal);
    if (deliveredIds.length > 0) await this.#record({ since, alertIds: [...this.notifiedIds, ...deliveredIds] });
  }

  async #resolve(signal: AbortSignal): Promise<void> {
    if (this.#sent === undefined) return;
    const { since, alertIds } = this.#sent;
    const due = [...this.#port.view().alerts()].filter(({ id }) => alertIds.includes(id));
    const message = {
      kind: "ends",
      problem: { ...quorumLoss, level: "error", since },
      now: this.#port.clock.now(),
    } as const;
    const deliveredIds = await this.#send(due, message, signal);
    const remainingIds = due.map(({ id }) => id).filter((id) => !deliveredIds.includes(id));
    await this.#record(remainingIds.length === 0 ? undefined : { since, alertIds: remainingIds });
  }

  /** Returns the IDs of the webhooks that accepted the message. */
  async #send(alerts: readonly Alert[], message: AlertMessage, signal: AbortSignal): Promise<readonly string[]> {
    const { post, log, clock } = this.#port;
    const deliveredIds: string[] = [];
    await Promise.all(
      alerts.map(async (alert) => {
        try {
          await post(buildWebhookRequest(alert, message), signal);
          deliveredIds.push(alert.id);
        } catch (error) {
          if (!signal.aborted)
            log("warn", "failed to send a quorum alert", { webhook: alert.id, error: getErrorMessage(error) });
        }
      }),
    );
    const ms = nextBackoffDelay(retryDelays, this.#backoff?.ms);
    this.#backoff = deliveredIds.length < alerts.length ? { until: clock.monotonic() + ms, ms } : undefined;
    return deliveredIds;
  }

  async #record(sent: SentQuorumAlert | undefined): Promise<void> {
    this.#sent = sent;
    // The save can fail, because a full disk may be what caused the loss of quorum. In that case, the record is kept
    // only in memory.
    await this.#port.file.save(sent).catch((error: unknown) => {
      this.#port.log("warn", "failed to save the state of the quorum alert", { error: getErrorMessage(error) });
    });
  }
}
