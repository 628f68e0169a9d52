import { Boxes, Layers, Plus, Rocket } from "lucide-react";
import { memo, type ReactNode } from "react";
import { Link } from "wouter";
import { compare, isJob, type ServiceRow } from "../../data/derive.ts";
import { useClusterSelector } from "../../data/live.ts";
import { getServicePath } from "../../data/navigation.ts";
import { usePermission } from "../../data/permission.ts";
import { findWorstProblem, getProblemTone } from "../../data/problems.ts";
import { Badge, RelativeTime, StackLink, TaskSquares } from "../common.tsx";
import { stripStackPrefix } from "../format.ts";
import { LinkedBadge } from "../problem/problems.tsx";
import { splitIntoSections, TableSection } from "../table-section.tsx";
import { EmptyState } from "../ui/layout.tsx";
import { getServiceState } from "./service-state.ts";

interface ServiceTableProps {
  readonly rows: readonly ServiceRow[];
  /** Hides the stack headings, because the page already names the stack. */
  readonly isOneStack?: boolean;
}

/** Lists services grouped by stack. */
export function ServiceTable({ rows, isOneStack = false }: ServiceTableProps): ReactNode {
  const stacks = [...Map.groupBy(rows, ({ service }) => service.stack)].sort(([left], [right]) => compare(left, right));
  let rowCount = 0;
  const parts = stacks.flatMap(([stack, stackRows]) => {
    const sections = splitIntoSections(stackRows, rowCount);
    rowCount += stackRows.length;
    return sections.map((part, at) => ({ ...part, stack, at }));
  });
  if (rows.length === 0) return <NoServices />;
  return (
    <table className="services">
      <thead>
        <tr>
          <th scope="col">Service</th>
          <th scope="col">State</th>
          <th scope="col">Tasks</th>
          <th scope="col">Image</th>
          <th scope="col">Ports</th>
          <th scope="col">Updated</th>
        </tr>
      </thead>
      {parts.map(({ stack, at, rows: part, before }) => (
        <TableSection
          key={`${stack}/${at}`}
          rows={part}
          before={before}
          renderRow={renderRow}
          heading={isOneStack || stack === "" || at > 0 ? undefined : <StackRow stack={stack} />}
        />
      ))}
    </table>
  );
}

function NoServices(): ReactNode {
  const mayDeploy = usePermission("deploy");
  const action = mayDeploy && (
    <>
      <Link href="/deploy" className="button primary">
        <Rocket /> Deploy a stack
      </Link>
      <Link href="/services/new" className="button">
        <Plus /> Create service
      </Link>
    </>
  );
  return (
    <EmptyState icon={Boxes} title="No services yet" action={action}>
      {mayDeploy
        ? "Deploy a stack from a compose file, or create a single service from an image."
        : "Services appear here after a user with the deploy role creates them."}
    </EmptyState>
  );
}

function StackRow({ stack }: { readonly stack: string }): ReactNode {
  return (
    <tr className="group">
      <th colSpan={6} scope="rowgroup">
        <Layers /> <span className="hidden">Stack</span> <StackLink name={stack} />
      </th>
    </tr>
  );
}

function renderRow(row: ServiceRow): ReactNode {
  return <Row key={row.service.id} row={row} />;
}

const maxVisiblePorts = 2;

/** Omits the registry and path of a long image reference. The name and tag are the parts that identify it. */
function abbreviateImage(image: string): string {
  return image.length > 40 ? image.replace(/^.*\//, "…/") : image;
}

const Row = memo(function Row({ row }: { readonly row: ServiceRow }): ReactNode {
  const { service, tasks, running, desired } = row;
  const displayName = stripStackPrefix(service.name, service.stack);
  return (
    <tr>
      <th scope="row">
        <Link href={getServicePath(service)}>{displayName}</Link>
      </th>
      <td>
        <ServiceState row={row} />
      </td>
      <td className="count">
        {isJob(service) ? "job" : `${running}/${desired}`} <TaskSquares tasks={tasks} />
      </td>
      <td className="image soft" title={service.image}>
        {abbreviateImage(service.image)}
      </td>
      <td title={service.ports.join(" ")}>
        {service.ports.slice(0, maxVisiblePorts).join(" ").replaceAll("/tcp", "")}
        {service.ports.length > maxVisiblePorts && (
          <span className="soft"> +{service.ports.length - maxVisiblePorts}</span>
        )}
      </td>
      <td className="soft">
        <RelativeTime at={service.changedAt} /> ago
      </td>
    </tr>
  );
});

/** Shows a service's state as a badge. */
export function ServiceState({ row }: { readonly row: ServiceRow }): ReactNode {
  const problem = useClusterSelector((cluster) => findWorstProblem(cluster, row.service.id));
  const [tone, label] = getServiceState(row, problem);
  return problem !== undefined && tone === getProblemTone(problem) ? (
    <LinkedBadge problem={problem}>{label}</LinkedBadge>
  ) : (
    <Badge tone={tone}>{label}</Badge>
  );
}
