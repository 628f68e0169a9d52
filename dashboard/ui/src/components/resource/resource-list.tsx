import { type LucideIcon, Plus, SearchX } from "lucide-react";
import { type ReactNode, useState } from "react";
import { useClusterSelector } from "../../data/live.ts";
import { usePermission } from "../../data/permission.ts";
import { LoadingOrError } from "../common.tsx";
import { Table } from "../table.tsx";
import { DialogButton } from "../ui/dialog-button.tsx";
import { EmptyState, PageHeader } from "../ui/layout.tsx";
import type { ResourceKind } from "./usage.ts";

interface ResourceListProps<Row> {
  readonly kind: ResourceKind;
  readonly title: string;
  readonly description: string;
  readonly icon: LucideIcon;
  readonly columns: Readonly<Record<string, string>>;
  readonly rows: readonly Row[];
  readonly renderRow: (row: Row) => ReactNode;
  readonly renderCreateDialog: (close: () => void) => ReactNode;
}

/** The list page of networks, secrets or configs. */
export function ResourceList<Row extends { readonly name: string; readonly stack: string }>(
  props: ResourceListProps<Row>,
): ReactNode {
  const { kind, title, description, icon, columns, rows, renderRow, renderCreateDialog } = props;
  const [filter, setFilter] = useState("");
  const mayCreate = usePermission("deploy");
  const isLoaded = useClusterSelector((cluster) => cluster.isLoaded);
  const searchText = filter.trim().toLowerCase();
  const matches = rows.filter(({ name, stack }) => `${name} ${stack}`.toLowerCase().includes(searchText));
  const empty =
    rows.length > 0 ? (
      <EmptyState icon={SearchX} title={`No ${kind}s match the filter`} />
    ) : (
      <EmptyState icon={icon} title={`No ${kind}s yet`}>
        {mayCreate
          ? `Select “Create ${kind}”, or declare a ${kind} in a stack's compose file.`
          : `A user with the deploy role can create ${kind}s.`}
      </EmptyState>
    );
  return (
    <>
      <PageHeader title={title} description={description}>
        {mayCreate && (
          <DialogButton className="primary" label={`Create ${kind}`} icon={Plus} renderDialog={renderCreateDialog} />
        )}
      </PageHeader>
      {(rows.length > 0 || filter !== "") && (
        <div className="tools">
          <input
            type="search"
            aria-label={`Filter ${kind}s`}
            placeholder="Filter by name or stack"
            value={filter}
            onChange={({ target }) => setFilter(target.value)}
          />
        </div>
      )}
      {isLoaded ? <Table {...{ columns, renderRow, empty }} rows={matches} /> : <LoadingOrError />}
    </>
  );
}
