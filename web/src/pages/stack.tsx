import type { ReactNode } from "react";
import { useLocation } from "wouter";
import { ComposeText } from "../compose/lazy.ts";
import { serviceRows, stackNames } from "../data/derive.ts";
import { useCluster } from "../data/live.ts";
import { stackPath } from "../data/places.ts";
import { fromOutsideIn } from "../data/stack-graph.ts";
import { Action } from "../parts/action.tsx";
import { Boundary } from "../parts/boundary.tsx";
import { Heading, Missing } from "../parts/common.tsx";
import { ServiceTable } from "../parts/service-table.tsx";
import { StackMap } from "../parts/stack-map.tsx";
import { Tabs } from "../parts/tabs.tsx";
import { plural, shellWord } from "../parts/text.ts";

export function StackPage({ name, tab }: { readonly name: string; readonly tab: string }): ReactNode {
  const cluster = useCluster();
  const [, navigate] = useLocation();
  if (!stackNames(cluster).includes(name)) return <Missing what="stack" />;
  const rows = serviceRows(cluster).filter(({ service }) => service.stack === name);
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
            isFinal
            label="Remove"
            explain={`Removes ${name}, including ${plural(rows.length, "service")} and its networks, secrets and configs. Volumes are not removed.`}
            command={`skein stack rm ${shellWord(name)}`}
            run={remove}
          />
        </div>
      </div>
      <Tabs base={stackPath(name)} current={tab} names={{ map: "Map", compose: "Compose" }} />
      {tab === "compose" ? (
        <Boundary>
          <ComposeText stack={name} version={rows.map(({ service }) => service.updatedAt).join()} />
        </Boundary>
      ) : (
        <>
          <StackMap stack={name} rows={fromOutsideIn(rows)} />
          <ServiceTable rows={rows} isOneStack />
        </>
      )}
    </>
  );
}
