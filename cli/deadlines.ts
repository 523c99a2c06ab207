/**
 * The deadlines of the CLI that fail a command. Each comment says what is awaited, and what happens
 * on expiry. A name with `Stall` counts from the last progress. Deadlines that two components share are in `common/pure/limits.ts`.
 */
export const deadlines = {
  // ---- Connections ----

  /** A daemon answers again during a wait, which allows for a reboot. The command then fails, and the change goes on. */
  outageMs: 300_000,
  /**
   * A manager answers over TLS; without a quorum it refuses a token after 10 s. It then counts as unreachable. ssh has limits of
   * its own.
   */
  managerProbeMs: 12_000,
  /** The client's engine answers, which may include an ssh login. It then counts as unavailable. */
  enginePingMs: 20_000,
  /** Another command releases the file of the contexts. The command then fails. */
  settingsLockMs: 15_000,

  // ---- Clusters and nodes ----

  /** In `cluster up`, a host takes its next step towards being ready. The command then fails, and the next run continues. */
  hostStallMs: 90_000,
  /** A volume stays blocked, for longer than an election explains. `cluster rm` then fails. */
  blockedVolumeMs: 10_000,
  /** A replacement reports an error, which the end of the old task may still resolve, or a slow scheduler has yet to clear. The drain then fails. */
  stuckReplacementMs: 15_000,
  /** What keeps a last serving replica or a volume on a drained node goes away. The command then fails, and the drain goes on. */
  blockedDrainMs: 120_000,
  /** The floating addresses leave a drained node. The drain then fails. */
  addressMoveMs: 60_000,
  /** A standby advances towards being in sync after a drain. The drain then fails. */
  standbySyncStallMs: 300_000,
  /** A new floating address settles. `address add` then reports the state that it has. */
  addressAddMs: 60_000,

  // ---- Services and volumes ----

  /** A replica stays refused, for longer than the previous spec explains. The wait then fails. */
  refusedReplicaMs: 3000,
  /** The exit code of a one-off follows the end of its output, as after an election. `compose run` then fails. */
  exitCodeMs: 30_000,
  /** After an outage, the node of a volume reconnects. The removal of a stack then keeps the volume. */
  volumeNodeMs: 20_000,
  /** The repository lists a volume's snapshots before a deploy. The deploy then fails. */
  snapshotSearchMs: 70_000,
  /** A step of `volume standby` that copies nothing advances. The command then fails, and the change goes on. */
  standbyStallMs: 180_000,
} as const;
