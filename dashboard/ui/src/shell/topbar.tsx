import { Monitor, Moon, Rocket, Sun } from "lucide-react";
import { type ReactNode, useEffect, useState } from "react";
import { Link } from "wouter";
import { useRole } from "../data/navigation.ts";
import { ClusterName } from "./cluster-name.tsx";
import { Search } from "./search.tsx";
import { Drawer } from "./sidebar.tsx";

export function Topbar(): ReactNode {
  const mayDeploy = useRole("deploy");
  return (
    <header className="topbar">
      <Drawer />
      <ClusterName />
      <Search />
      {mayDeploy && (
        <Link href="/deploy" className="button">
          <Rocket /> Deploy
        </Link>
      )}
      <ThemeToggle />
    </header>
  );
}

const themes = [
  { scheme: "light dark", name: "Auto", icon: Monitor },
  { scheme: "light", name: "Light", icon: Sun },
  { scheme: "dark", name: "Dark", icon: Moon },
] as const;

function ThemeToggle(): ReactNode {
  const [theme, setTheme] = useState(
    () => themes.find(({ scheme }) => scheme === localStorage.getItem("theme")) ?? themes[0],
  );
  useEffect(() => {
    document.documentElement.style.colorScheme = theme.scheme;
    localStorage.setItem("theme", theme.scheme);
  }, [theme]);
  const next = themes[themes.indexOf(theme) + 1] ?? themes[0];
  const label = `Theme: ${theme.name}`;
  return (
    <button type="button" className="quiet icon" aria-label={label} title={label} onClick={() => setTheme(next)}>
      <theme.icon />
    </button>
  );
}
