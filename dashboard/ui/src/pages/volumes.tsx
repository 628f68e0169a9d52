import type { ReactNode } from "react";
import { PageHeader } from "../components/ui/layout.tsx";

export function VolumesPage(): ReactNode {
  return <PageHeader title="Volumes" />;
}
