import type { ReactNode } from "react";
import { PageHeader } from "../components/ui/layout.tsx";

export function VolumePage({ name }: { readonly name: string; readonly tab: string | undefined }): ReactNode {
  return <PageHeader title={name} />;
}
