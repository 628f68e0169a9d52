import type { ReactNode } from "react";
import { PageHeader } from "../components/ui/layout.tsx";

export function ImagesPage(): ReactNode {
  return <PageHeader title="Images" />;
}
