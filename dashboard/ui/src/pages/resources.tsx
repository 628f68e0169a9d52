import type { ReactNode } from "react";
import { FilesPage } from "../components/resource/file-list.tsx";
import { FilePage } from "../components/resource/file-page.tsx";
import { NetworkPage, NetworksPage } from "../components/resource/network-pages.tsx";
import { RemovedSecrets } from "../components/resource/removed-secrets.tsx";
import type { ResourceKind } from "../components/resource/usage.ts";
import { usePermission } from "../data/permission.ts";

export function ResourcesPage({ kind }: { readonly kind: ResourceKind }): ReactNode {
  const isAdmin = usePermission("admin");
  if (kind === "network") return <NetworksPage />;
  return (
    <>
      <FilesPage kind={kind} />
      {kind === "secret" && isAdmin && <RemovedSecrets />}
    </>
  );
}

export function ResourcePage({ kind, id }: { readonly kind: ResourceKind; readonly id: string }): ReactNode {
  return kind === "network" ? <NetworkPage id={id} /> : <FilePage kind={kind} id={id} />;
}
