import { useEffect, useState } from "react";
import { filtered, jsonLines } from "./api.ts";
import { follow } from "./follow.ts";
import { authorization } from "./session.ts";

export interface SwarmEvent {
  readonly Type: string;
  readonly Action: string;
  readonly Actor: { readonly ID: string; readonly Attributes: Readonly<Record<string, string>> };
  readonly timeNano: number;
}

const eventsMax = 500;

/** Returns the leader's buffered events and all later events, newest first. */
export function useEvents(): readonly SwarmEvent[] {
  const [events, setEvents] = useState<readonly SwarmEvent[]>([]);
  useEffect(() => {
    const gone = new AbortController();
    const read = async (signal: AbortSignal): Promise<void> => {
      const path = `/api${filtered("/events", { scope: "swarm" })}&since=1`;
      for await (const more of jsonLines<SwarmEvent>(await fetch(path, { signal, headers: authorization() }))) {
        setEvents((before) => {
          const distinct = new Map([...more, ...before].map((event) => [keyOf(event), event]));
          return [...distinct.values()].sort((left, right) => right.timeNano - left.timeNano).slice(0, eventsMax);
        });
      }
    };
    void follow(read, () => undefined, gone.signal); // The app shell already reports a lost connection.
    return () => gone.abort();
  }, []);
  return events;
}

export function keyOf({ timeNano, Action, Actor }: SwarmEvent): string {
  return `${timeNano} ${Action} ${Actor.ID}`;
}
