import type { StackContent, StackDeployRequest } from "../../../model/stack/api.ts";
import { groupVersions } from "../../../model/stack/file-versions.ts";
import type { NamedLabels } from "../../../model/stack/spec.ts";

type KeptNames = NonNullable<StackDeployRequest["Keep"]>;

export function getPruneExceptions(content: StackContent<unknown, NamedLabels>, kept: KeptNames = {}): KeptNames {
  const list = (kind: "Networks" | "Secrets" | "Configs"): readonly string[] => [
    ...(kept[kind] ?? []),
    ...(content[kind] ?? []).map(({ Name }) => Name),
  ];
  return { ...kept, Networks: list("Networks"), Secrets: list("Secrets"), Configs: list("Configs") };
}

interface Obsolete<Row> {
  readonly row: Row;
  readonly reason: "unused" | "superseded by newer versions";
}

/** Selects the objects of one kind that a deploy removes unless they are in use. `keptNames` is set only for a prune. */
export function selectObsolete<Row extends { readonly spec: NamedLabels }>(
  rows: readonly Row[],
  keptNames: readonly string[] | undefined,
  keptVersions = 1,
): readonly Obsolete<Row>[] {
  return [...groupVersions(rows)].flatMap(([first, versions]) => {
    const isPruned = keptNames?.includes(first) === false;
    return (isPruned ? versions : versions.slice(0, -keptVersions))
      .filter(({ spec }) => spec.Name === first || keptNames?.includes(spec.Name) !== true)
      .map((row): Obsolete<Row> => ({ row, reason: isPruned ? "unused" : "superseded by newer versions" }));
  });
}
