import { defineDifferentialTests } from "./define-tests.ts";
import { longSeeds, parseSeeds } from "./seeds.ts";

defineDifferentialTests(parseSeeds(process.env["SEEDS"] ?? longSeeds));
