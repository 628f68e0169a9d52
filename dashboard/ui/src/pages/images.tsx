import { type ReactNode, useMemo } from "react";
import type { Service } from "../../../../model/api/responses.ts";
import { LoadingOrError } from "../components/common.tsx";
import { PruneImages } from "../components/image/image-actions.tsx";
import { ServiceImageTable, StoredImageTable } from "../components/image/image-tables.tsx";
import { imagesPath, listServiceImages } from "../components/image/images.ts";
import { Card, PageHeader } from "../components/ui/layout.tsx";
import { RequestErrors } from "../components/volume/shared.tsx";
import { useClusterSelector } from "../data/live.ts";
import { useRefreshingFetch } from "../data/refresh.ts";
import { useFetch } from "../data/use-fetch.ts";

export function ImagesPage(): ReactNode {
  const version = useClusterSelector(({ tables }) =>
    [...tables.service.values()].map(({ id, revision, image }) => id + revision + image).join(),
  );
  const storedImages = useRefreshingFetch(imagesPath, { version });
  // Fetch the services from the API, because the live stream omits the image digests.
  const services = useFetch<readonly Service[]>("/services", version);
  const serviceImages = useMemo(() => services.data && listServiceImages(services.data), [services.data]);
  return (
    <>
      <PageHeader title="Images" description="The cluster's built-in image store, and the images that services run." />
      {storedImages.data === undefined || serviceImages === undefined ? (
        <LoadingOrError error={storedImages.error || services.error} />
      ) : (
        <div className="storage-page">
          <RequestErrors errors={[storedImages.error, services.error]} />
          <Card
            title="Image store"
            description="Images pushed to the cluster or cached from a registry, with their compressed sizes."
            actions={<PruneImages images={storedImages.data} />}
          >
            <StoredImageTable stored={storedImages.data} used={serviceImages} />
          </Card>
          <Card
            title="Images in use"
            description="The current image of each service. Sizes are shown only for images in the store."
          >
            <ServiceImageTable stored={storedImages.data} used={serviceImages} />
          </Card>
        </div>
      )}
    </>
  );
}
