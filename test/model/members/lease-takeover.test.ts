import { expect, test } from "vitest";

/*
 * Explores every interleaving of the shop's `take-over-lease` with a primary that keeps committing, and keeps changing
 * its synchronous standby as `_process_multisync_replication` of Patroni 4.0 does. The model has no clock and no fence,
 * and the primary never demotes itself, so the result does not depend on when or why a standby takes over.
 */

const replicas = ["a", "b"] as const;
type Replica = (typeof replicas)[number];

interface State {
  /** The leader key in etcd. */
  readonly leader: Replica | "primary";
  /** The standby in etcd's sync key. */
  readonly sync: Replica | "none";
  /** The primary's `synchronous_standby_names`. "any" is the `*` of strict mode. */
  readonly required: Replica | "any";
  /** The sync key as Patroni on the primary has last read or written it. */
  readonly knownSync: Replica | "none";
  /** The processes that hold the current revision of the sync key. */
  readonly isCurrent: Readonly<Record<Replica | "primary", boolean>>;
  /** The replicas that have read their own name in the sync key, and may send the transaction at any later time. */
  readonly hasRead: Readonly<Record<Replica, boolean>>;
  readonly lacksCommit: Readonly<Record<Replica, boolean>>;
  readonly promoted: Replica | "none";
}

/** The parts of the transaction that concern the sync key. */
interface Transaction {
  readonly comparesSync: boolean;
  readonly rewritesSync: boolean;
}

const outdated = { primary: false, a: false, b: false };
const initial: State = {
  leader: "primary",
  sync: "a",
  required: "a",
  knownSync: "a",
  isCurrent: { ...outdated, primary: true },
  hasRead: { a: false, b: false },
  lacksCommit: { a: false, b: false },
  promoted: "none",
};

function* stepPatroni(state: State): Generator<State> {
  const { leader, sync, required, knownSync, isCurrent, lacksCommit } = state;
  if (leader === "primary") yield { ...state, knownSync: sync, isCurrent: { ...isCurrent, primary: true } };
  // Patroni changes the setting only while the key names no standby.
  if (knownSync === "none") for (const next of [...replicas, "any"] as const) yield { ...state, required: next };
  // A write compares only the revision of the sync key, and not the leader key.
  if (!isCurrent.primary) return;
  const written = { ...state, isCurrent: { ...outdated, primary: true } };
  yield { ...written, sync: "none", knownSync: "none" };
  if (required !== "any" && !lacksCommit[required]) yield { ...written, sync: required, knownSync: required };
}

function* stepReplica(state: State, name: Replica, { comparesSync, rewritesSync }: Transaction): Generator<State> {
  const { leader, sync, required, isCurrent, hasRead, lacksCommit, promoted } = state;
  if (promoted === name) return;
  yield { ...state, lacksCommit: { ...lacksCommit, [name]: false } };
  // The primary acknowledges a commit that only this replica has received.
  if (required === name || required === "any") yield { ...state, lacksCommit: { a: name !== "a", b: name !== "b" } };
  if (leader === name) yield { ...state, promoted: name };
  if (leader !== "primary") return;
  yield { ...state, hasRead: { ...hasRead, [name]: sync === name }, isCurrent: { ...isCurrent, [name]: true } };
  if (hasRead[name] && (isCurrent[name] || !comparesSync))
    yield { ...state, leader: name, isCurrent: rewritesSync ? outdated : isCurrent };
}

/** Returns the reachable outcomes of a promotion. */
function explore(transaction: Transaction): readonly string[] {
  const states = new Map([[JSON.stringify(initial), initial]]);
  const outcomes = new Set<string>();
  for (const state of states.values()) {
    const { promoted, lacksCommit } = state;
    if (promoted !== "none") outcomes.add(`${promoted} ${lacksCommit[promoted] ? "lacks a commit" : "is complete"}`);
    for (const steps of [stepPatroni(state), ...replicas.map((name) => stepReplica(state, name, transaction))])
      for (const next of steps) states.set(JSON.stringify(next), next);
  }
  return [...outcomes].sort();
}

test("promotes only a standby that has every acknowledged commit", () => {
  expect(explore({ comparesSync: true, rewritesSync: true })).toEqual(["a is complete", "b is complete"]);
});

test.each<[string, Transaction]>([
  ["compare", { comparesSync: false, rewritesSync: true }],
  ["rewrite", { comparesSync: true, rewritesSync: false }],
])("loses a commit if the transaction does not %s the sync key", (_, transaction) => {
  expect(explore(transaction)).toContain("a lacks a commit");
});
