/**
 * The deadlines of a manager that stop a container, fail a command or move data. Each comment says what is awaited, and what happens
 * on expiry. A name with `Stall` counts from the last progress. Deadlines that two components share are in `common/pure/limits.ts`.
 * Those that pass through `withStallLimit`, as all API requests and calls to nodes do, grow on a machine that is short of CPU.
 */
export const deadlines = {
  // ---- Tasks and nodes ----

  /** A node's engine is unavailable, for longer than a restart or an upgrade takes. The node's tasks are then replaced. */
  engineAwayMs: 300_000,
  /** A suspect that has returned reports the containers that it has lost, and gets traffic again. Its stand-ins then stop. */
  nodeReturnMs: 5000,
  /** The same, counted from the stand-in's start, for a node whose status keeps changing. */
  standInMs: 60_000,
  /** An impaired node starts a task. The task then moves, if a healthy node fits. */
  impairedStartMs: 10_000,
  /** The replacement of a drained task runs. The old task then stops, unless it is a last serving replica that another node could take. */
  drainReplacementMs: 60_000,
  /** The replacement in a rebalance advances in its start. It is then stopped, and the old task stays. */
  rebalanceStallMs: 300_000,
  /** The scheduler confirms the node that a rebalance chose. The replacement is then given up. */
  chosenNodeMs: 10_000,
  /** An old task stops, counted from the start of the restart delay; a grace period adds time. Its replacement then starts, unless a volume holds it. */
  oldTaskStopMs: 60_000,
  /** A paused or stalled node starts a global service's new task, for longer than an engine restart. The update then moves on to other nodes. */
  updateNodeAwayMs: 60_000,
  /** A node acknowledges that a task has left its endpoint set. The task is then stopped without that node's word. */
  endpointRemovalMs: 2_000,
  /** The same while another task of the service serves, so that the wait causes no downtime. */
  endpointRemovalMsMax: 10_000,
  /** The manager of an attached one-off's client renews its lease. The one-off is then removed. */
  oneOffLeaseMs: 60_000,
  /** A ready node without a session opens one. A call to the node then fails. */
  nextSessionMs: 3000,
  /** A node says which of its attached containers run. All of them then count as running, and `network rm` is refused. */
  attachmentReportMs: 10_000,
  /** A node that is not down opens a stream. The command or the job then fails. */
  slowStreamMs: 30_000,
  /** A demoted node leaves the Raft group. A removal or a promotion that waits for it is then refused. */
  demotionMs: 15_000,
  /** The leader answers forwarded change sets. Those whose own timeout has not passed are then sent again. */
  forwardMs: 25_000,
  /** The nodes complete a stage of a switch of encryption. A test then fails, and any other stage is a problem. */
  meshStageMs: 60_000,
  /** A node checks a new floating address. The node then counts as unchecked. */
  addressCheckMs: 8000,

  // ---- Steps on nodes (`runStep`) ----

  /** A step gets past transient errors. Time in which its node is suspect does not count. Its operation then fails. */
  stepStallMs: 60_000,
  /** The same for a job that runs and fails, as on a repository that is out of reach. */
  failedJobMs: 10_000,
  /** A step that keeps tasks stopped gets past its interruptions, counted from the first of a series, or its stalled node answers. It then fails, and the tasks start again. */
  blockingStallMs: 40_000,

  // ---- Deploys and images ----

  /** A request that changes a stack advances. The leader then takes its lock away, and the request fails. */
  stackLockMs: 90_000,
  /** The one-offs end that a deploy would disturb, counted from its start. The deploy then fails without a change. */
  oneOffWaitMs: 600_000,
  /** Another task of a removed stack stops. The removal then waits only for the users of its volumes, as long as their grace periods. */
  stackStopMs: 35_000,
  /** A stack's removal takes its next step. It then fails, and can be repeated. */
  removalStallMs: 55_000,
  /** A node says whether it has an image that no registry offers. It then counts as lacking the image. */
  imageSearchMs: 5000,
  /** A node or a registry says which digest an image has. The image then stays unpinned until the next attempt. */
  imagePinMs: 30_000,
  /** A node lists a repository's tags. The newer tags are then unknown. */
  tagListMs: 35_000,
  /** A node says whether it has an image. Its last answer then stands. */
  spareCheckMs: 10_000,
  /** A node pulls a spare image. Other images then go first. */
  sparePullMs: 1_800_000,
  /** A majority of the managers stores an uploaded file tree; its size adds time. The upload then fails. */
  treeCopiesMs: 45_000,
  /** A node reads an image that is to be pushed. The push then fails. */
  imageReadMs: 600_000,
  /** A node fetches an image. The next call then continues with the layers that the engine has kept. */
  imageFetchMs: 3_600_000,
  /** A node inspects the image that a release replaces. The release then goes on without knowing its volumes. */
  formerImageMs: 10_000,
  /** The plan of an image update pulls a database's image to read its version. It then asks the user instead. */
  plannedPullMs: 25_000,
  /** A node estimates its part of a checkpoint. The plan then says that it cannot tell. */
  checkpointEstimateMs: 10_000,

  // ---- Volumes and moves ----

  /** A node lists and measures its volumes. A list then names the node as silent, and a command that needs its copy fails. */
  volumeInspectMs: 8000,
  /** A node checks and deletes every file of a volume. The removal then fails, as it does at once if the node's session ends. */
  volumeRemoveMs: 3_600_000,
  /** The stopping tasks of a volume end. An export then treats the volume as in use. */
  exportStopMs: 25_000,
  /** The destination of a move pulls an image. The move then begins without it. */
  movePullMs: 900_000,

  // ---- Standbys ----

  /** A node answers a call at the start or the end of a conversion. The call then fails. */
  conversionCallMs: 60_000,
  /** A node that is down or reports an error recovers. The conversion then fails. */
  conversionTroubleMs: 60_000,
  /** The home mounts the new pair. The conversion then fails. */
  conversionMountMs: 300_000,
  /** A standby stays behind. Another node then gets a new standby. */
  standbyAwayMs: 600_000,
  /** The home's engine is unavailable, for longer than a restart takes. The standby then becomes the home. */
  homeEngineAwayMs: 30_000,
  /** The home's disk is detached, for longer than its setup takes. The standby then becomes the home. */
  homeDiskAwayMs: 5000,
  /** The home is down while the managers have a quorum. Its standby then cuts a link that still stands, and takes over. */
  homeDownMs: 60_000,
  /** The standby catches up before a swap. The swap then fails. */
  swapStallMs: 300_000,
  /** A step of a swap ends while the tasks are stopped. The swap then fails. */
  swapStoppedMs: 60_000,

  // ---- Backups and restores ----

  /** A backup or a check of the repository ends. It then fails. The node ends one that stalls much sooner. */
  backupRunMs: 86_400_000,
  /** The other volumes of a set are ready for their pause. Those that are ready then pause without them. */
  backupGatherMs: 600_000,
  /** A node answers about a database's log, or ships it at once. A backup is then no base, and a restore goes by the stored end. */
  logRoundMs: 60_000,

  /** The work ends for which such a backup waits. A scheduled backup then gives up until its next time. */
  backupWaitMs: 1_800_000,
  /** The tasks that a move, a restore or a backup has stopped run again. Releases, jobs and the next backup then go on without them. */
  resumeMs: 120_000,
  /** A backup with stopped tasks ends. It then fails, and the tasks start again. */
  backupStoppedMs: 3_600_000,
  /** The node of a volume returns during a cluster's restore, as after a reboot. That volume's restore then fails. */
  restoreNodeMs: 300_000,
  /** The restored services start, counted from the last one that was let go. The restore then ends without them. */
  restoreStartStallMs: 300_000,
} as const;
