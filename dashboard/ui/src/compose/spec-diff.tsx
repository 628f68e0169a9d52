import { structuredPatch } from "diff";
import { type ReactNode, useMemo } from "react";
import { exportCompose } from "../../../../client/compose/export/stack.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { LoadingOrError } from "../components/common.tsx";
import { useRole } from "../data/navigation.ts";
import { useNetworks } from "./networks.ts";

const tags: Readonly<Record<string, "ins" | "del">> = { "+": "ins", "-": "del" };

/** Shows a diff of two specs in compose format. */
export function SpecDiff({ before, after }: { readonly before: ServiceSpec; readonly after: ServiceSpec }): ReactNode {
  const specs = useMemo(() => [before, after], [before, after]);
  const { data: networks, error } = useNetworks(specs);
  const seesValues = useRole("deploy");
  if (networks === undefined) return <LoadingOrError error={error} />;
  const [old = "", now = ""] = specs.map((spec) => exportCompose([spec], networks));
  const { hunks } = structuredPatch("", "", old, now, "", "", { context: 2 });
  if (hunks.length === 0)
    return (
      <p className="soft">
        {seesValues
          ? "No differences in the compose file."
          : "No visible differences. Your role cannot view environment variable values."}
      </p>
    );
  return hunks.map(({ oldStart, lines }) => (
    <pre key={oldStart} className="difference">
      {[...lines.entries()].map(([number, line]) => {
        const Tag = tags[line.charAt(0)] ?? "span";
        return <Tag key={number}>{line}</Tag>;
      })}
    </pre>
  ));
}
