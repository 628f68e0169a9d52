import type { ReactNode } from "react";
import { PageHeader } from "../components/ui/layout.tsx";

export function StacksPage(): ReactNode {
  return <PageHeader title="Stacks" />;
}
