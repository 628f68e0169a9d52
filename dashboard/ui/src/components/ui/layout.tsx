import { ChevronRight, type LucideIcon } from "lucide-react";
import type { ReactNode } from "react";
import { Link } from "wouter";

interface PageHeaderProps {
  /** The heading, which is also the document title. */
  readonly title: string;
  /** Breadcrumbs, as pairs of name and path. */
  readonly parents?: readonly (readonly [name: string, href: string])[];
  /** Shown next to the title, such as a `Badge`. */
  readonly status?: ReactNode;
  readonly description?: ReactNode;
  /** The page's actions. */
  readonly children?: ReactNode;
}

export function PageHeader({ title, parents = [], status, description, children }: PageHeaderProps): ReactNode {
  return (
    <div className="page-header">
      <title>{`${title} · Skein`}</title>
      {parents.length > 0 && (
        <nav className="breadcrumbs" aria-label="Breadcrumbs">
          {parents.map(([name, href]) => (
            <span key={href}>
              <Link href={href}>{name}</Link>
              <ChevronRight />
            </span>
          ))}
        </nav>
      )}
      <div className="title">
        <h1>{title}</h1>
        {status}
        <div className="actions">{children}</div>
      </div>
      {description !== undefined && <p className="soft">{description}</p>}
    </div>
  );
}

interface CardProps {
  readonly title?: string;
  readonly description?: ReactNode;
  readonly actions?: ReactNode;
  readonly className?: string;
  readonly children: ReactNode;
}

/** A panel with a title. A table that is a direct child extends to the card's edges. */
export function Card({ title, description, actions, className = "", children }: CardProps): ReactNode {
  return (
    <section className={`card ${className}`} aria-label={title}>
      {title !== undefined && (
        <div className="card-header">
          <div>
            <h2>{title}</h2>
            {description !== undefined && <p className="soft">{description}</p>}
          </div>
          {actions !== undefined && <div className="actions">{actions}</div>}
        </div>
      )}
      {children}
    </section>
  );
}

interface EmptyStateProps {
  readonly icon: LucideIcon;
  readonly title: string;
  /** The button or link for the next step. */
  readonly action?: ReactNode;
  /** Explains the next step. */
  readonly children?: ReactNode;
}

export function EmptyState({ icon: Icon, title, action, children }: EmptyStateProps): ReactNode {
  return (
    <div className="empty-state">
      <Icon />
      <b>{title}</b>
      {children !== undefined && <p className="soft">{children}</p>}
      <div className="actions">{action}</div>
    </div>
  );
}
