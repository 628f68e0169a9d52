import { useEffect, useState } from "react";
import { type Asked, useAnswer } from "./asked.ts";

/** Nodes sample usage once a minute. */
const againMs = 20_000;

/** Like `useFetch`, but also refetches periodically while the page is visible. */
export function usePolled<Answer>(path: string, version = ""): Asked<Answer> {
  const [round, setRound] = useState(0);
  useEffect(() => {
    const next = (): void => {
      if (!document.hidden) setRound((before) => before + 1);
    };
    const timer = setInterval(next, againMs);
    document.addEventListener("visibilitychange", next);
    return () => {
      clearInterval(timer);
      document.removeEventListener("visibilitychange", next);
    };
  }, []);
  return useAnswer(path, `${round} ${version}`);
}
