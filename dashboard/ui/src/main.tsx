// The shared styles come first, so that the styles of components can override them.
import "./style.css";
import { createRoot } from "react-dom/client";
import { App } from "./app.tsx";
import { live } from "./data/live.ts";
import { followOtherTabs, redeemLink } from "./data/session.ts";
import { watchHistoryTraversal } from "./service-form/history-traversal.ts";

watchHistoryTraversal();
followOtherTabs();
void redeemLink().then(() => live.follow());
const root = document.getElementById("root");
if (root !== null) createRoot(root).render(<App />);
