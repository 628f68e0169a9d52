import type { ReactNode } from "react";
import { PageHeader } from "../components/ui/layout.tsx";

export function AlertsPage(): ReactNode {
  return <PageHeader title="Alerts" />;
}
