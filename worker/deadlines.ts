/**
 * The deadlines of a worker that stop a container, fail a command or move data. Each comment says what is awaited, and what happens
 * on expiry. A name with `Stall` counts from the last progress. Deadlines that two components share are in `common/pure/limits.ts`.
 * Those that pass through `withStallLimit`, as all API requests and calls to nodes do, grow on a machine that is short of CPU.
 */
export const deadlines = {
  // ---- Disks ----

  /** Other work ends that has claimed the room which optional work needs. That work is then refused. */
  otherDiskWorkMs: 30_000,
  /** One kind of garbage is measured for work that waits. It is then deleted without knowing whether that suffices. */
  garbageMeasureMs: 3000,
  /** One kind of garbage is deleted. The next clean-up then begins beside it. */
  cleanUpMs: 300_000,

  // ---- Tasks ----

  /** A container exits after its stop signal, if its spec sets no grace period (swarm mode's default). It is then killed. */
  stopGraceMs: 10_000,
  /** The engine stops a container, beyond its grace period. The task is then reported as FAILED. */
  engineStopMs: 60_000,
  /** The routes and DNS records of a new container are in place. Its task then fails. */
  routedMs: 30_000,
  /**
   * After the daemon's start, a manager confirms a task without data, which it may have replaced. The task then restarts
   * unconfirmed.
   */
  restartConfirmationMs: 10_000,
  /** An engine that restarts answers again. The tasks without data whose processes have ended then get stand-ins. */
  engineRestartMs: 3000,
  /** Such a task works again after the engine's return. Its stand-in then replaces it. */
  engineReturnMs: 300_000,
  /** The engine starts a container again, counted from its first refusal. The next refusal then replaces the container. */
  startRefusedMs: 5000,
  /** An engine that shuts down stops answering. Until then it fails lookups of volumes, which blocks no task. */
  engineShutdownMs: 30_000,
  /** The host stops thrashing. A task is then killed, and another one after the same time. */
  thrashingMs: 10_000,
  /** A registry starts the pull of a tag that the node already has. The task then uses the node's image. */
  tagRefreshMs: 30_000,
  /** A holder that is up sends a pushed image, counted from the break after the last progress. The task or the release then fails. */
  imageResendMs: 60_000,
  /** Another node sends the layers of the image that a client's upload replaces. The client then sends them. */
  earlierImageStallMs: 15_000,
  /** The archive of a pushed image is written. It is then dropped, and written again later. */
  imageArchiveMs: 3_600_000,

  // ---- Networks and addresses ----

  /** A manager answers the lookup of a network for a plain container. The Docker command then fails. */
  attachMs: 10_000,
  /** The same for a name that this node does not know, which is probably not the cluster's. The engine then gets the request. */
  unknownNameMs: 2000,
  /** A program such as `ip` or `nft` ends. It is then killed, and the next pass repeats its work. */
  networkCommandMs: 20_000,
  /** A node that the managers have given up answers a probe. Connections to its containers are then reset. */
  peerSilenceMs: 20_000,
  /** Another node takes the floating addresses of a daemon that stops. The daemon then stops anyway. */
  addressHandOverMs: 6000,
  /** The daemon returns, as from a restart. The node then gives up its floating addresses. */
  addressLeaseSeconds: 15,
  /** The provider's program routes a floating address. It is then killed, and counts as failed. */
  addressProgramMs: 30_000,

  // ---- The proxy process ----

  /** A new proxy accepts a connection. The start then fails, and is repeated. */
  proxyStartMs: 20_000,
  /** A proxy sends its hello. The daemon then connects again, and kills the proxy after four such connections. */
  proxyHelloMs: 5_000,
  /** The proxy applies DNS records. The update then fails and is repeated, while new containers wait. */
  proxyNamesMs: 5_000,
  /** The connections of a replaced proxy of another protocol version end. They are then closed. */
  proxyReplacedMs: 3_600_000,

  // ---- Volumes and backups ----

  /** The node reads the files of a path for a plan. The copy then has no digest. */
  digestMs: 4000,
  /** The file system of a pair answers a read. The backup, move or command that needs it then fails. */
  pairReadMs: 60_000,
  /** Redis writes its dump for an export or a checkpoint. The copy is then taken with a warning. */
  memorySaveMs: 45_000,
  /** Redis writes its dump for a backup. The copy is then stored, and the backup fails. */
  backupSaveMs: 600_000,
  /** A backup's pause ends; `pauseLimitMs` adds time for the work. The containers then continue, and the backup fails. */
  pauseBaseMs: 120_000,
  /** The engine resumes a container after its pause. If the container is still frozen then, its backup or checkpoint fails. */
  resumeMs: 10_000,
  /** The most that `pauseLimitMs` allows. */
  pauseMaxMs: 3_600_000,
  /** The leader confirms that all nodes of a checkpoint have paused, for which a slow engine needs several calls. The containers then continue, and the checkpoint fails. */
  allPausedMs: 15_000,
  /** The leader asks about the log of a database that does not run. The node then forgets the location's keys. */
  logIdleMs: 120_000,
  /** A database's log is stored before its task stops, and again afterwards. The stop then goes on anyway. */
  lastLogRoundMs: 15_000,
  /** An exclusive lock goes, while the volume's tasks may be stopped. The backup then fails. */
  markerLockMs: 60_000,
  /** An exclusive lock goes, while the volume's tasks run. The backup then fails. */
  backupLockMs: 3_600_000,
  /** restic opens or creates a repository. It is then stopped, and its job fails. */
  backupOpenMs: 45_000,
  /** restic reads or writes. It is then stopped, and its job fails. */
  backupStallMs: 900_000,
  /** A database opens a port. Its dump is then loaded anyway. */
  dumpListenMs: 120_000,
  /** A temporary server shuts down. It is then killed, and its restore fails. */
  offlineStopMs: 300_000,
  /** A swap claims the staged files of a restore. They are then deleted. */
  stagedRestoreMs: 1_800_000,
  /** The node measures what uses its disks. The measurement then fails. */
  diskWalkMs: 1_800_000,
} as const;
