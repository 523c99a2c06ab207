/**
 * The deadlines of the daemon and its API that fail a command or stop a container. Each comment says what is awaited, and what happens
 * on expiry. A name with `Stall` counts from the last progress. Deadlines that two components share are in `common/pure/limits.ts`.
 * Those that pass through `withStallLimit`, as all API requests and calls to nodes do, grow on a machine that is short of CPU.
 */
export const deadlines = {
  // ---- Requests to the API ----

  /** A cluster request ends, or commits a change. It then fails with "context deadline exceeded". */
  apiRequestMs: 20_000,
  /** The same for a request that waits for nodes: a join, the doctor, a one-off, or a change of a stack. */
  longRequestMs: 55_000,
  /** A manager makes a backup of the cluster's state. The request then fails. */
  backupMs: 50_000,
  /** The engine answers a request whose result the API's response needs. The request then fails. */
  engineAnswerMs: 60_000,
  /** The quorum confirms a token. The request is then refused. */
  tokenCheckMs: 10_000,
  /** A manager confirms its quorum for a client that chooses a manager. The client then tries another. */
  quorumMs: 2000,
  /** A restarted node resumes its swarm, counted from the daemon's start. Requests are then no longer held, and fail. */
  startupHoldMs: 20_000,
  /** The same for the requests by which `shoal` reads a node's state. It then shows `pending`, or tries another manager. */
  startupStateMs: 5000,
  /** One address of a container accepts a forwarded connection. The next address is then tried, or the connection fails. */
  forwardConnectMs: 3000,
  /** A node answers a request of the dashboard's terminal. The terminal then fails. */
  terminalRequestMs: 15_000,

  // ---- Membership ----

  /** The roles of a node that has joined advance in their start. The join then fails, and goes on in the background. */
  joinStallMs: 20_000,
  /** At a leave, a container whose task the journal has lost exits after its stop signal. It is then killed. */
  leaveStopMs: 60_000,
} as const;
