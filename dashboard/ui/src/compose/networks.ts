import { useEffect, useState } from "react";
import { fetchReferencedNetworks } from "../../../../client/stack/networks.ts";
import type { Network } from "../../../../model/api/responses.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { describeError } from "../data/error-text.ts";
import type { FetchState } from "../data/use-fetch.ts";
import { createBrowserContext } from "./context.ts";

/**
 * Fetches the networks that the specs use, because specs refer to networks by ID but compose files need their names.
 */
export function useNetworks(specs: readonly ServiceSpec[]): FetchState<readonly Network[]> {
  const [state, setState] = useState<FetchState<readonly Network[]>>({ data: undefined, error: "" });
  useEffect(() => {
    const controller = new AbortController();
    fetchReferencedNetworks(createBrowserContext(undefined, controller.signal).api, specs).then(
      (data) => setState({ data, error: "" }),
      (error: unknown) => controller.signal.aborted || setState({ data: undefined, error: describeError(error) }),
    );
    return () => controller.abort();
  }, [specs]);
  return state;
}
