/** Explains why a rebuild cannot load a dump that needs the image of this service. */
export function describeLostImage(service: string): string {
  return `the dump needs the image of service ${service}, which is not in the backups: run "skein image push" for that image, or "skein stack deploy --detach" for its stack`;
}
