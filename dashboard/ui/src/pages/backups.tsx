import type { ReactNode } from "react";
import { PageHeader } from "../components/ui/layout.tsx";

export function BackupsPage(): ReactNode {
  return <PageHeader title="Backups" />;
}
