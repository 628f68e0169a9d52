import type { Role } from "../../model/node/node.ts";

/** A node's progress towards the role that the leader has assigned to it. */
export interface RoleState {
  readonly desired: Role;
  /** Set if the leader assigned a role after this node sent its last certificate request. */
  readonly assignedSinceRequest: Role | undefined;
  /** Whether Raft has removed this manager. A removed manager can rejoin only with a new Raft ID. */
  readonly isRemoved: boolean;
  /** Whether the leader has confirmed the Raft membership of the running manager. */
  readonly hasJoined: boolean;
}

/** The role that a node currently has. */
export interface CurrentRole {
  /** The role in the node's stored certificate. */
  readonly role: Role;
  readonly isManagerRunning: boolean;
}

export type RoleEvent =
  | { readonly kind: "assigned"; readonly role: Role }
  | { readonly kind: "certificateRequested" }
  | { readonly kind: "certificateIssued"; readonly role: Role }
  | { readonly kind: "joinedRaft" }
  | { readonly kind: "removedFromRaft" }
  | { readonly kind: "managerStopped" };

/**
 * A restarted manager is initially treated as not having joined Raft, because its log may be outdated. Only the leader
 * can confirm that the manager is still a member.
 */
export function createInitialRoleState(role: Role): RoleState {
  return { desired: role, assignedSinceRequest: undefined, isRemoved: false, hasJoined: false };
}

export function applyRoleEvent(state: RoleState, event: RoleEvent): RoleState {
  switch (event.kind) {
    case "assigned":
      return { ...state, desired: event.role, assignedSinceRequest: event.role };
    case "certificateRequested":
      return { ...state, assignedSinceRequest: undefined };
    case "certificateIssued":
      // If the leader assigned a role while the certificate request was in flight, prefer that role, because it may be
      // newer than the role in the certificate. If the assigned role turns out to be outdated, the next certificate
      // corrects it.
      return { ...state, desired: state.assignedSinceRequest ?? event.role };
    case "joinedRaft":
      return { ...state, hasJoined: true };
    case "removedFromRaft":
      return { ...state, isRemoved: true };
    case "managerStopped":
      return { ...state, isRemoved: false, hasJoined: false };
  }
}

/** Every role change starts with a certificate request, because the role in the issued certificate is authoritative. */
export function getNextRoleAction(state: RoleState, current: CurrentRole): "none" | "joinRaft" | "requestCertificate" {
  if (!componentsMatchRole(state, current) || state.desired !== current.role) return "requestCertificate";
  return current.role === "manager" && !state.hasJoined ? "joinRaft" : "none";
}

/** Chooses the role transition for a newly issued certificate. Returns "none" if the role change has been reverted. */
export function chooseTransition(state: RoleState, current: CurrentRole, issued: Role): "none" | "promote" | "demote" {
  if (issued === current.role && componentsMatchRole(state, current)) return "none";
  return issued === "manager" ? "promote" : "demote";
}

/**
 * Returns whether the running components match the node's role. This is false after a removal from Raft, and after a
 * role change that failed halfway.
 */
function componentsMatchRole({ isRemoved }: RoleState, { role, isManagerRunning }: CurrentRole): boolean {
  return !isRemoved && isManagerRunning === (role === "manager");
}
