import { Lock } from "lucide-react";
import { type ReactNode, useState } from "react";
import { Link, useLocation } from "wouter";
import type { Service } from "../../../../model/api/responses.ts";
import { stackLabel } from "../../../../model/labels/affinity.ts";
import { LoadingOrError, NotFound } from "../components/common.tsx";
import { EmptyState, PageHeader } from "../components/ui/layout.tsx";
import { useClusterSelector } from "../data/live.ts";
import { usePermission } from "../data/permission.ts";
import { useFetch } from "../data/use-fetch.ts";
import { ServiceEditor } from "./editor.tsx";
import "./service-form.css";

/** Creates a service, or edits the service `id`. */
export function ServiceFormPage({ id }: { readonly id?: string }): ReactNode {
  const isLoaded = useClusterSelector((cluster) => cluster.isLoaded);
  const mayDeploy = usePermission("deploy");
  const [path] = useLocation();
  if (!isLoaded) return <LoadingOrError />;
  if (!mayDeploy) return <AccessDenied title={id === undefined ? "Create service" : "Edit service"} />;
  return id === undefined ? <ServiceEditor service={undefined} /> : <ExistingService key={path} id={id} />;
}

function ExistingService({ id }: { readonly id: string }): ReactNode {
  // Keep the initial ID. The route passes a different value if the service is removed, and that must not discard the
  // user's input.
  const [initialId] = useState(id);
  // The request omits `insertDefaults`, because saving would otherwise write the defaults into the spec.
  const { data: service, error, isNotFound } = useFetch<Service>(`/services/${encodeURIComponent(initialId)}`);
  const mayEdit = usePermission("deploy", service?.Spec.Labels[stackLabel] ?? "");
  if (service !== undefined)
    return mayEdit ? <ServiceEditor service={service} /> : <AccessDenied title="Edit service" />;
  if (isNotFound === true) return <NotFound kind="service" />;
  return (
    <>
      <PageHeader title="Edit service" parents={[["Services", "/services"]]} />
      <LoadingOrError error={error} />
    </>
  );
}

function AccessDenied({ title }: { readonly title: string }): ReactNode {
  const back = (
    <Link className="button" href="/services">
      View the services
    </Link>
  );
  return (
    <>
      <PageHeader title={title} parents={[["Services", "/services"]]} />
      <EmptyState icon={Lock} title="You have read-only access" action={back}>
        Creating and editing services requires the deploy role. An admin can grant it.
      </EmptyState>
    </>
  );
}
