import { type ReactNode, useLayoutEffect, useRef } from "react";
import { useLocation } from "wouter";
import { LazyBoundary } from "./components/boundary.tsx";
import { LoadingOrError } from "./components/common.tsx";
import { useClusterSelector } from "./data/live.ts";
import { SignInPage } from "./pages/sign-in.tsx";
import { Routes } from "./routes.tsx";
import { LossDialog } from "./shell/loss-dialog.tsx";
import { Notices } from "./shell/notices.tsx";
import { Sidebar } from "./shell/sidebar.tsx";
import { Topbar } from "./shell/topbar.tsx";
import "./shell/shell.css";

export function App(): ReactNode {
  const [path] = useLocation();
  const isSignedOut = useClusterSelector((cluster) => cluster.isSignedOut);
  const isLoaded = useClusterSelector((cluster) => cluster.isLoaded);
  const failure = useClusterSelector((cluster) => cluster.failure);
  const main = useRef<HTMLElement>(null);
  const page = path.split("/", 3).join("/");
  const previousPage = useRef(page);
  // Reset scroll position and focus when the page changes, but not when only its tab changes.
  useLayoutEffect(() => {
    if (previousPage.current === page) return;
    previousPage.current = page;
    main.current?.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [page]);
  if (isSignedOut) return <SignInPage />;
  return (
    <div className="frame">
      <a className="skip" href="#main">
        Skip to content
      </a>
      <Sidebar />
      <Topbar />
      <main id="main" ref={main} tabIndex={-1}>
        <LazyBoundary key={page}>{isLoaded ? <Routes /> : <LoadingOrError error={failure} />}</LazyBoundary>
      </main>
      <Notices />
      <LossDialog />
    </div>
  );
}
