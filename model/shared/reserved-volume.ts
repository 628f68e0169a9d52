/** Explains why a reserved copy cannot be selected. Both the manager and the CLI check that. */
export function describeReservedCopy(name: string, hostname: string): string {
  return `volume ${name} on ${hostname} is reserved for a move or failover, and may be incomplete: make sure that ${hostname} is up and that no standalone container there mounts the volume, and retry when "skein volume ls" no longer lists the volume as reserved`;
}
