import { useEffect, useState } from "react";
import { networksOf } from "../../../cli/stack/networks.ts";
import type { Network } from "../../../model/api/responses.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { messageOf } from "../data/api.ts";
import type { Asked } from "../data/asked.ts";
import { browserContext } from "./context.ts";

/** Fetches the specs' networks, because compose files refer to them by name. */
export function useNetworks(specs: readonly ServiceSpec[]): Asked<readonly Network[]> {
  const [asked, setAsked] = useState<Asked<readonly Network[]>>({ answer: undefined, error: "" });
  useEffect(() => {
    const gone = new AbortController();
    networksOf(browserContext(undefined, gone.signal).api, specs).then(
      (answer) => setAsked({ answer, error: "" }),
      (error: unknown) => gone.signal.aborted || setAsked({ answer: undefined, error: messageOf(error) }),
    );
    return () => gone.abort();
  }, [specs]);
  return asked;
}
