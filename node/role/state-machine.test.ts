import { describe, expect, test } from "vitest";
import type { Role } from "../../model/node/node.ts";
import {
  applyRoleEvent,
  type CurrentRole,
  chooseTransition,
  createInitialRoleState,
  getNextRoleAction,
  type RoleEvent,
  type RoleState,
} from "./state-machine.ts";

const worker: CurrentRole = { role: "worker", isManagerRunning: false };
const manager: CurrentRole = { role: "manager", isManagerRunning: true };

const assigned = (role: Role): RoleEvent => ({ kind: "assigned", role });
const issued = (role: Role): RoleEvent => ({ kind: "certificateIssued", role });
const requested: RoleEvent = { kind: "certificateRequested" };
const joined: RoleEvent = { kind: "joinedRaft" };
const removed: RoleEvent = { kind: "removedFromRaft" };
const stopped: RoleEvent = { kind: "managerStopped" };

function replay(role: Role, ...events: readonly RoleEvent[]): RoleState {
  return events.reduce(applyRoleEvent, createInitialRoleState(role));
}

describe("at startup", () => {
  test("takes no action when a worker node starts", () => {
    expect(getNextRoleAction(replay("worker"), worker)).toBe("none");
  });

  test("keeps requesting Raft membership for a manager until the leader confirms the membership", () => {
    expect(getNextRoleAction(replay("manager"), manager)).toBe("joinRaft");
    expect(getNextRoleAction(replay("manager", joined), manager)).toBe("none");
  });
});

describe("promotion", () => {
  test("promotes a worker by requesting a certificate, starting the manager and joining Raft", () => {
    expect(getNextRoleAction(replay("worker", assigned("manager")), worker)).toBe("requestCertificate");
    const state = replay("worker", assigned("manager"), requested, issued("manager"));
    expect(chooseTransition(state, worker, "manager")).toBe("promote");
    expect(getNextRoleAction(applyRoleEvent(state, stopped), manager)).toBe("joinRaft");
  });

  test("abandons the promotion when the leader issues a worker certificate", () => {
    const state = replay("worker", assigned("manager"), requested, issued("worker"));
    expect(chooseTransition(state, worker, "worker")).toBe("none");
    expect(getNextRoleAction(state, worker)).toBe("none");
  });

  test("requests another certificate when the node is promoted again during a request", () => {
    const state = replay("worker", assigned("manager"), requested, assigned("manager"), issued("worker"));
    expect(getNextRoleAction(state, worker)).toBe("requestCertificate");
  });

  test("retries the promotion when the manager fails to start", () => {
    const halfway: CurrentRole = { role: "manager", isManagerRunning: false };
    const state = replay("worker", assigned("manager"), requested, issued("manager"), stopped);
    expect(getNextRoleAction(state, halfway)).toBe("requestCertificate");
    expect(chooseTransition(state, halfway, "manager")).toBe("promote");
  });
});

describe("demotion", () => {
  test("demotes a manager by requesting a certificate and then stopping the manager component", () => {
    expect(getNextRoleAction(replay("manager", joined, assigned("worker")), manager)).toBe("requestCertificate");
    const state = replay("manager", joined, assigned("worker"), requested, issued("worker"));
    expect(chooseTransition(state, manager, "worker")).toBe("demote");
    expect(getNextRoleAction(applyRoleEvent(state, stopped), worker)).toBe("none");
  });

  test("keeps the manager running when the leader issues a manager certificate", () => {
    const state = replay("manager", joined, assigned("worker"), requested, issued("manager"));
    expect(chooseTransition(state, manager, "manager")).toBe("none");
    expect(getNextRoleAction(state, manager)).toBe("none");
  });
});

describe("after a removal from Raft", () => {
  test("requests a certificate after removal from Raft, even though the desired role is unchanged", () => {
    expect(getNextRoleAction(replay("manager", joined, removed), manager)).toBe("requestCertificate");
  });

  test("rejoins Raft when the node still has the manager role", () => {
    const state = replay("manager", joined, removed, requested, issued("manager"));
    expect(chooseTransition(state, manager, "manager")).toBe("promote");
    expect(getNextRoleAction(applyRoleEvent(state, stopped), manager)).toBe("joinRaft");
  });

  test("demotes the node when the leader issues a worker certificate", () => {
    const state = replay("manager", joined, removed, requested, issued("worker"));
    expect(chooseTransition(state, manager, "worker")).toBe("demote");
    expect(getNextRoleAction(applyRoleEvent(state, stopped), worker)).toBe("none");
  });
});
