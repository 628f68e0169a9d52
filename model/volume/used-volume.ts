/** A volume on a node that a service names. `volume prune` spares it. */
export interface UsedVolume {
  readonly name: string;
  readonly services: readonly string[];
  /** Whether the service's tasks would wait for this copy if the node left the swarm. */
  readonly isNeeded: boolean;
}
