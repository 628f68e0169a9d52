/** A step of a stack's deploy or rollback. */
export type DeployStep =
  /**
   * - `write`: create or update the service.
   * - `reserve`: the same for an entry of `DeployOrder.reservations`.
   * - `stop`: free the service's ports, volumes and resources for a successor, but keep its routes.
   */
  | { readonly kind: "write" | "reserve" | "stop" | "remove"; readonly name: string }
  /** Wait until `running` have converged, without a monitor period, and the release commands of `released` have succeeded. */
  | { readonly kind: "wait"; readonly running: readonly string[]; readonly released: readonly string[] }
  /** Wait until all written services have converged, and have passed their monitor period. */
  | { readonly kind: "verify" }
  /** Remove the services that `listUnusedReservations` returns. */
  | { readonly kind: "unreserve" };
