import {
  Activity,
  Archive,
  Bell,
  Boxes,
  CalendarClock,
  Disc3,
  FileCog,
  Globe,
  HardDrive,
  KeyRound,
  Layers,
  LayoutDashboard,
  type LucideIcon,
  Network,
  Server,
  Users,
} from "lucide-react";

interface PageLink {
  readonly href: string;
  readonly name: string;
  readonly icon: LucideIcon;
  /** Additional search terms. */
  readonly keywords?: string;
}

/** The sidebar's groups of pages. The first group has no title. */
export const sections: readonly { readonly title: string; readonly links: readonly PageLink[] }[] = [
  { title: "", links: [{ href: "/", name: "Overview", icon: LayoutDashboard, keywords: "home health problems" }] },
  {
    title: "Workloads",
    links: [
      { href: "/stacks", name: "Stacks", icon: Layers, keywords: "compose" },
      { href: "/services", name: "Services", icon: Boxes, keywords: "containers" },
      { href: "/jobs", name: "Jobs", icon: CalendarClock, keywords: "cron schedule" },
      { href: "/routes", name: "Routes", icon: Globe, keywords: "certificates domains https ingress" },
    ],
  },
  {
    title: "Resources",
    links: [
      { href: "/volumes", name: "Volumes", icon: HardDrive, keywords: "storage" },
      { href: "/backups", name: "Backups", icon: Archive, keywords: "restore snapshots" },
      { href: "/images", name: "Images", icon: Disc3, keywords: "registry" },
      { href: "/networks", name: "Networks", icon: Network },
      { href: "/secrets", name: "Secrets", icon: KeyRound, keywords: "rotate" },
      { href: "/configs", name: "Configs", icon: FileCog },
    ],
  },
  {
    title: "Cluster",
    links: [
      { href: "/nodes", name: "Nodes", icon: Server, keywords: "join servers drain" },
      { href: "/alerts", name: "Alerts", icon: Bell, keywords: "webhooks notifications" },
      { href: "/activity", name: "Activity", icon: Activity, keywords: "audit log" },
      { href: "/access", name: "Access", icon: Users, keywords: "users tokens roles" },
    ],
  },
];

/** Returns the sidebar link of the section that contains this path. */
export function findSection(path: string): PageLink | undefined {
  const first = `/${path.split(/[/?]/)[1] ?? ""}`;
  const href = { "/tasks": "/services", "/deploy": "/stacks" }[first] ?? first;
  return sections.flatMap(({ links }) => links).find((link) => link.href === href);
}
