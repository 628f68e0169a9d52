import { Globe } from "lucide-react";
import type { ReactNode } from "react";
import { LoadingOrError } from "../components/common.tsx";
import { CertificateCard } from "../components/route/certificates.tsx";
import { IngressCard } from "../components/route/ingress-settings.tsx";
import { RouteList, useProblemsVersion } from "../components/route/route-table.tsx";
import { EmptyState, PageHeader } from "../components/ui/layout.tsx";
import { useClusterSelector } from "../data/live.ts";
import { usePermission } from "../data/permission.ts";
import { useRefreshingFetch } from "../data/refresh.ts";

export function RoutesPage(): ReactNode {
  const hasRoutes = useClusterSelector(({ tables }) =>
    [...tables.service.values()].some((service) => service.hasRoutes),
  );
  const isAdmin = usePermission("admin");
  return (
    <>
      <PageHeader
        title="Routes"
        description="HTTP and HTTPS routes to services, with their traffic and certificates."
      />
      <div className="storage-page routes">
        {hasRoutes ? (
          <RoutesAndCertificates />
        ) : (
          <EmptyState icon={Globe} title="No routes yet">
            To expose a service over HTTPS, point a DNS name at your nodes. Then edit the service and add a route, or
            add this line to the service in its compose file:
            <br />
            <code>{"x-skein: { http: { host: shop.example.com, port: 3000 } }"}</code>
          </EmptyState>
        )}
        {isAdmin && <IngressCard />}
      </div>
    </>
  );
}

function RoutesAndCertificates(): ReactNode {
  const { data, error } = useRefreshingFetch("/skein/v1/routes", {
    version: useProblemsVersion(),
  });
  if (data === undefined) return <LoadingOrError error={error} />;
  return (
    <>
      <RouteList routes={data} error={error} />
      <CertificateCard routes={data} />
    </>
  );
}
