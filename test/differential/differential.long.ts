import { defineDifferentialTests } from "./define-tests.ts";
import { longSeeds, parseSeeds } from "./seeds.ts";

/* Compares Skein with Docker Swarm on random command sequences. */

defineDifferentialTests(parseSeeds(process.env["SEEDS"] ?? longSeeds));
