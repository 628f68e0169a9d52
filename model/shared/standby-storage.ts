/* The names of the volumes that store standby copies. The CLI needs them too, and loads no code from model/. */

/** Returns the name of the Docker volume in which each of a standby's two nodes keeps its files. */
export function getStorageName(id: string): string {
  return `skein-standby-${id}`;
}

/** Returns the standby's ID if `name` is a result of `getStorageName`. */
export function parseStorageName(name: string): string | undefined {
  return /^skein-standby-([0-9a-z]{25})$/.exec(name)?.[1];
}

export function describeStorageInUse(id: string): string {
  return `volume ${getStorageName(id)} belongs to a current standby copy: to delete that copy, remove the label skein.standby or the service`;
}
