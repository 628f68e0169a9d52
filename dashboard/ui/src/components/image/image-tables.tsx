import { Package } from "lucide-react";
import type { ReactNode } from "react";
import type { ImageSummary } from "../../../../../model/image/api.ts";
import { groupTasksBy, isRunning } from "../../data/derive.ts";
import { useCluster } from "../../data/live.ts";
import { Badge, StackLink } from "../common.tsx";
import { formatBytes, pluralize } from "../format.ts";
import { Table } from "../table.tsx";
import { ActionMenu } from "../ui/action-menu.tsx";
import { EmptyState } from "../ui/layout.tsx";
import { HostLink, ServiceLinks, Timestamp } from "../volume/shared.tsx";
import { RemoveImage } from "./image-actions.tsx";
import { getImageKey, getImageName, type ServiceImage, shortenDigest } from "./images.ts";

interface ImageTableProps {
  readonly stored: readonly ImageSummary[];
  readonly used: readonly ServiceImage[];
}

export function StoredImageTable({ stored, used }: ImageTableProps): ReactNode {
  const runningDigests = new Set(used.map(({ digest }) => digest));
  const renderRow = (image: ImageSummary): ReactNode => (
    <tr key={getImageKey(image)}>
      <th scope="row">
        {getImageName(image)}
        <span className="cell-note">
          {image.Platforms.map(({ OS, Architecture, Variant }) =>
            [OS, Architecture, Variant].filter(Boolean).join("/"),
          ).join(", ")}
          {image.Source !== undefined && " · cached from a registry"}
          {image.Stack !== "" && (
            <>
              {" · stack "}
              <StackLink name={image.Stack} />
            </>
          )}
        </span>
      </th>
      <td>
        <Digest digest={image.Digest} />
      </td>
      <td>{formatBytes(image.Size)}</td>
      <td>
        <StoredCopies nodes={image.Nodes} />
      </td>
      <td>
        <ServiceLinks names={image.Services} />
      </td>
      <td>
        <Timestamp at={image.UpdatedAt} />
      </td>
      <td className="actions">
        <ActionMenu label={`Actions for ${getImageName(image)}`}>
          <RemoveImage image={image} isRunning={runningDigests.has(image.Digest) && image.Services.length > 0} />
        </ActionMenu>
      </td>
    </tr>
  );
  return (
    <Table
      columns={{
        Image: "4fr",
        Digest: "8rem",
        Size: "6rem",
        Copies: "2.2fr",
        "Used by": "2.2fr",
        Updated: "7.5rem",
        Actions: "3.5rem",
      }}
      rows={stored}
      renderRow={renderRow}
      empty={
        <EmptyState icon={Package} title="No images in the store">
          To run your own image without a registry, run <code>skein image push IMAGE</code>, or deploy a compose file
          with a <code>build</code> section from the CLI.
        </EmptyState>
      }
    />
  );
}

function StoredCopies({ nodes }: { readonly nodes: ImageSummary["Nodes"] }): ReactNode {
  const availableNodes = nodes.filter(({ Available }) => Available);
  const unavailableHostnames = nodes.filter(({ Available }) => !Available).map(({ Hostname }) => Hostname);
  return (
    <span className="link-list">
      {availableNodes.map(({ ID, Hostname }) => (
        <HostLink key={ID} id={ID} hostname={Hostname} />
      ))}
      {availableNodes.length === 0 && <Badge tone="bad">unavailable</Badge>}
      {unavailableHostnames.length > 0 && (
        <span className="soft">
          {unavailableHostnames.join(", ")}
          {availableNodes.length > 0 && " (unavailable)"}
        </span>
      )}
    </span>
  );
}

export function ServiceImageTable({ stored, used }: ImageTableProps): ReactNode {
  const tasks = groupTasksBy(useCluster(), "service");
  const imagesByDigest = new Map(stored.map((image) => [image.Digest, image]));
  const renderRow = ({ reference, name, digest, services }: ServiceImage): ReactNode => {
    const image = imagesByDigest.get(digest);
    const nodes = new Set(services.flatMap(({ ID }) => tasks.get(ID)?.filter(isRunning) ?? []).map(({ node }) => node));
    return (
      <tr key={reference}>
        <th scope="row">{name}</th>
        <td>{digest === "" ? <span className="soft">not pinned</span> : <Digest digest={digest} />}</td>
        <td>{image === undefined ? "Registry" : image.Source === undefined ? "Image store" : "Registry, cached"}</td>
        <td>{image && formatBytes(image.Size)}</td>
        <td>{pluralize(nodes.size, "node")}</td>
        <td>
          <ServiceLinks names={services.map(({ Spec }) => Spec.Name).sort()} />
        </td>
      </tr>
    );
  };
  const columns = {
    Image: "4fr",
    Digest: "8rem",
    Source: "9rem",
    Size: "6rem",
    "Running on": "7rem",
    "Used by": "3fr",
  };
  return <Table columns={columns} rows={used} renderRow={renderRow} empty="No services yet." />;
}

function Digest({ digest }: { readonly digest: string }): ReactNode {
  return <code title={digest}>{shortenDigest(digest)}</code>;
}
