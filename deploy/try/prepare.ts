import { buildFromSource } from "../../dashboard/server/source-build.ts";
import { buildDemoImages } from "../images/build.ts";
import { repositoryRoot } from "../lab/plan.ts";

// Runs during the image build, so that the container starts quickly and needs no network.

await buildDemoImages(() => undefined);
await buildFromSource(repositoryRoot, new AbortController().signal);
