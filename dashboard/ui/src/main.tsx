import { createRoot } from "react-dom/client";
import { App } from "./app.tsx";
import { live } from "./data/live.ts";
import { redeemLink } from "./data/session.ts";
import "./style.css";

void redeemLink().then(() => live.follow());
const root = document.getElementById("root");
if (root !== null) createRoot(root).render(<App />);
