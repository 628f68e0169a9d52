import type { ReactNode } from "react";
import { FilesPage } from "../components/resource/file-list.tsx";
import { FilePage } from "../components/resource/file-page.tsx";
import { NetworkPage, NetworksPage } from "../components/resource/network-pages.tsx";
import type { ResourceKind } from "../components/resource/usage.ts";

export function ResourcesPage({ kind }: { readonly kind: ResourceKind }): ReactNode {
  return kind === "network" ? <NetworksPage /> : <FilesPage kind={kind} />;
}

export function ResourcePage({ kind, id }: { readonly kind: ResourceKind; readonly id: string }): ReactNode {
  return kind === "network" ? <NetworkPage id={id} /> : <FilePage kind={kind} id={id} />;
}
