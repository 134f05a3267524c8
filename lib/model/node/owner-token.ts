/**
 * A local run gives its embedded nodes a random token in this variable, and sends it in this header. The token saves a
 * node the lookup of its caller's user, whose cost grows with the number of sockets on the machine.
 */
export const OWNER_TOKEN = { variable: "NOMOS_RUN_OWNER_TOKEN", header: "x-nomos-run-owner" } as const;
