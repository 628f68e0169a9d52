import { type ReactNode, useEffect, useState } from "react";
import type { Api } from "../../../../client/api/api.ts";
import { exportCompose } from "../../../../client/compose/export/stack.ts";
import { exportRunningStack } from "../../../../client/stack/export.ts";
import { fetchReferencedNetworks } from "../../../../client/stack/networks.ts";
import type { Service } from "../../../../model/api/responses.ts";
import { CommandLine, CopyButton, LoadingOrError } from "../components/common.tsx";
import { quoteShellArgument } from "../components/format.ts";
import { EditStackButton } from "../components/stack/edit-button.tsx";
import { describeError } from "../data/error-text.ts";
import { useRole } from "../data/navigation.ts";
import { createBrowserContext } from "./context.ts";

interface ComposeTextProps {
  /** Empty for a service that is not part of a stack. */
  readonly stack: string;
  /** If set, shows only the service with this ID. */
  readonly service?: string;
  readonly version: unknown;
}

/** Shows running services as a compose file. */
export function ComposeText({ stack, service, version }: ComposeTextProps): ReactNode {
  const [{ text, error }, setResult] = useState<{ readonly text?: string; readonly error: string }>({ error: "" });
  // biome-ignore lint/correctness/useExhaustiveDependencies: A new version means that the services have changed.
  useEffect(() => {
    const controller = new AbortController();
    const { api } = createBrowserContext(undefined, controller.signal);
    (service === undefined ? exportRunningStack(api, stack) : exportOneService(api, service)).then(
      (result) => setResult({ text: result, error: "" }),
      (reason: unknown) => controller.signal.aborted || setResult({ error: describeError(reason) }),
    );
    return () => controller.abort();
  }, [stack, service, version]);
  const mayDeploy = useRole("deploy");
  if (text === undefined) return <LoadingOrError error={error} />;
  return (
    <>
      <div className="tools">
        {stack !== "" && <EditStackButton stack={stack} />}
        <CopyButton text={text} label="Copy file" />
        {stack !== "" && <CommandLine text={`skein stack export ${quoteShellArgument(stack)}`} />}
        {!mayDeploy && <span className="soft">Your role cannot view environment variable values.</span>}
      </div>
      <pre className="spec">{text}</pre>
    </>
  );
}

async function exportOneService(api: Api, id: string): Promise<string> {
  const { Spec } = await api.get<Service>(`/services/${encodeURIComponent(id)}`);
  return exportCompose([Spec], await fetchReferencedNetworks(api, [Spec]));
}
