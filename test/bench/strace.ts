/**
 * Parses the output of `strace -f -z -e trace=execve`. Returns how often each command was started, most frequent
 * command first.
 */
export function countStartedProcesses(trace: string): readonly (readonly [string, number])[] {
  const counts = new Map<string, number>();
  // Use argv[0], because daemons re-execute /proc/self/exe under other names.
  for (const [, path = ""] of trace.matchAll(/\bexecve\("[^"]*", \["([^"]*)"/g)) {
    const name = path.slice(path.lastIndexOf("/") + 1);
    counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  return [...counts].sort(([left, most], [right, count]) => count - most || (left < right ? -1 : 1));
}
