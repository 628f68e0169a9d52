/*
 * A deploy changes one service at a time, so a public route can exist before the protected route that covers a part of
 * it. A reservation closes that gap: it is a temporary service without tasks, whose routes are in maintenance mode.
 */

const suffix = "-skein-reserved";
const maxNameLength = 63;

export function getReservationName(serviceName: string): string {
  return serviceName.slice(0, maxNameLength - suffix.length) + suffix;
}

export function isReservation({ Name }: { readonly Name: string }): boolean {
  return Name.endsWith(suffix);
}
