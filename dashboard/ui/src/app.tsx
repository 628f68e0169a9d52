import { type ReactNode, useEffect, useLayoutEffect, useRef, useState } from "react";
import { Link, useLocation } from "wouter";
import { LazyBoundary } from "./components/boundary.tsx";
import { LoadingOrError } from "./components/common.tsx";
import { formatTimeSpan } from "./components/format.ts";
import { Search } from "./components/search.tsx";
import { useClusterSelector } from "./data/live.ts";
import { navigationLinks, useRole } from "./data/navigation.ts";
import { getAuthHeaders, signOut } from "./data/session.ts";
import { SignInPage } from "./pages/sign-in.tsx";
import { Routes } from "./routes.tsx";

export function App(): ReactNode {
  const [path] = useLocation();
  const caller = useClusterSelector((cluster) => cluster.caller);
  const isSignedOut = useClusterSelector((cluster) => cluster.isSignedOut);
  const isLoaded = useClusterSelector((cluster) => cluster.isLoaded);
  const failure = useClusterSelector((cluster) => cluster.failure);
  const mayDeploy = useRole("deploy");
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
    <>
      <a className="skip" href="#main">
        Skip to content
      </a>
      <header>
        <Link href="/" className="brand">
          <img src="/icon.svg" alt="" width="22" height="22" /> Skein
        </Link>
        <nav aria-label="Main navigation">
          {navigationLinks.map(([href, name]) => (
            <Link key={href} href={href} aria-current={isActiveLink(path, href) ? "page" : undefined}>
              {name}
            </Link>
          ))}
        </nav>
        <Search />
        {mayDeploy && (
          <Link href="/deploy" className="button">
            Deploy
          </Link>
        )}
        <ThemeToggle />
        {caller !== undefined && (
          <span className="soft who">
            {caller.name} · {caller.role}
          </span>
        )}
        {location.protocol === "https:" && getAuthHeaders()["authorization"] !== undefined && (
          <button type="button" className="quiet" onClick={signOut}>
            Sign out
          </button>
        )}
      </header>
      <ConnectionBanner />
      <main id="main" ref={main} tabIndex={-1}>
        <LazyBoundary key={page}>{isLoaded ? <Routes /> : <LoadingOrError error={failure} />}</LazyBoundary>
      </main>
    </>
  );
}

function isActiveLink(path: string, href: string): boolean {
  return href === "/" ? path === "/" : path.replace(/^\/(?:stacks|tasks)\//, "/services/").startsWith(href);
}

/** Shows a banner when the data is stale or the cluster has no leader. */
function ConnectionBanner(): ReactNode {
  const disconnectedSince = useClusterSelector((cluster) => cluster.disconnectedSince);
  const leaderless = useClusterSelector((cluster) => cluster.leaderless?.reason);
  const [now, setNow] = useState(Date.now);
  useEffect(() => {
    if (disconnectedSince === undefined) return;
    const timer = setInterval(() => setNow(Date.now()), 1_000);
    return () => clearInterval(timer);
  }, [disconnectedSince]);
  if (disconnectedSince !== undefined) {
    return (
      <p className="notice" role="status">
        Connection lost. Last updated {formatTimeSpan(Math.max(0, now - disconnectedSince))} ago. Reconnecting…
      </p>
    );
  }
  return leaderless === undefined ? undefined : (
    <p className="notice" role="status">
      {leaderless}
    </p>
  );
}

const themes = ["light dark", "light", "dark"] as const;
const themeNames = { "light dark": "Auto", light: "Light", dark: "Dark" } as const;

function ThemeToggle(): ReactNode {
  const [theme, setTheme] = useState(
    () => themes.find((item) => item === localStorage.getItem("theme")) ?? "light dark",
  );
  useEffect(() => {
    document.documentElement.style.colorScheme = theme;
    localStorage.setItem("theme", theme);
  }, [theme]);
  const next = themes[(themes.indexOf(theme) + 1) % themes.length] ?? "light dark";
  return (
    <button type="button" className="quiet" aria-label={`Theme: ${themeNames[theme]}`} onClick={() => setTheme(next)}>
      {themeNames[theme]}
    </button>
  );
}
