import { invariant } from './invariant.ts';

/**
 * The limits that several components share, or that must agree with a limit of another component.
 * Every other limit stands beside its user. A name's suffix gives its unit (`Bytes`, `Ms`); other
 * values are counts. A size or count is a maximum unless its comment says otherwise.
 */
export const limits = {
  // ---- Change sets and the store ----

  /** Operations in one change set. */
  setOps: 500,
  /** Encoded size of one change set. */
  setBytes: 262_144,
  /** Encoded size of a change set that only creates one secret or config. */
  blobSetBytes: 1_044_480,
  /** Snapshot records encoded or decoded in one event-loop iteration. */
  snapshotSliceRows: 100,
  /** Snapshot bytes encoded or decoded in one event-loop iteration. */
  snapshotSliceBytes: 524_288,
  /** Size of one snapshot record. */
  snapshotRecordBytes: 2_097_152,
  /** Store events at which the history is cut back to `watchQueueEvents`. Each keeps old rows in memory. */
  watchHistoryEvents: 8704,
  /** Store events queued for one watcher. A watcher that falls further behind must list again. */
  watchQueueEvents: 8192,

  // ---- Specs ----

  /** Encoded size of a service, node or cluster spec. */
  specBytes: 196_608,
  /** Encoded size of a network spec. Every assignment of a task on the network repeats the spec. */
  networkSpecBytes: 4096,
  /** Encoded size of the name and labels of a secret or config. */
  secretSpecBytes: 16_384,
  /** A secret's data must be smaller than this (Docker's limit). */
  secretBytes: 512_000,
  /** A config's data must be smaller than this (Docker's limit). */
  configBytes: 1_024_000,
  /** Replicas of one service. */
  serviceReplicas: 1_000_000,
  /** Runs of one job that may be active together with `shoal.cron.overlap=allow`. */
  jobRunsActive: 20,
  /** Time for which a node, and a manager, gives the same usage report to everyone who asks. */
  usageReuseMs: 1_000,
  /** Containers that a node measures for one usage report, each over its own engine connection. */
  usageBatch: 128,
  /** Series in a node's history, of 5.7 kB each. A service takes one for its tasks on the node, and one for its requests. */
  historySeries: 1000,
  /** Bytes of PEM in a route's TLS secret, in the ACME server's trusted CA, or in one response of an ACME server. */
  certificatePemBytes: 65_536,
  /** Networks of one service. */
  serviceNetworks: 100,
  /** Network attachments of one node. Removing a node releases all of them in one change set. */
  nodeAttachments: 400,

  // ---- Templates ----

  /**
   * Evaluation steps of one task's templated secrets and configs, or of `--format` for one object.
   */
  templateFileSteps: 500_000,
  /** Output of one task's templated secrets and configs, or of `--format` for one object. */
  templateFileBytes: 4_194_304,

  // ---- Control loop and deciders ----

  /** Interval of the control loop's full resync, which reconciles unchanged scopes too. */
  loopResyncMs: 60_000,
  /** Operations that a decider puts into one change set; normally far below `setBytes`. */
  deciderChunkOps: 100,

  // ---- Proposer ----

  /** Encoded size of one Raft entry (a batch of change sets). */
  entryBytes: 2_097_152,
  /** Operations in one Raft entry, unless a single change set has more. Fits a watcher's queue. */
  entryOps: 1024,
  /** Total size of the change sets that wait in the proposer. */
  proposerBytes: 33_554_432,
  /** How long a change set may wait for its outcome. The proposer adds time for slow durable writes. */
  proposerAgeMs: 20_000,

  // ---- Raft ----

  /** Size of a follower's unapplied entries. At this limit the follower accepts no more appends. */
  raftWaitingBytes: 268_435_456,
  /** Entries passed to the main thread and not yet applied, and their size (backpressure). */
  consensusCreditEntries: 1024,
  consensusCreditBytes: 4_194_304,

  // ---- Write-ahead log, snapshots and disk space ----

  /** Size of one WAL segment file. */
  walSegmentBytes: 16_777_216,
  /**
   * Log size that triggers a snapshot, provided the log costs as much to load as the last one. A restart
   * therefore replays about this much log, or as much as the snapshot's size.
   */
  snapshotLogBytes: 67_108_864,
  /**
   * Free space in the data root below which user writes are rejected, to leave space for the
   * cluster's own writes.
   */
  diskFreeBytesMin: 67_108_864,
  /** Free space at which user writes are accepted again. */
  diskFreeBytesAmple: 83_886_080,

  // ---- Managers: membership, consistency check, backup ----

  /** Size of a backup before encryption. The daemon and the CLI hold it in memory. */
  backupBytes: 1_073_741_824,

  // ---- Dispatcher and agent sessions ----

  /** The default of `--dispatcher-heartbeat`. */
  heartbeatPeriodMs: 5000,
  /** Heartbeat period of a node that stopped answering a peer's probes. */
  suspectHeartbeatMs: 1000,
  /** How long such a node has to respond, and the least time to reconnect to a new leader. */
  suspectGraceMs: 3000,
  /** Grace period of a silent node that answers probes, or that is one of many silent nodes. */
  nodeGraceMs: 30_000,
  /** How long a node is awaited after its silence was noticed: a pause of 20 s, and a reconnect. */
  nodePauseMs: 21_000,
  /** How many peers a node reports on. */
  reportedPeers: 4,
  /**
   * Worst-case time for a disconnected agent to find a live manager: its maximum backoff plus one
   * round of attempts.
   */
  sessionReturnMs: 15_000,
  /** How long workers have to reconnect to a restored cluster before they are marked down. */
  restoreGraceMs: 600_000,
  /** How long a client waits for a backup repository to respond; less than `clientAnswerMs`. */
  backupQueryMs: 50_000,
  /** Encoded size of the backup repository's location, password and environment. */
  backupRepositoryBytes: 32_768,
  /** Characters of a task's status message and of its error. Longer texts are truncated. */
  taskTextLength: 2048,
  /** Size of the request or the response of a call from a manager to a node. */
  nodeCallBytes: 524_288,
  /** Listening ports in a node's description. */
  hostListeners: 128,
  /** Byte streams that one node serves, and that one manager relays for one node. */
  nodeStreams: 256,
  /** How long a manager waits for a node to accept a byte stream. */
  streamOpenMs: 5000,
  /** Interval of a byte stream's pings, and the silence after which the stream fails. */
  streamPingMs: 1000,
  streamSilenceMs: 8000,
  /** Open connections of one `shoal port-forward`. */
  forwardedConnections: 100,

  // ---- Joining and node addresses ----

  /** Timeout of one request of a join. */
  joinAttemptMs: 5000,
  /** How long a manager waits for a leader before it rejects a join request: the loss of one, and a split vote. */
  joinLeaderMs: 4000,
  /** How long an admitted node has for its first session. Its entry is then removed. */
  failedJoinMs: 600_000,

  // ---- Certificates ----

  /** Initial and maximum backoff before a node retries a certificate request. */
  renewRetryMs: 200,
  renewRetryMsMax: 5000,
  /** Completed root CA rotations that a node may miss and still find the current root. */
  rootHistory: 32,

  // ---- RPC between nodes ----

  /** Size of one RPC message. */
  rpcMessageBytes: 1_048_576,
  /** Size at which a batch of rows is sent and another RPC message is started. */
  rpcBatchBytes: 262_144,
  /** Elements of one repeated field that the protobuf decoder accepts. */
  decodeElements: 100_000,
  /** Timeout for establishing an RPC connection. */
  rpcConnectMs: 3000,
  /** How long the handshake of an RPC or stream connection may go on once the manager's kernel has accepted it. */
  rpcHandshakeMs: 15_000,
  /** Default deadline of a unary RPC. */
  rpcUnaryMs: 30_000,
  /** Timeout of a ClientHello, and of the TLS handshakes that `rpcHandshakeMs` does not cover. */
  tlsHandshakeMs: 3000,
  /** Connections that have not sent their ClientHello yet, in total and per address. */
  rpcGreetings: 1024,
  rpcGreetingsPerAddress: 512,
  /** Listen backlog of the cluster port. */
  rpcBacklog: 511,
  /** Lifetime of a connection without a client certificate. */
  rpcJoiningMs: 10_000,

  // ---- Pushed images and registry logins ----

  /** Characters of a registry's user name and password together. */
  registryLoginLength: 16_384,

  // ---- Registry lookups ----

  /** Timeout of the registry lookup of a local image. A registry that needs longer counts as slow. */
  apiDistributionMs: 2000,

  // ---- Docker Engine client and executor ----

  /** Engine connections for short requests. */
  engineCallConnections: 64,
  /** Timeout for an engine ping and for opening the engine's event stream. */
  enginePingMs: 5000,
  /** Timeout of an engine request that starts or removes. A stop adds its grace period. */
  engineWorkMs: 180_000,
  /** Timeout for mounting the tmpfs of a task's secrets. The task then fails. */
  tmpfsMountMs: 10_000,
  /** Size of one engine response. */
  engineAnswerBytes: 67_108_864,
  /** Characters of one line in the engine's event or pull stream. */
  engineLineLength: 1_048_576,
  /** Idle time on the engine's event stream after which the engine is pinged. */
  engineQuietMs: 10_000,
  /** Containers that a node creates and starts concurrently. */
  launchTurns: 8,
  /** Containers that a node removes concurrently. */
  removalTurns: 16,
  /**
   * How long a start or removal counts against its concurrency limit, so that one hung container
   * does not block others.
   */
  engineTurnMs: 15_000,

  // ---- Node networking ----

  /** Interval at which a node reconciles the kernel's network state with the desired state. */
  networkReconcileMs: 30_000,
  /** Interval at which the connections of a draining task are counted. */
  connectionPollMs: 250,
  /** A connection whose last request was answered this long ago counts as idle. */
  connectionQuietMs: 1000,
  /**
   * Interval at which a node repeats its report of dead containers. Below conntrack's 30 s UDP
   * timeout.
   */
  peerReportMs: 10_000,
  /** Dead containers in one report to other nodes (about 7 KB). The managers propagate the rest. */
  peerReportIds: 256,

  // ---- HTTP routes in the proxy (docs/reference/http-proxy.md) ----

  /** Size of a request line or status line with its headers, and of a trailer section. */
  httpHeadBytes: 32_768,
  /** Header fields in one message. */
  httpHeaderFields: 200,
  /** Size of a route's own error page. */
  errorPageBytes: 32_768,
  /** Default timeout for a task's response headers, counted from the last byte of the request. */
  httpResponseMs: 120_000,
  /** The connections, and the requests in flight, that one client may have on a node whose proxy nears its capacity. */
  httpClientConnections: 512,

  // ---- Service logs ----

  /** Engine connections for container logs. Further log requests are rejected. */
  engineLogConnections: 512,
  /** How long the engine may take to start sending a container's log. */
  engineLogMs: 10_000,
  /** The length at which the engine splits a long log line. */
  engineLogCutBytes: 16_384,
  /** The length up to which a node joins the pieces of a line again. */
  logLineBytes: 262_144,
  /** Size of one log frame. Log drivers split lines at 1 MB at most. */
  engineLogPieceBytes: 524_288,
  /** Size at which a worker sends a batch of log lines. It buffers one more batch meanwhile. */
  logBatchBytes: 32_768,
  /** Notices about missing logs that are queued for one client. */
  logNotices: 256,
  /** How long a worker's call waits for space in a client's log queue before the worker retries. */
  logRoomMs: 10_000,
  /** Initial and maximum backoff before resuming an interrupted log stream. */
  logRetryMs: 250,
  logRetryMsMax: 4000,

  // ---- CLI ----

  /** Size of one API response that the CLI reads. */
  clientAnswerBytes: 268_435_456,
  /** How long the CLI waits for an unresponsive daemon. */
  clientAnswerMs: 60_000,
  /** Pause between a node's traffic reports while its routes are busy. */
  trafficReportMs: 500,
  /** Spec versions of all services in one traffic report. */
  trafficReportVersions: 2_048,
  /** Limits that one traffic report names as refusing clients. */
  trafficReportRefusals: 64,
} as const;

