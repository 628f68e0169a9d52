import { useEffect, useState } from "react";
import { readJsonLines, withFilters } from "./api.ts";
import { followStream } from "./follow.ts";
import { getAuthHeaders } from "./session.ts";

export interface SwarmEvent {
  readonly Type: string;
  readonly Action: string;
  readonly Actor: { readonly ID: string; readonly Attributes: Readonly<Record<string, string>> };
  readonly timeNano: number;
}

const maxEvents = 500;

/** Returns the leader's buffered events and all later events, newest first. `serviceId` limits them to one service. */
export function useEvents(serviceId?: string): readonly SwarmEvent[] {
  const [events, setEvents] = useState<readonly SwarmEvent[]>([]);
  useEffect(() => {
    const controller = new AbortController();
    setEvents([]);
    const read = async (signal: AbortSignal): Promise<void> => {
      const filters = { scope: "swarm", ...(serviceId !== undefined && { type: "service", service: serviceId }) };
      const path = `/api${withFilters("/events", filters)}&since=1`;
      for await (const newEvents of readJsonLines<SwarmEvent>(
        await fetch(path, { signal, headers: getAuthHeaders() }),
      )) {
        setEvents((before) => {
          const eventsByKey = new Map([...newEvents, ...before].map((event) => [getEventKey(event), event]));
          return [...eventsByKey.values()].sort((left, right) => right.timeNano - left.timeNano).slice(0, maxEvents);
        });
      }
    };
    // Ignore connection errors here, because the app shell already reports them.
    void followStream(read, () => undefined, controller.signal);
    return () => controller.abort();
  }, [serviceId]);
  return events;
}

export function getEventKey({ timeNano, Action, Actor }: SwarmEvent): string {
  return `${timeNano} ${Action} ${Actor.ID}`;
}
