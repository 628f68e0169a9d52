import type { ReactNode } from "react";
import { useLocation } from "wouter";
import { Action } from "../components/action.tsx";
import { LazyBoundary } from "../components/boundary.tsx";
import { Heading, NotFound } from "../components/common.tsx";
import { pluralize, quoteShellArgument } from "../components/format.ts";
import { ServiceTable } from "../components/service/service-table.tsx";
import { StackMap } from "../components/service/stack-map.tsx";
import { Tabs } from "../components/tabs.tsx";
import { ComposeText } from "../compose/lazy.ts";
import { getServiceRows, getStackNames } from "../data/derive.ts";
import { useCluster } from "../data/live.ts";
import { getStackPath } from "../data/navigation.ts";
import { sortFromPublishedPorts } from "../data/stack-graph.ts";

export function StackPage({ name, tab }: { readonly name: string; readonly tab: string }): ReactNode {
  const cluster = useCluster();
  const [, navigate] = useLocation();
  if (!getStackNames(cluster).includes(name)) return <NotFound kind="stack" />;
  const rows = getServiceRows(cluster).filter(({ service }) => service.stack === name);
  const remove = async (): Promise<void> => {
    await (await import("../compose/remove-stack.ts")).remove(name);
    navigate("/services");
  };
  return (
    <>
      <div className="title">
        <Heading>{name}</Heading>
        <span className="soft">stack</span>
        <div className="actions">
          <Action
            isIrreversible
            label="Remove"
            description={`Removes ${name}, including ${pluralize(rows.length, "service")} and its networks, secrets and configs. Volumes are not removed.`}
            command={`skein stack rm ${quoteShellArgument(name)}`}
            run={remove}
          />
        </div>
      </div>
      <Tabs base={getStackPath(name)} current={tab} names={{ map: "Map", compose: "Compose" }} />
      {tab === "compose" ? (
        <LazyBoundary>
          <ComposeText stack={name} version={rows.map(({ service }) => service.updatedAt).join()} />
        </LazyBoundary>
      ) : (
        <>
          <StackMap stack={name} rows={sortFromPublishedPorts(rows)} />
          <ServiceTable rows={rows} isOneStack />
        </>
      )}
    </>
  );
}
