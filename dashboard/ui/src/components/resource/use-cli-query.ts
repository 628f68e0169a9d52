import { useEffect, useEffectEvent, useState } from "react";
import type { ClientContext } from "../../../../../client/context.ts";
import { createBrowserContext } from "../../compose/context.ts";
import { describeError } from "../../data/error-text.ts";
import type { FetchState } from "../../data/use-fetch.ts";

/** Runs a read-only function of the CLI once, when the component mounts. */
export function useCliQuery<Data>(query: (context: ClientContext) => Promise<Data>): FetchState<Data> {
  const [state, setState] = useState<FetchState<Data>>({ data: undefined, error: "" });
  const run = useEffectEvent(query);
  useEffect(() => {
    const controller = new AbortController();
    run(createBrowserContext(undefined, controller.signal)).then(
      (data) => setState({ data, error: "" }),
      (error: unknown) => controller.signal.aborted || setState({ data: undefined, error: describeError(error) }),
    );
    return () => controller.abort();
  }, []);
  return state;
}
