import { lazy, type ReactNode } from "react";
import { Route, Switch } from "wouter";
import { NotFound } from "./components/common.tsx";
import { type NamedKind, useResource } from "./data/lookup.ts";
import { OverviewPage } from "./pages/overview.tsx";

/* Every page except the overview is loaded on demand, to keep the first page small. */

const AccessPage = lazy(async () => ({ default: (await import("./pages/access.tsx")).AccessPage }));
const ActivityPage = lazy(async () => ({ default: (await import("./pages/activity.tsx")).ActivityPage }));
const AlertsPage = lazy(async () => ({ default: (await import("./pages/alerts.tsx")).AlertsPage }));
const BackupsPage = lazy(async () => ({ default: (await import("./pages/backups.tsx")).BackupsPage }));
const DeployPage = lazy(async () => ({ default: (await import("./pages/deploy.tsx")).DeployPage }));
const ImagesPage = lazy(async () => ({ default: (await import("./pages/images.tsx")).ImagesPage }));
const JobsPage = lazy(async () => ({ default: (await import("./pages/jobs.tsx")).JobsPage }));
const NodePage = lazy(async () => ({ default: (await import("./pages/node.tsx")).NodePage }));
const NodesPage = lazy(async () => ({ default: (await import("./pages/nodes.tsx")).NodesPage }));
const ResourcePage = lazy(async () => ({ default: (await import("./pages/resources.tsx")).ResourcePage }));
const ResourcesPage = lazy(async () => ({ default: (await import("./pages/resources.tsx")).ResourcesPage }));
const RoutesPage = lazy(async () => ({ default: (await import("./pages/routes.tsx")).RoutesPage }));
const ServicePage = lazy(async () => ({ default: (await import("./pages/service.tsx")).ServicePage }));
const ServicesPage = lazy(async () => ({ default: (await import("./pages/services.tsx")).ServicesPage }));
const StackPage = lazy(async () => ({ default: (await import("./pages/stack.tsx")).StackPage }));
const StackRevisionPage = lazy(async () => ({
  default: (await import("./pages/stack-revision.tsx")).StackRevisionPage,
}));
const StacksPage = lazy(async () => ({ default: (await import("./pages/stacks.tsx")).StacksPage }));
const TaskPage = lazy(async () => ({ default: (await import("./pages/task.tsx")).TaskPage }));
const VolumePage = lazy(async () => ({ default: (await import("./pages/volume.tsx")).VolumePage }));
const VolumesPage = lazy(async () => ({ default: (await import("./pages/volumes.tsx")).VolumesPage }));
const ServiceFormPage = lazy(async () => ({ default: (await import("./service-form/page.tsx")).ServiceFormPage }));

export function Routes(): ReactNode {
  return (
    <Switch>
      <Route path="/" component={OverviewPage} />
      <Route path="/services">{() => <ServicesPage />}</Route>
      <Route path="/services/new">{() => <ServiceFormPage />}</Route>
      <Route path="/services/:id/edit">
        {() => <ObjectResolver kind="service" render={(id) => <ServiceFormPage id={id} />} />}
      </Route>
      <Route path="/services/:id/:tab?">
        {({ tab }) => <ObjectResolver kind="service" render={(id) => <ServicePage id={id} tab={tab ?? "summary"} />} />}
      </Route>
      <Route path="/stacks">{() => <StacksPage />}</Route>
      <Route path="/stacks/:name/history/:number">
        {({ number }) => <StackRevisionPage stack={getNameFromUrl()} number={Number(number)} />}
      </Route>
      <Route path="/stacks/:name/:tab?">{({ tab }) => <StackPage name={getNameFromUrl()} tab={tab ?? "map"} />}</Route>
      <Route path="/deploy">{() => <DeployPage />}</Route>
      <Route path="/routes">{() => <RoutesPage />}</Route>
      <Route path="/jobs">{() => <JobsPage />}</Route>
      <Route path="/nodes">{() => <NodesPage />}</Route>
      <Route path="/nodes/:id">{() => <ObjectResolver kind="node" render={(id) => <NodePage id={id} />} />}</Route>
      <Route path="/tasks/:id/:tab?">{({ id, tab }) => <TaskPage id={id} tab={tab ?? "logs"} />}</Route>
      {(["network", "secret", "config"] as const).map((kind) => (
        <Route<{ id?: string }> key={kind} path={`/${kind}s/:id?`}>
          {(params) =>
            params.id === undefined ? (
              <ResourcesPage kind={kind} />
            ) : (
              <ObjectResolver kind={kind} render={(id) => <ResourcePage kind={kind} id={id} />} />
            )
          }
        </Route>
      ))}
      <Route path="/volumes">{() => <VolumesPage />}</Route>
      <Route path="/volumes/:name/:tab?">{({ tab }) => <VolumePage name={getNameFromUrl()} tab={tab} />}</Route>
      <Route path="/backups">{() => <BackupsPage />}</Route>
      <Route path="/images">{() => <ImagesPage />}</Route>
      <Route path="/alerts">{() => <AlertsPage />}</Route>
      <Route path="/activity/:tab?">{({ tab }) => <ActivityPage tab={tab ?? "changes"} />}</Route>
      <Route path="/access">{() => <AccessPage />}</Route>
      <Route>
        <NotFound kind="page" />
      </Route>
    </Switch>
  );
}

/** Resolves the name or ID in the URL, so that pages deal only with IDs. */
function ObjectResolver({
  kind,
  render,
}: {
  readonly kind: NamedKind;
  readonly render: (id: string) => ReactNode;
}): ReactNode {
  const idOrName = getNameFromUrl();
  return render(useResource(kind, idOrName)?.id ?? idOrName);
}

/** Decodes the name here, because it may contain any character and the router decodes only some. */
function getNameFromUrl(): string {
  const segment = location.pathname.split("/")[2] ?? "";
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment; // A malformed URL matches no object, and the page reports that.
  }
}
