interface EngineDefect {
  readonly cause: string;
  readonly fix: string;
}

/** Returns the reason why a Docker Engine release cannot run tasks, even though it meets the minimum version. */
export function findEngineDefect(version: string): EngineDefect | undefined {
  // These releases unlock an unlocked mutex when a container loses the gateway that a network plugin provided.
  if (!/^29\.0\.[0-2](?!\d)/.test(version)) return undefined;
  return {
    cause: `Docker Engine ${version} crashes when a container leaves a Skein network`,
    fix: "upgrade Docker Engine to 29.0.3 or later",
  };
}
