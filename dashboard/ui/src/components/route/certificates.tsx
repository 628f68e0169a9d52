import { Download } from "lucide-react";
import type { ReactNode } from "react";
import type { RouteCertificate, RouteSummary } from "../../../../../model/api/route-responses.ts";
import { compare } from "../../data/derive.ts";
import { downloadFile } from "../../data/download.ts";
import { useClusterSelector } from "../../data/live.ts";
import { useFetch } from "../../data/use-fetch.ts";
import { Badge, type Tone } from "../common.tsx";
import { Table } from "../table.tsx";
import { Card } from "../ui/layout.tsx";
import { ServiceLinks, Timestamp } from "../volume/shared.tsx";

interface CertificateRow extends RouteCertificate {
  readonly key: string;
  readonly tls: RouteSummary["TLS"];
  readonly services: readonly string[];
}

const sources: Readonly<Record<RouteSummary["TLS"], string>> = {
  auto: "ACME, renewed automatically",
  internal: "internal CA, renewed automatically",
  secret: "from a secret, renewed by you",
  off: "",
};
const columns = { Certificate: "3fr", Status: "9.5rem", Issuer: "3fr", Expires: "8rem", Services: "2fr" };

/** Lists each certificate of these routes once. */
export function CertificateCard({ routes }: { readonly routes: readonly RouteSummary[] }): ReactNode {
  const certificateUses = routes.flatMap((route) => route.Certificates.map((certificate) => ({ certificate, route })));
  const rows = [...Map.groupBy(certificateUses, ({ certificate, route }) => `${certificate.Name} ${route.TLS}`)]
    .flatMap(([key, group]): readonly CertificateRow[] => {
      const services = [...new Set(group.map(({ route }) => route.ServiceName))];
      return group.slice(0, 1).map(({ certificate, route }) => ({ ...certificate, key, tls: route.TLS, services }));
    })
    .sort((left, right) => compare(left.key, right.key));
  const hasInternalCertificate = rows.some(({ tls, NotAfter }) => tls === "internal" && NotAfter !== undefined);
  return (
    <Card title="Certificates" actions={hasInternalCertificate && <DownloadCa />}>
      <Table
        columns={columns}
        rows={rows}
        renderRow={(row) => <Row key={row.key} row={row} />}
        empty="No route uses TLS."
      />
    </Card>
  );
}

function Row({ row }: { readonly row: CertificateRow }): ReactNode {
  const { Name, Issuer, NotAfter, Failure, tls, services } = row;
  const [tone, label] = getCertificateState(row, Date.now() + useClusterSelector(({ clockOffset }) => clockOffset));
  return (
    <tr>
      <th scope="row">{Name}</th>
      <td>
        <Badge tone={tone}>{label}</Badge>
      </td>
      <td>
        {Issuer}
        <span className="cell-note">{sources[tls]}</span>
      </td>
      <td>
        {NotAfter !== undefined && (
          <>
            {NotAfter.slice(0, 10)}
            <span className="cell-note">
              <Timestamp at={NotAfter} />
            </span>
          </>
        )}
      </td>
      <td>
        <ServiceLinks names={services} />
      </td>
      {Failure !== undefined && (
        <td className="row-error" colSpan={Object.keys(columns).length}>
          {Failure.Message}
          {Failure.RetryAt !== undefined && (
            <span className="cell-note">
              Next attempt: <Timestamp at={Failure.RetryAt} />
            </span>
          )}
        </td>
      )}
    </tr>
  );
}

function getCertificateState(
  { HasProblem, NotAfter, Failure, tls }: CertificateRow,
  now: number,
): readonly [Tone, string] {
  if (NotAfter === undefined) {
    if (tls === "secret") return ["bad", "invalid"];
    return Failure === undefined ? ["busy", "pending"] : ["bad", "order failed"];
  }
  const remainingMs = Date.parse(NotAfter) - now;
  if (remainingMs <= 0) return ["bad", "expired"];
  if (Failure !== undefined) return ["bad", "renewal failed"];
  return HasProblem === true ? ["busy", "expires soon"] : ["good", "valid"];
}

function DownloadCa(): ReactNode {
  const { data } = useFetch("/skein/v1/ingress/ca");
  return (
    data !== undefined && (
      <button
        type="button"
        title="skein ingress ca > ingress-ca.pem"
        onClick={() => downloadFile("ingress-ca.pem", [data.Certificate])}
      >
        <Download /> Download internal CA
      </button>
    )
  );
}
