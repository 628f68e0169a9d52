import { defineDifferentialTests } from "./define-tests.ts";
import { quickSeeds } from "./seeds.ts";

defineDifferentialTests(quickSeeds);
