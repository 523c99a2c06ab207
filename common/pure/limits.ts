import { invariant } from './invariant.ts';

/**
 * Size limits, timeouts and intervals, grouped by subsystem. A name's suffix gives its unit
 * (`Bytes`, `Ms`, `Ticks`); other values are counts. A size or count is a maximum unless its
 * comment says otherwise.
 */
export const limits = {
  // ---- Change sets and the store ----

  /** Operations in one change set. */
  setOps: 500,
  /** Encoded size of one change set. */
  setBytes: 262_144,
  /** Encoded size of a change set that only creates one secret or config. */
  blobSetBytes: 1_044_480,
  /** Change sets in the timeline. The timeline also deduplicates retried change sets. */
  timelineSets: 10_000,
  /** Characters of text in the timeline, including a fixed overhead per record. */
  timelineBytes: 4_194_304,
  /** Changes that one timeline record lists. */
  timelineChanges: 8,
  /** What `shoal explain` lists: groups of waiting tasks, and tasks and suggested changes per group. */
  explainGroups: 50,
  explainTasks: 100,
  explainChanges: 3,
  /** Newest spec revisions of a service that are kept even if no task runs them. */
  specRevisions: 10,
  /** Snapshot records encoded or decoded in one event-loop iteration. */
  snapshotSliceRows: 100,
  /** Snapshot bytes encoded or decoded in one event-loop iteration. */
  snapshotSliceBytes: 524_288,
  /** Size of one snapshot record. */
  snapshotRecordBytes: 2_097_152,
  /** Watchers of one store. */
  watchers: 4096,
  /** Store events kept for watchers that resume. */
  watchHistoryEvents: 16_384,
  /** Store events queued for one watcher. A watcher that falls further behind must list again. */
  watchQueueEvents: 8192,
  /** Past events of one type that `GET /events` can replay. The engine keeps the same number. */
  eventMemory: 256,
  /** Events that a manager keeps until NATS has them. Older ones are replaced by a gap event. */
  natsBacklogEvents: 100_000,
  /** Characters of JSON in that backlog. */
  natsBacklogChars: 50_000_000,
  /** Characters of one attribute of a published event, so that no event exceeds a server's limit. */
  natsAttributeChars: 1024,
  /** Events that are sent to NATS before one acknowledgement. */
  natsBatchEvents: 256,
  /** The pause after a batch that is not full, in which the next batch gathers. */
  natsGatherMs: 25,
  /** Events that a stream created by Shoal retains. */
  natsStreamEvents: 1_000_000,
  /** How often an idle manager checks its NATS connection and reads the stream's end. */
  natsPollMs: 1000,
  /** How long the stream must stall before a follower publishes. */
  natsTakeoverMs: 3000,
  /** How long the leader leaves other managers to supply missing events before it publishes a gap. */
  natsGapDelayMs: 10_000,
  /** The longest pause between attempts to connect to NATS. */
  natsRetryMs: 2000,
  /** How long a NATS server may take to answer. */
  natsTimeoutMs: 5000,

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
  /** Newest runs of a job that are kept with their tasks, and so with their logs. */
  jobRunsKept: 5,
  /** Runs of one job that may be active together with `shoal.cron.overlap=allow`. */
  jobRunsActive: 20,
  /** Host names of one HTTP route. Let's Encrypt puts no more into one certificate. */
  routeHosts: 100,
  /** Length of an HTTP route's path prefix. */
  routePathChars: 256,
  /** Addresses and ranges in the list of trusted proxies. */
  trustedProxies: 256,
  /** Time that `shoal route inspect` waits for each node's report. */
  routeReportMs: 2_000,
  /** Time that `shoal top` waits for each node's report. */
  usageReportMs: 5_000,
  /** Time for which a node, and a manager, gives the same usage report to everyone who asks. */
  usageReuseMs: 1_000,
  /** Containers that a node measures for one usage report, each over its own engine connection. */
  usageBatch: 128,
  /** Time that a node waits for one reading. Engine 20.10 takes up to a second, because it collects at that interval. */
  usageEngineMs: 2_000,
  /** Pause between the first two readings of a container, whose difference is its CPU use. */
  usageFirstIntervalMs: 500,
  /** Age at which a container's reading is neither reported nor compared with a new one. */
  usageSampleAgeMs: 20_000,
  /** Bytes of PEM in a route's TLS secret, in the ACME server's trusted CA, or in one response of an ACME server. */
  certificatePemBytes: 65_536,
  /** Certificates that the leader orders or signs at the same time. */
  certificateOrders: 4,
  /** Delay after the first failed attempt to get a certificate. It doubles with each further one. Let's Encrypt allows five an hour. */
  certificateRetryFirstMs: 120_000,
  /** Longest delay between attempts to get a certificate, unless the CA asks for more. */
  certificateRetryMaxMs: 21_600_000,
  /** Longest delay that an ACME server can ask for with `Retry-After`. */
  acmeRetryAfterMaxMs: 604_800_000,
  /** How long the managers keep an ACME certificate that no route needs, so that redeploying a stack orders no new one. */
  certificateUnusedMs: 86_400_000,
  /** Deadline of one request to an ACME server. */
  acmeRequestMs: 30_000,
  /** Deadline of one attempt to complete an ACME order. */
  acmeAttemptMs: 300_000,
  /** How long an ACME order waits for a node to confirm that it answers the challenge. */
  acmeChallengeMs: 60_000,
  /** Networks of one service. */
  serviceNetworks: 100,
  /**
   * Published ports of one service. An update that replaces all of them must fit one change set.
   */
  servicePorts: 1000,
  /** Address pools from which a cluster allocates network subnets. */
  addressPools: 256,
  /** Network attachments of one node. Removing a node releases all of them in one change set. */
  nodeAttachments: 400,
  /** Encoded size of an attachment's spec. A node's attachments must fit one RPC message. */
  attachmentSpecBytes: 2048,

  // ---- Templates ----

  /** Evaluation steps of all templates in one task's container spec. */
  templateSpecSteps: 100_000,
  /** Output of all templates in one task's container spec. */
  templateSpecBytes: 1_048_576,
  /**
   * Evaluation steps of one task's templated secrets and configs, or of `--format` for one object.
   */
  templateFileSteps: 500_000,
  /** Output of one task's templated secrets and configs, or of `--format` for one object. */
  templateFileBytes: 4_194_304,
  /** Size of a string built by a template function. */
  templateStringBytes: 2_097_152,
  /**
   * Nesting of `if`, `with`, `range` and parentheses in a template. Each `else if` adds a level.
   */
  templateDepth: 200,

  // ---- Control loop and deciders ----

  /** Uncommitted change sets of the control loop. At this limit the loop stops deciding. */
  loopSetsInFlight: 256,
  /** How long the control loop runs deciders before it yields to the event loop. */
  loopSliceMs: 2,
  /** Smallest and largest number of rows that one decision may process. */
  loopBudgetRowsMin: 256,
  loopBudgetRowsMax: 65_536,
  /** Interval of the control loop's full resync, which reconciles unchanged scopes too. */
  loopResyncMs: 60_000,
  /** Pause between the parts of a full resync of a large store. */
  loopResyncRestMs: 100,
  /** Initial and maximum backoff before a scope is reconciled again after a rejected change set. */
  loopRetryMs: 20,
  loopRetryMsMax: 5000,
  /** Operations that a decider puts into one change set; normally far below `setBytes`. */
  deciderChunkOps: 100,
  /** Task addresses (about 135 bytes each) after which a decider starts another change set. */
  deciderChunkAddresses: 1000,
  /** Failed slots that an update's status lists. More failures exceed any `max-failure-ratio`. */
  updateFailedSlots: 5000,
  /** Moves in one rebalance. The plans of all its services must fit one change set. */
  rebalanceMoves: 400,

  // ---- Proposer ----

  /** Encoded size of one Raft entry (a batch of change sets). */
  entryBytes: 2_097_152,
  /** Operations in one Raft entry, unless a single change set has more. Fits a watcher's queue. */
  entryOps: 1024,
  /** Change sets that may wait in the proposer for their outcome. */
  proposerSets: 4096,
  /** Total size of the change sets that wait in the proposer. */
  proposerBytes: 33_554_432,
  /** How long a change set may wait for its outcome. */
  proposerAgeMs: 20_000,
  /** Full Raft entries that may be proposed and not yet resolved. */
  proposerEntries: 64,
  /** Raft entries in flight before the proposer holds back a partial batch to fill it up. */
  proposerSharedEntries: 1,
  /** Full batches that a follower may have in flight to the leader. */
  proposerForwards: 8,
  /** Batches in flight to the leader before a follower holds back a partial batch to fill it up. */
  proposerSharedForwards: 1,
  /** Delay before a follower resends change sets that did not reach the leader. */
  proposerRetryMs: 50,
  /** Maximum batching delay: how long a change set waits for others to share its Raft entry. */
  proposerGatherMs: 10,
  /** Maximum delay before the main thread reports its applied index to the consensus thread. */
  proposerReceiptMs: 50,
  /** How long writes and reads wait for a leader. After this long without one they fail at once. */
  leaderlessMs: 10_000,
  /** How far a change set's timestamp may exceed cluster time plus the leader's elapsed time. */
  wallAheadMs: 5000,
  /** Bytes of Raft entries or snapshot that the main thread applies before it yields. */
  applyTurnBytes: 131_072,
  /** How long the main thread applies entries before it yields. An entry is never split. */
  applyTurnMs: 2,

  // ---- Raft ----

  /** Duration of one Raft tick. */
  raftTickMs: 50,
  /** Election timeout. Raft randomizes it between this value and twice this value. */
  raftElectionTicks: 10,
  /** Interval of the leader's heartbeats. */
  raftHeartbeatTicks: 2,
  /** Size of the entries in one Raft message, unless a single entry is larger. */
  raftMessageBytes: 262_144,
  /** Unacknowledged append messages to one follower, and the size of their entries. */
  raftInflightMessages: 256,
  raftInflightBytes: 4_194_304,
  /** Size of a follower's unapplied entries. At this limit the follower accepts no more appends. */
  raftWaitingBytes: 268_435_456,
  /** Entries passed to the main thread and not yet applied, and their size (backpressure). */
  consensusCreditEntries: 1024,
  consensusCreditBytes: 4_194_304,

  // ---- Write-ahead log, snapshots and disk space ----

  /** Bytes that the WAL writes with one fsync (group commit). */
  walGroupBytes: 1_048_576,
  /** Size of one WAL segment file. */
  walSegmentBytes: 16_777_216,
  /** Entries that trigger a snapshot, provided they cost as much to load as the last snapshot. */
  snapshotEntries: 10_000,
  /**
   * Log size that triggers a snapshot on the same condition. A restart therefore replays about this
   * much log, or as much as the snapshot's size.
   */
  snapshotLogBytes: 67_108_864,
  /** Entries kept in the log after compaction, for followers that lag slightly. */
  snapshotTrailingEntries: 500,
  /**
   * Free space in the data root below which user writes are rejected, to leave space for the
   * cluster's own writes.
   */
  diskFreeBytesMin: 67_108_864,
  /** Free space at which user writes are accepted again. */
  diskFreeBytesAmple: 83_886_080,
  /** Interval at which free disk space is checked. */
  diskLookMs: 2000,

  // ---- Raft transport between managers ----

  /** Messages queued for one peer, and the size of their entries. Further messages are dropped. */
  peerQueueMessages: 4096,
  peerQueueBytes: 33_554_432,
  /** Frame size at which the transport stops batching Raft messages and starts another frame. */
  peerFrameBytes: 262_144,
  /** Size of one transport frame: the largest entry plus overhead. */
  peerFrameBytesMax: 4_194_304,
  /** How long a redundant Raft acknowledgement may wait to be sent along with another message. */
  peerEchoMs: 10,
  /** Size of one chunk of a snapshot transfer, and the timeout for the next chunk. */
  peerPieceBytes: 262_144,
  peerPieceMs: 10_000,
  /** How long the receiver may take to persist a completely transferred snapshot. */
  peerStoreMs: 60_000,
  /** A peer counts as crashed if all its connections close and none is back within this time. */
  peerPartedMs: 20,
  /** How long `peerPartedMs` is suspended after a certificate renewal, when peers reconnect. */
  peerRenewalMs: 1000,
  /** Initial and maximum backoff before reconnecting to a peer. */
  peerRedialMs: 20,
  peerRedialMsMax: 1000,
  /** Timeout for connecting to a peer. */
  peerDialMs: 2000,
  /** Interval and timeout of keepalive pings on a peer connection. */
  peerKeepaliveMs: 1000,
  /**
   * Incoming peer connections, in total and per address. A peer uses one for Raft messages and one
   * per snapshot.
   */
  peerConnections: 256,
  peerConnectionsPerAddress: 64,
  /** How long a connecting peer has to send its first message. */
  peerHelloMs: 5000,
  /** How long rejections of peers are aggregated before they are counted and logged. */
  peerRefusalsMs: 10_000,
  /** Interval at which managers removed by a forced recovery are dialled, to notify them. */
  peerFormerMs: 5000,

  // ---- Managers: membership, consistency check, backup ----

  /** How long removing a demoted node waits for it to leave the Raft group. */
  demotionMs: 5000,
  /** How long a leader that shuts down waits for the leadership transfer. */
  leaderHandOverMs: 2000,
  /** State checksums that a manager keeps for itself and for each peer, to compare them. */
  stateChecksKept: 16,
  /**
   * How long a manager whose state checksum differs from the leader's waits for the other managers'
   * checksums.
   */
  stateVotesMs: 10_000,
  /** Size of a backup before encryption. The daemon and the CLI hold it in memory. */
  backupBytes: 1_073_741_824,
  /** How long a manager may take to make a backup; less than `clientAnswerMs`. */
  backupMs: 50_000,

  // ---- Dispatcher and agent sessions ----

  /** The default of `--dispatcher-heartbeat`. */
  heartbeatPeriodMs: 5000,
  /** Heartbeat period of a node that stopped answering a peer's probes. */
  suspectHeartbeatMs: 1000,
  /** How long such a node has to respond, and the least time to reconnect to a new leader. */
  suspectGraceMs: 3000,
  /** Grace period of a silent node that answers probes, or that is one of many silent nodes. */
  nodeGraceMs: 30_000,
  /** How many peers a node reports on. */
  reportedPeers: 4,
  /** How long a manager without a leader keeps serving agent sessions. */
  sessionsLeaderlessMs: 2000,
  /**
   * Worst-case time for a disconnected agent to find a live manager: its maximum backoff plus one
   * round of attempts.
   */
  sessionReturnMs: 15_000,
  /** How long workers have to reconnect to a restored cluster before they are marked down. */
  restoreGraceMs: 600_000,
  /**
   * How long a node's Docker Engine may be unavailable before its tasks are rescheduled. Longer
   * than an engine restart or upgrade.
   */
  engineAwayMs: 300_000,
  /** Encoded size of a node's description, which every manager stores. */
  nodeDescriptionBytes: 65_536,
  /** Volume moves, restores and backups with stopped tasks that the leader runs at once. */
  volumeOperations: 4,
  /** How long a move retries while a node or a stream is down, and how many such outages it survives. */
  moveOutageMs: 60_000,
  moveOutages: 10,
  /** Directories that a move's source remembers in order to notice renames. Beyond that it compares more files by content. */
  moveDirectories: 200_000,
  /** How long a backup may keep containers paused. */
  backupPauseMs: 120_000,
  /** How long restic may take to open or create a repository. */
  backupOpenMs: 45_000,
  /** A restic that reads and writes next to nothing for this long is stopped. */
  backupStallMs: 900_000,
  /** Backups that the leader runs at once. Fewer than `volumeOperations`, so that a move need not wait for them. */
  volumeBackups: 3,
  /** How long one backup may take. */
  backupRunMs: 86_400_000,
  /** How long the tasks may be stopped for a backup. */
  backupStoppedMs: 3_600_000,
  /** How long a client waits for a backup repository to respond; less than `clientAnswerMs`. */
  backupQueryMs: 50_000,
  /** Encoded size of the backup repository's location, password and environment. */
  backupRepositoryBytes: 32_768,
  /** Encoded size of the list of volumes in a node's description. */
  volumeInventoryBytes: 32_000,
  /** How long a node walks its volumes for one request. Sizes that take longer are left out. */
  volumeMeasureMs: 5_000,
  /** How long the engine may take to delete a volume. */
  volumeRemovalMs: 3_600_000,
  /** How long a manager waits for a node to list and measure its volumes. */
  volumeInspectMs: 8000,
  /** How long a manager waits for a node to remove a volume. With `volumeInspectMs` it is less than `clientAnswerMs`. */
  volumeRemoveMs: 45_000,
  /** Characters of a task's status message and of its error. Longer texts are truncated. */
  taskTextLength: 2048,
  /** Endpoints of one service that are sent to a node. */
  endpointSetTasks: 8192,
  /** Calls in flight from one manager to one node. */
  nodeCalls: 32,
  /** Size of the request or the response of a call from a manager to a node. */
  nodeCallBytes: 524_288,
  /** Byte streams that one node serves, and that one manager relays for one node. */
  nodeStreams: 256,
  /** A node refuses the streams of workers while it serves this many, which leaves room for managers. */
  nodeWorkerStreams: 128,
  /** Log and statistics streams that one node serves. A read-only token can open them, so they must leave room for exec and images. */
  nodeReaderStreams: 112,
  /** Unread bytes in one direction of a byte stream. */
  streamWindowBytes: 2_097_152,
  /** Size of the request that opens a byte stream. */
  streamRequestBytes: 65_536,
  /** How long a manager waits for a node to accept a byte stream. */
  streamOpenMs: 5000,
  /** Interval of a byte stream's pings, and the silence after which the stream fails. */
  streamPingMs: 1000,
  streamSilenceMs: 8000,
  /** How long an exec or a copy waits for its timeline entry to be committed. */
  taskAccessRecordMs: 1000,

  // ---- Joining and node addresses ----

  /** Timeout of a join request to one manager, after which the node tries the next address. */
  joinAttemptMs: 5000,
  /** How long a manager waits for a leader before it rejects a join request. */
  joinLeaderMs: 3000,
  /** How long `swarm join` waits for the node's roles to start. They keep starting afterwards. */
  joinWaitMs: 20_000,
  /** Manager addresses that a node may be given to join or reconnect. */
  joinRemotes: 64,
  /** Interval at which a node checks whether its own address has changed. */
  addressLookMs: 2000,
  /**
   * How long a node waits to learn the address that the cluster has for it before it reports its
   * own.
   */
  addressHearMs: 5000,
  /** Addresses of a node, besides its data path address, that are sent to the other nodes. */
  peerAddresses: 8,
  /**
   * Host routes, addresses and resolvers that a node reports. It checks its own bridges against all
   * of them.
   */
  hostNetworks: 256,
  /** Interval at which a node polls its host's routes, addresses and resolvers. */
  hostNetworksPollMs: 10_000,

  // ---- Certificates ----

  /** Initial and maximum backoff before a node retries a certificate request. */
  renewRetryMs: 200,
  renewRetryMsMax: 5000,
  /** Longest time between two checks of the certificate against the wall clock, which may jump. */
  certificateCheckMs: 60_000,
  /**
   * Shortest time between scheduled renewals. With a wrong clock a new certificate may be due at
   * once.
   */
  certificateRenewalGapMs: 300_000,
  /**
   * Window over which nodes spread their renewals after the cluster's certificate policy changed.
   */
  certificateSpreadMs: 2000,
  /**
   * Shortest time between unscheduled renewals. The session's manager may lag behind the one that
   * signs.
   */
  certificateRepeatMs: 1000,
  /** How long a node is without a session before it checks whether it missed a root CA rotation. */
  certificateProbeMs: 3000,
  /** How long a root CA rotation waits for nodes that are down. */
  rootRotationGraceMs: 30_000,
  /** Completed root CA rotations that a node may miss and still find the current root. */
  rootHistory: 32,

  // ---- RPC between nodes ----

  /** Size of one RPC message. */
  rpcMessageBytes: 1_048_576,
  /** Size at which a batch of rows is sent and another RPC message is started. */
  rpcBatchBytes: 262_144,
  /** Bytes buffered for one RPC stream. */
  rpcStreamBytes: 2_097_152,
  /** Encoded size of an RPC error. A larger error is sent without its fields. */
  rpcErrorBytes: 4096,
  /** Nesting depth that the protobuf decoder accepts. */
  decodeDepth: 32,
  /** Elements of one repeated field that the protobuf decoder accepts. */
  decodeElements: 100_000,
  /** Initial and maximum backoff before an RPC client reconnects. */
  rpcRedialMs: 100,
  rpcRedialMsMax: 1000,
  /** Timeout for establishing an RPC connection. */
  rpcConnectMs: 3000,
  /** Default deadline of a unary RPC. */
  rpcUnaryMs: 30_000,
  /** Timeout of the TLS handshake on a manager's cluster port. */
  tlsHandshakeMs: 3000,
  /** Size of the TLS ClientHello, which selects the server that handles the connection. */
  tlsHelloBytes: 16_384,
  /** Connections that have not sent their ClientHello yet, in total and per address. */
  rpcGreetings: 1024,
  rpcGreetingsPerAddress: 512,
  /** Listen backlog of the cluster port. */
  rpcBacklog: 511,
  /** Node connections to one manager. */
  rpcConnections: 20_000,
  /** Connections without a client certificate (joining nodes), in total and per address. */
  rpcJoiningConnections: 256,
  rpcJoiningConnectionsPerAddress: 32,
  /** Lifetime of a connection without a client certificate. */
  rpcJoiningMs: 10_000,
  /** Calls in flight on one connection, with and without a client certificate. */
  rpcCallsPerConnection: 1024,
  rpcJoiningCalls: 8,
  /** Calls in flight on one shared stream. At this limit the server stops reading the stream. */
  rpcCallsPerStream: 64,
  /**
   * HTTP/2 memory of one connection, with and without a client certificate. Above it new calls are
   * rejected.
   */
  rpcSessionMegabytes: 64,
  rpcJoiningSessionMegabytes: 8,
  /** Idle time before an RPC client sends a keepalive ping, and the ping's timeout. */
  rpcKeepAliveMs: 2000,
  rpcKeepAliveAnswerMs: 1500,
  /** Idle time before an RPC server sends a keepalive ping, and the ping's timeout. */
  rpcServerKeepAliveMs: 10_000,
  rpcServerKeepAliveAnswerMs: 5000,

  // ---- Pushed images and registry logins ----

  /** Registry logins of a cluster. */
  registryLogins: 100,
  /** Characters of a registry's user name and password together. */
  registryLoginLength: 16_384,
  /** Pushed tags of a cluster. */
  pushedTags: 1000,
  /** Versions of a pushed tag that are kept besides those that a service uses. */
  pushedVersions: 3,
  /** Nodes that one push copies to at the same time. */
  pushFanOut: 4,
  /** Holders that a node tries for one image. */
  imageSources: 8,
  /** Shortest time between two progress messages of an image transfer. */
  imageProgressMs: 1000,
  /** Time for the engine to save or load one image. */
  imageTransferMs: 3_600_000,
  /** Size of the manifest or the index in an image archive. */
  imageManifestBytes: 1_048_576,

  // ---- Remote API ----

  /** API tokens in a cluster. */
  apiTokens: 1000,
  /** Open connections to `--api-addr`. */
  remoteConnections: 2048,
  /** Open connections to `--api-addr` from one client address. */
  remoteConnectionsPerAddress: 256,
  /** Size of a remote request's headers. */
  remoteHeadBytes: 131_072,
  /** Requests of one remote connection that may wait for their responses. One more closes the connection. */
  remotePipelined: 16,
  /** How long a connection may stay open without an authenticated request. */
  remoteAnonymousMs: 30_000,
  /** How long a manager may take to confirm a token with the quorum. */
  remoteVerifyMs: 10_000,
  /** Interval at which the tokens of open connections are checked again. */
  remoteRecheckMs: 1000,
  /** Failed logins of one client address within `remoteFailureWindowMs`. Further ones get status 429. */
  remoteFailures: 10,
  remoteFailureWindowMs: 60_000,
  /** Client addresses whose failed logins are counted in one window. Failures of further addresses get status 429. */
  remoteFailureAddresses: 1000,

  // ---- HTTP API ----

  /** Size of a request's headers. Registry credentials in headers reach 20 KB. */
  apiHeadBytes: 1_048_576,
  /** Size of a JSON request body. */
  apiBodyBytes: 4_194_304,
  /** Nesting depth of a JSON request body. */
  apiJsonDepth: 64,
  /** How long the API may take to start its response to a cluster request. */
  apiRequestMs: 20_000,
  /** How long after the daemon's start the API holds requests while the node resumes its swarm. */
  apiStartupHoldMs: 5000,
  /** Rows of a list response that are encoded without yielding. */
  apiListSliceRows: 200,
  /** Slices of list responses encoded in one event-loop iteration, across all clients. */
  apiListRenders: 4,
  /**
   * Polls per second by clients that wait for a service to converge, and the longest delay of a
   * poll above that rate.
   */
  waitingLooks: 100,
  waitingLookMsMax: 2_000,
  /** Timeout of an engine request whose result is optional for the API's response. */
  apiEngineMs: 5000,
  /** Timeout of an engine request whose result the API's response needs. */
  apiEngineAnswerMs: 60_000,
  /** How often `/_ping` asks the engine for its API versions, and the timeout of that request. */
  apiEngineProbeMs: 5000,
  apiEnginePingMs: 1000,
  /** Idle keep-alive connections to the engine for read-only requests, and their idle timeout. */
  apiEngineIdleConnections: 32,
  apiEngineIdleMs: 500,
  /**
   * Interval at which the API checks whether a client that half-closed a raw stream has
   * disconnected.
   */
  apiGoneClientMs: 1000,

  // ---- Registry lookups ----

  /** Timeout of a registry lookup through the engine. */
  apiDistributionMs: 2000,
  /**
   * Timeout of a registry lookup if the image is known to come from that registry, or the registry
   * is known to be slow.
   */
  apiDistributionSlowMs: 15_000,
  /** How long a registry is skipped after it failed to respond. */
  registrySilentMs: 10_000,
  /** Registries whose responsiveness the daemon tracks. */
  registriesKnown: 64,
  /** Pending lookups for one registry, and concurrent lookups on a responsive registry. */
  registryLookups: 256,
  registryLookupsAtOnce: 4,

  // ---- Docker Engine client and executor ----

  /** Engine connections for short requests. */
  engineCallConnections: 64,
  /** Engine connections for long requests: container stops and image pulls. */
  engineWaitConnections: 256,
  /** Engine connections for event streams and pings, which must not queue behind other requests. */
  engineStreamConnections: 16,
  /** Timeout for an engine ping and for opening the engine's event stream. */
  enginePingMs: 5000,
  /** Timeout of a read-only engine request. */
  engineAnswerMs: 60_000,
  /** Timeout of an engine request that creates, starts or removes. A stop adds its grace period. */
  engineWorkMs: 180_000,
  /** Size of one engine response. */
  engineAnswerBytes: 67_108_864,
  /** Characters of one line in the engine's event or pull stream. */
  engineLineLength: 1_048_576,
  /** Idle time on the engine's event stream after which the engine is pinged. */
  engineQuietMs: 10_000,
  /** Initial and maximum backoff before reconnecting to the engine. */
  engineBackoffMs: 100,
  engineBackoffMsMax: 10_000,
  /** Containers inspected concurrently while listing. */
  engineInspectFanOut: 16,
  /**
   * How long the executor waits for a container to exit after it left a network, the usual cause.
   */
  engineSettleMs: 1000,
  /** Executor events queued for the agent. On overflow they are replaced by one `resync` event. */
  executorQueueEvents: 4096,
  /** Containers that a node creates and starts concurrently. */
  launchTurns: 8,
  /** Containers that a node removes concurrently. */
  removalTurns: 16,
  /**
   * How long a start or removal counts against its concurrency limit, so that one hung container
   * does not block others.
   */
  engineTurnMs: 15_000,

  // ---- Image pulls ----

  /** How long an image pull may make no progress. */
  enginePullSilenceMs: 300_000,
  /**
   * Initial and maximum interval of pull progress reports. Each report is a write per waiting task.
   */
  pullProgressMs: 1000,
  pullProgressMsMax: 30_000,
  /** Image layers whose bytes are counted in a pull's progress. */
  pullProgressLayers: 256,
  /** How long the executor caches that an image is present, and the size of that cache. */
  engineImageSeenMs: 5000,
  engineImagesSeen: 1024,
  /**
   * How long a registry may take to start the pull of a tag that the node already has, and how long
   * it is skipped after a timeout.
   */
  tagRefreshMs: 30_000,
  tagRefreshPauseMs: 60_000,

  // ---- Node networking ----

  /** Timeout and output size of an external command such as `ip` or `nft`. */
  commandMs: 20_000,
  commandOutputBytes: 268_435_456,
  /** Interval at which a node reconciles the kernel's network state with the desired state. */
  networkReconcileMs: 30_000,
  /** Interval of the much cheaper check that the node's nftables rules still exist. */
  networkRulesCheckMs: 2000,
  /** Shortest pause between two network reconcile passes. */
  networkPassGapMs: 100,
  /** Interval at which a node checks whether the proxy has bound or lost a published port. */
  boundPortsPollMs: 1000,
  /** Interval at which a node with encrypted networks checks that its WireGuard device exists. */
  wireGuardPollMs: 2000,
  /**
   * How long a bridge is kept after a container requested it. Also the pause after a failed
   * reconcile pass.
   */
  bridgeSpareMs: 3000,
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

  // ---- Proxy ----

  /** Concurrent connections through the proxy. Further connections are reset. */
  proxyConnections: 50_000,
  /** Timeout for connecting to one endpoint. The last attempt gets twice as long. */
  proxyDialMs: 1_000,
  /** Endpoints that the proxy tries for one connection. */
  proxyDialAttempts: 8,
  /** Endpoints that the load balancer examines for one pick. */
  proxyPickScan: 64,
  /** Concurrent UDP flows through the proxy. A further flow evicts the one idle longest. */
  proxyUdpFlows: 8_192,
  /** Idle timeout of a UDP flow. */
  proxyUdpIdleMs: 60_000,
  /** Datagrams queued on one UDP socket of the proxy. Further datagrams are dropped. */
  proxyUdpQueue: 64,
  /** Bytes that the proxy relays between two garbage collections of its read buffers. */
  proxyCollectBytes: 4_194_304,
  /** Size of one frame between the daemon and the proxy process. */
  proxyFrameBytes: 16_777_216,
  /** Daemon requests in flight to the proxy process. */
  proxyRequests: 256,
  /** Tasks whose connections a daemon drains concurrently. */
  proxyDrains: 10_000,
  /** Size of the endpoint sets after which an update of DNS records continues in another frame. */
  proxyNamesPartBytes: 1_048_576,
  /** Size at which the proxy process rotates its log file. One old file is kept. */
  proxyLogBytes: 262_144,

  // ---- HTTP routes in the proxy (docs/reference/http-proxy.md) ----

  /** Concurrent client connections to the HTTP and HTTPS ports. Further connections are closed. */
  httpConnections: 50_000,
  /** Requests in flight to tasks. Further requests get 503. */
  httpRequests: 50_000,
  /** Size of a request line or status line with its headers, and of a trailer section. */
  httpHeadBytes: 32_768,
  /** Header fields in one message. */
  httpHeaderFields: 200,
  /** Size of the line that begins a chunk of a chunked body. */
  httpChunkLineBytes: 256,
  /** Interim (1xx) responses to one request. */
  httpInterimResponses: 8,
  /** Size of a request body that the proxy keeps so that it can repeat the request. */
  httpRetryBodyBytes: 65_536,
  /** Times that the proxy repeats a request that it has already sent. */
  httpResends: 2,
  /** Consecutive failed requests that eject a task. */
  httpEjectFailures: 5,
  /** Duration of a task's first ejection. It doubles with each further one. */
  httpEjectFirstMs: 500,
  /** Duration of a task's longest ejection. */
  httpEjectMaxMs: 15_000,
  /** Idle HTTP/1.1 connections that the proxy keeps to one task. */
  httpPoolConnections: 256,
  /** Idle timeout of such a connection. With the sweep's delay it stays below the 5 s after which many servers close it. */
  httpPoolIdleMs: 2_000,
  /** Timeout for a TLS handshake, for the first request of a connection, and for the rest of any request's headers. */
  httpHeadMs: 10_000,
  /** Idle timeout of a client's connection between requests, and of an HTTP/2 connection to a task. */
  httpKeepAliveMs: 75_000,
  /** Timeout for a client that neither continues its request body, nor reads the response, nor closes a finished connection. */
  httpStallMs: 60_000,
  /** Timeout for a task's response headers, counted from the last byte of the request. */
  httpResponseMs: 120_000,
  /** Idle timeout of a response body, a WebSocket or a gRPC call. */
  httpStreamIdleMs: 3_600_000,
  /** Idle timeout of a request whose client has closed its sending side. */
  httpHalfClosedMs: 10_000,
  /** Interval at which the proxy checks the timeouts above. Each may expire up to two intervals late. */
  httpSweepMs: 1_000,
  /** Certificates that the proxy keeps parsed. It parses any other again on its next handshake. */
  httpTlsContexts: 1_000,
  /** Concurrent streams of one HTTP/2 connection. */
  http2Streams: 100,
  /** Bytes that a peer may send on one HTTP/2 stream before the proxy has passed them on. */
  http2StreamWindowBytes: 131_072,
  /** Memory of one HTTP/2 connection beyond which it takes no new stream. */
  http2SessionBytes: 32_000_000,
  /** Streams that an HTTP/2 client may reset at once before its connection is closed. */
  http2ResetBurst: 1_000,
  /** Streams that an HTTP/2 client may reset each second in the long run. */
  http2ResetsPerSecond: 100,
  /** Size at which the access log is rotated. One old file is kept. */
  httpAccessLogBytes: 67_108_864,
  /** Size of the access log lines at which the proxy writes them. */
  httpAccessLogBatchBytes: 65_536,
  /** Time after which the proxy writes a smaller batch of access log lines. */
  httpAccessLogFlushMs: 1_000,

  // ---- DNS server ----

  /** Size of one DNS query, and of one UDP response from the cluster's records. */
  dnsMessageBytes: 1_232,
  /** Encoded responses from the cluster's records that the DNS server caches. */
  dnsCachedResponses: 4_096,
  /** DNS queries in flight to upstream servers, in total and per container. */
  dnsForwards: 512,
  dnsForwardsPerClient: 128,
  /** Upstream servers that one DNS query is sent to. */
  dnsUpstreams: 3,
  /** TCP connections to the DNS server, in total and per container. */
  dnsConnections: 512,
  dnsConnectionsPerClient: 64,

  // ---- Service logs ----

  /** Engine connections for container logs. Further log requests are rejected. */
  engineLogConnections: 512,
  /** How long the engine may take to start sending a container's log. */
  engineLogMs: 10_000,
  /** Idle timeout of a container log that is read without `follow`. */
  engineLogSilenceMs: 60_000,
  /** Size of one log frame. Engines split lines at 16 KiB, log drivers at 1 MB at most. */
  engineLogPieceBytes: 524_288,
  /** Size at which a worker sends a batch of log lines. It buffers one more batch meanwhile. */
  logBatchBytes: 32_768,
  /** Log bytes queued for one slow client; one more batch may exceed it. */
  logQueueBytes: 262_144,
  /** Clients that read logs from one manager. */
  logReaders: 128,
  /** Log subscriptions that one manager relays for other managers. */
  logRelays: 256,
  /** Task logs read concurrently for one subscription. Other tasks wait. */
  logReads: 256,
  /** Notices about missing logs that are queued for one client. */
  logNotices: 256,
  /** How long a node may be unavailable before clients that read its logs are notified. */
  logNodeMs: 5000,
  /** How long a worker's call waits for space in a client's log queue before the worker retries. */
  logRoomMs: 10_000,
  /** Initial and maximum backoff before resuming an interrupted log stream. */
  logRetryMs: 250,
  logRetryMsMax: 4000,

  // ---- shoal doctor ----

  /** How long a node records the probes of one `shoal doctor` run. */
  doctorRecordingMs: 10_000,
  /** Concurrent `shoal doctor` recordings on one node. */
  doctorRecordings: 8,

  // ---- CLI ----

  /** Size of one API response that the CLI reads. */
  clientAnswerBytes: 268_435_456,
  /** How long the CLI waits for an unresponsive daemon. */
  clientAnswerMs: 60_000,
  /** Size of one log line that the CLI reassembles. */
  clientLogFrameBytes: 4_194_304,
  /** Size of one `--env-file`. */
  clientEnvFileBytes: 1_048_576,
  /** How long shell completion waits for object names. */
  clientCompletionMs: 300,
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
  limits.logBatchBytes + limits.engineLogPieceBytes < limits.rpcMessageBytes,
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
