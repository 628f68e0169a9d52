import { expect, test } from "vitest";
import type { Context } from "../../command.ts";
import { findLocalDocker } from "./docker.ts";

test.each(["ssh://m1.test", "ssh://m2.test/run/skein/skein.sock"])(
  "selects the local engine without running docker when DOCKER_HOST is the cluster at %s",
  async (DOCKER_HOST) => {
    const environment = { DOCKER_HOST, DOCKER_CONFIG: "/nonexistent", PATH: "/nonexistent" };
    // The cast is safe, because the code under test reads only these fields.
    const context = { environment, api: { endpoint: "ssh://m1.test" } } as unknown as Context;
    expect((await findLocalDocker(context)).host).toBe("unix:///var/run/docker.sock");
  },
);
