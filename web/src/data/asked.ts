import { useEffect, useRef, useState } from "react";
import { ask, messageOf } from "./api.ts";
import { usePart } from "./live.ts";

export interface Asked<Answer> {
  readonly answer: Answer | undefined;
  readonly error: string;
}

interface Done<Answer> extends Asked<Answer> {
  readonly path: string;
  readonly version: unknown;
}

/**
 * Fetches a path, and refetches when `version` changes. The previous response is kept until the next one arrives, and
 * only one request is in flight at a time.
 */
export function useAnswer<Answer>(path: string, version: unknown = ""): Asked<Answer> {
  const [done, setDone] = useState<Done<Answer>>({ path: "", version, answer: undefined, error: "" });
  const awaited = useRef<string>(undefined);
  const isConnected = usePart(({ lostSince, leaderless }) => lostSince === undefined && leaderless === undefined);
  // Retry a failed request when the managers are available again.
  useEffect(() => {
    if (isConnected) setDone((before) => (before.error === "" ? before : { ...before, version: {} }));
  }, [isConnected]);
  useEffect(() => {
    const isCurrent = done.path === path && Object.is(done.version, version);
    if (isCurrent || awaited.current === path) return; // This effect runs again when the pending response arrives.
    awaited.current = path;
    const finish = (result: Partial<Asked<Answer>>): void => {
      if (awaited.current !== path) return;
      awaited.current = undefined;
      setDone((before) => {
        const answer = before.path === path ? before.answer : undefined;
        return { path, version, answer, error: "", ...result };
      });
    };
    ask<Answer>(path).then(
      (answer) => finish({ answer }),
      (error: unknown) => finish({ error: messageOf(error) }),
    );
  }, [path, version, done]);
  return done.path === path ? done : { answer: undefined, error: "" };
}