invariant(limits.setBytes < limits.entryBytes, 'an entry must hold the largest ordinary set');
invariant(
  2 * limits.walSegmentBytes <= limits.diskFreeBytesMin,
  'the WAL must have space to grow while user writes are rejected',
);
invariant(
  limits.diskFreeBytesMin < limits.diskFreeBytesAmple,
  'the disk space thresholds need hysteresis',
);
invariant(limits.blobSetBytes < limits.entryBytes, 'an entry must hold the largest set');
invariant(
  limits.configBytes + limits.secretSpecBytes + 4096 < limits.rpcMessageBytes,
  'a message must hold the largest config with its labels',
);
invariant(limits.specBytes < limits.setBytes, 'a set must hold the largest spec');
invariant(
  limits.rpcBatchBytes + 2 * limits.specBytes < limits.rpcMessageBytes,
  'a message must hold a batch and one row more, with spec and labels',
);
invariant(
  2 * limits.specBytes + limits.serviceNetworks * (limits.networkSpecBytes + 512) <
    limits.rpcMessageBytes,
  'a message must hold an assignment with all its networks',
);
invariant(
  limits.entryOps < limits.watchQueueEvents,
  'one entry must not overflow the queue of a watcher',
);
invariant(
  limits.watchQueueEvents < limits.watchHistoryEvents,
  'the history must cover a full watcher queue',
);
invariant(limits.entryBytes <= limits.consensusCreditBytes, 'credit must cover one entry');
invariant(
  limits.rpcBacklog < limits.rpcGreetingsPerAddress,
  'a full backlog of nodes behind one address must be accepted',
);
invariant(limits.joinAttemptMs < limits.rpcJoiningMs, 'a connection must outlast a join attempt');
invariant(
  limits.joinLeaderMs < limits.joinAttemptMs,
  'a joining node must receive the no-leader error before it times out',
);
invariant(
  2 * limits.snapshotLogBytes <= limits.raftWaitingBytes,
  'a starting follower must accept entries while it replays its log',
);
invariant(limits.enginePingMs < limits.engineQuietMs, 'a ping must end before the next one is due');
invariant(
  limits.launchTurns + limits.removalTurns < limits.engineCallConnections,
  'engine reads must not queue behind starts and removals',
);
invariant(limits.engineTurnMs < limits.engineWorkMs, 'a permit must not outlast its engine call');
invariant(
  limits.proposerAgeMs < limits.rpcUnaryMs,
  'an RPC must outlast the commit that it waits for',
);
invariant(
  limits.proposerAgeMs < limits.clientAnswerMs,
  'a client must outlast the commit it waits for',
);
invariant(
  limits.logBatchBytes + limits.engineLogPieceBytes + limits.logLineBytes < limits.rpcMessageBytes,
  'a message must hold a batch and one piece more',
);
invariant(limits.blobSetBytes < limits.rpcMessageBytes, 'a set must fit a message to the leader');
invariant(limits.blobSetBytes < limits.snapshotRecordBytes, 'a snapshot must hold the largest row');
invariant(limits.nodeCallBytes < limits.rpcMessageBytes, 'a message must hold a call to a node');
invariant(
  limits.logRoomMs < limits.rpcUnaryMs,
  'a wait for queue space must end before its call does',
);
invariant(limits.deciderChunkOps < limits.setOps, 'a chunk of decisions must fit one set');
invariant(limits.nodeAttachments < limits.setOps, 'the attachments of a node must fit one set');
