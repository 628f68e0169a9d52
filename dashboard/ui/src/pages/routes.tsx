import type { ReactNode } from "react";
import { Heading } from "../components/common.tsx";
import { RouteTable } from "../components/route/lazy.ts";
import { useCluster } from "../data/live.ts";

export function RoutesPage(): ReactNode {
  const hasRoutes = [...useCluster().tables.service.values()].some((service) => service.hasRoutes);
  return (
    <>
      <Heading>Routes</Heading>
      {hasRoutes ? (
        <RouteTable />
      ) : (
        <p className="empty">
          No routes yet. To serve a service over HTTPS, point a DNS name at your nodes, and add this line to the service
          in its compose file:
          <br />
          <code>{"x-skein: { http: { host: shop.example.com, port: 3000 } }"}</code>
        </p>
      )}
    </>
  );
}
