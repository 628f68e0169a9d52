import { type ReactNode, useMemo } from "react";
import { useLocation } from "wouter";
import { exportCompose } from "../../../../cli/compose/export/stack.ts";
import type { Service } from "../../../../model/api/responses.ts";
import { CommandLine, CopyButton, LoadingOrError } from "../components/common.tsx";
import { quoteShellArgument } from "../components/format.ts";
import { withFilters } from "../data/api.ts";
import { useRole } from "../data/navigation.ts";
import { useFetch } from "../data/use-fetch.ts";
import { deployment } from "./deployment.ts";
import { emptyDraft } from "./draft.ts";
import { useNetworks } from "./networks.ts";

interface ComposeTextProps {
  /** Empty for a service that is not part of a stack. */
  readonly stack: string;
  /** If set, shows only the service with this ID. */
  readonly service?: string;
  readonly version: unknown;
}

/** Shows running services as a compose file. */
export function ComposeText({ stack, service, version }: ComposeTextProps): ReactNode {
  const filters = service === undefined ? { label: `com.docker.stack.namespace=${stack}` } : { id: service };
  const { data, error } = useFetch<readonly Service[]>(withFilters("/services", filters), version);
  return data === undefined ? <LoadingOrError error={error} /> : <ExportedCompose stack={stack} services={data} />;
}

function ExportedCompose({
  stack,
  services,
}: {
  readonly stack: string;
  readonly services: readonly Service[];
}): ReactNode {
  const specs = useMemo(() => services.map(({ Spec }) => Spec), [services]);
  const { data: networks, error } = useNetworks(specs);
  const text = useMemo(() => networks && exportCompose(specs, networks), [specs, networks]);
  const mayDeploy = useRole("deploy");
  const [, navigate] = useLocation();
  if (text === undefined) return <LoadingOrError error={error} />;
  const edit = (): void => {
    deployment.edit({ ...emptyDraft, stack, text, shouldPull: false });
    navigate("/deploy");
  };
  return (
    <>
      <div className="tools">
        {mayDeploy && stack !== "" && (
          <button type="button" onClick={edit}>
            Edit and deploy
          </button>
        )}
        <CopyButton text={text} label="Copy file" />
        {stack !== "" && <CommandLine text={`skein stack export ${quoteShellArgument(stack)}`} />}
        {!mayDeploy && <span className="soft">Your role cannot view environment variable values.</span>}
      </div>
      <pre className="spec">{text}</pre>
    </>
  );
}
