/** Whether the files at this container path, such as sockets, last only as long as a process. */
export function isRuntimeDirectory(path: string): boolean {
  return /^(\/var)?\/run(\/|$)|^\/tmp\/?$/.test(path);
}

/** Whether a volume at this container path loses its files in normal use. */
export function isTransientDirectory(path: string): boolean {
  return isRuntimeDirectory(path) || /(^|[/._-])(spool|queue|cache|te?mp)(\/|$)/i.test(path);
}
