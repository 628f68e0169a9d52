import { type ReactNode, useState } from "react";
import { Link } from "wouter";
import type { ServiceRow } from "../../data/derive.ts";
import { useCluster } from "../../data/live.ts";
import { getServicePath } from "../../data/navigation.ts";
import { buildStackGraph, type StackResource } from "../../data/stack-graph.ts";
import { stripStackPrefix } from "../format.ts";
import { ServiceState } from "./service-table.tsx";

/** A diagram of a stack, with services in the middle, ports and networks on the left, and mounts on the right. */
export function StackMap({ stack, rows }: { readonly stack: string; readonly rows: readonly ServiceRow[] }): ReactNode {
  const services = rows.map(({ service }) => service);
  const { ways, mounts } = buildStackGraph(useCluster(), stack, services);
  // The hovered item: a service index or a resource key.
  const [hovered, setHovered] = useState<number | string>();
  // Focus is tracked separately, because scrolling to a focused item can move another item away from the pointer.
  const [focused, setFocused] = useState<number | string>();
  const highlighted = hovered ?? focused;
  const getHoverProps = (at: number | string): object => ({
    onPointerEnter: () => setHovered(at),
    onFocus: () => setFocused(at),
    onPointerLeave: () => setHovered(undefined),
    onBlur: () => setFocused(undefined),
  });
  const renderColumn = (label: string, all: readonly StackResource[]): ReactNode => (
    <ul aria-label={label}>
      {all.map(({ key, name, note, href, users }) => (
        <li key={key} title={`${name}: ${note}`} {...getHoverProps(key)}>
          {href === undefined ? (
            <span>{stripStackPrefix(name, stack)}</span>
          ) : (
            <Link href={href}>{stripStackPrefix(name, stack)}</Link>
          )}
          <small>{note}</small>
          <span className="hidden">used by {users.map((at) => services[at]?.name).join(", ") || "no service"}</span>
        </li>
      ))}
    </ul>
  );
  // All boxes have the same height and are evenly spaced, so line endpoints can be computed without measuring.
  const lines = (all: readonly StackResource[], side: 0 | 1): ReactNode => (
    <svg viewBox="0 0 1 1" preserveAspectRatio="none" aria-hidden="true">
      {all.flatMap(({ key, users }, at) =>
        users.map((user) => {
          const [from, to] = [(at + 0.5) / all.length, (user + 0.5) / rows.length];
          const isHighlighted = highlighted === key || highlighted === user;
          return (
            <path
              key={`${key} ${user}`}
              className={isHighlighted ? "lit" : undefined}
              d={`M${side} ${from}C.5 ${from} .5 ${to} ${1 - side} ${to}`}
            />
          );
        }),
      )}
    </svg>
  );
  return (
    <section className="panel map" aria-label="Map">
      {ways.length > 0 && (
        <>
          {renderColumn("Ports and networks", ways)}
          {lines(ways, 0)}
        </>
      )}
      <ul aria-label="Services" className="middle">
        {rows.map((row, at) => (
          <li key={row.service.id} title={row.service.name} {...getHoverProps(at)}>
            <Link href={getServicePath(row.service)}>{stripStackPrefix(row.service.name, stack)}</Link>
            <span>
              <ServiceState row={row} />
            </span>
          </li>
        ))}
      </ul>
      {mounts.length > 0 && (
        <>
          {lines(mounts, 1)}
          {renderColumn("Volumes, secrets and configs", mounts)}
        </>
      )}
    </section>
  );
}
