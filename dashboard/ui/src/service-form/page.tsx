import type { ReactNode } from "react";
import { PageHeader } from "../components/ui/layout.tsx";

export function ServiceFormPage({ id }: { readonly id?: string }): ReactNode {
  return <PageHeader title={id === undefined ? "Create service" : "Edit service"} />;
}
