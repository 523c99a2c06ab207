// The cluster levels and their features. The client reads them too, to refuse what a cluster is too old for.

/**
 * A cluster level: one version of the state machine's behaviour. A released level never changes;
 * new behaviour needs a new level.
 */
interface Level {
  readonly level: number;
  /** The release that introduced the level. */
  readonly release: string;
  /** What this level adds to the previous one. */
  readonly story: string;
}

/** Every level that this version can apply, oldest first. */
export const levels: readonly Level[] = [
  {
    level: 1,
    release: '0.1.0',
    story:
      'Clusters, authorities, nodes, services, networks and tasks; reads, claims, terms and buckets.',
  },
  {
    level: 2,
    release: '0.2.0',
    story:
      'Secrets, configs, attachments, tunnel addresses and networks other than ingress; a new task changes the buckets of what it uses.',
  },
  {
    level: 3,
    release: '0.3.0',
    story:
      "Volumes with their homes, operations and backups; a service's volume settings; stacks and their releases; notifiers; the monitor role.",
  },
  {
    level: 4,
    release: '0.4.0',
    story:
      "Restarts in place; the host names and image volumes of a stack's slots; vanished data; volume imports; the origin of a stack; checks of backups, accepted risks, and the restore of a whole cluster.",
  },
  {
    level: 5,
    release: '0.5.0',
    story:
      'The machine that holds a node; the ports on which hosts listen; a host process that takes the memory; what a backup holds, and whether it is read back; steps of cluster time; suspect and impaired nodes.',
  },
  {
    level: 6,
    release: '0.6.0',
    story:
      'An image that is pinned after its tasks have started; spare copies of pulled images; image updates.',
  },
  {
    level: 7,
    release: '0.7.0',
    story:
      'The name of the cluster; the nodes that need a reboot; operations that wait for each other; the deletion of kept logs.',
  },
  {
    level: 8,
    release: '0.8.0',
    story:
      'A release that runs a job or takes a one-way step requires its checkpoint. A release records the way back from such a step.',
  },
];

/** The level of the last release. No node or client of an earlier one is served, and no running cluster has a lower level. */
export const floorLevel = 7;

export const floorRelease = '0.7.0';

/** The refusal of a node that is older than the last release, with both ways to upgrade it. */
export function belowFloor(subject: string): string {
  return `${subject} runs a release of Shoal before ${floorRelease}: upgrade every node to ${floorRelease} first, or stop the daemons of all nodes, install the new release on each, and start them again (containers keep running)`;
}

/** The level that introduced each feature. Code gates a feature by its name here, never by a number. */
export const featureLevel = {
  /** Everything that the first release stores. */
  base: 1,
  /** A release that recreates a service applies its dormant labels. */
  appliedLabels: 7,
  apiTokens: 2,
  attachments: 2,
  autolock: 2,
  autoscaling: 3,
  balancing: 2,
  /** Nodes renew their certificates and follow a rotation of the root CA. */
  certificateRotation: 2,
  /** The labels of `ComposeLabel`, the start condition `started`, and tmpfs options. */
  composeBehaviours: 3,
  containerOptions: 2,
  /** Log rotation, and the removal of unused images. */
  diskCare: 3,
  doctor: 2,
  /** File trees and the seeds of volumes. */
  fileTrees: 3,
  fullTemplates: 2,
  jobs: 2,
  /** Drains that start a replacement first, and rebalancing. */
  moves: 2,
  /** Networks other than ingress, tunnel addresses, and ingress ports other than TCP. */
  networks: 2,
  notifiers: 3,
  pushedImages: 2,
  /** A new task changes the buckets of the secrets, configs and networks that it uses. */
  referenceBuckets: 2,
  /** A drain for a reboot keeps every task with local data on its node. */
  reboots: 3,
  registryLogins: 2,
  /** Stacks and their releases. */
  releases: 3,
  /** The labels of `GuardLabel`, the PROXY protocol on the HTTP ports, and the setting of a client's connections. */
  routeGuards: 3,
  routes: 2,
  /** Secrets and configs. */
  secrets: 2,
  /** A task with a `shoal.*` label needs a node that knows such labels. */
  shoalLabels: 2,
  startOrder: 2,
  /** Updates that are judged by their traffic, and canaries. */
  trafficRollouts: 3,
  /** Numbers above 2^53 - 1 in a service's spec. */
  wideIntegers: 2,
  /** Tokens with the role `monitor`, which an older manager would take for `read-only`. */
  monitorRole: 3,
  /** A spec records that its networks came as `ServiceSpec.Networks`. */
  legacyNetworks: 3,
  /** Every node resolves the host names of tasks. */
  hostNames: 3,
  volumes: 3,
  /** The agent restarts the container of a release's task, which keeps its files. */
  restartsInPlace: 4,
  /** A slot of a release's service keeps its host name and the volumes that its image declares. */
  slotIdentities: 4,
  /** Extra replicas stay off the data of an exclusive service. */
  singleWriters: 4,
  /** A task waits when the data of its volume has vanished. */
  vanishedData: 4,
  /** A stack records the repository and commit that it was deployed from. */
  stackOrigins: 4,
  volumeImports: 4,
  /** The results of checks and prunes of a repository, and the length of a backup's pause. */
  backupCare: 4,
  /** A restore keeps the files that it replaces. */
  restoreUndo: 4,
  /** A verdict counts unanswered and 4xx requests, and an untried canary gets all requests. */
  clientVerdicts: 4,
  /** Accepted risks, and the schedule of volumes without their own. */
  risks: 4,
  /** The progress of a restore from the backup location, and rehearsals. */
  clusterRestores: 4,
  /** A task's output and the codes of a task's error, a failed volume operation and a held update are stored apart from their sentences. */
  statusCodes: 4,
  /** A node waits for a task's ports, and the task's status says what it has seen. */
  readiness: 4,
  /** The labels of `VerbLabel`: a stopped service, and an image that the next release looks up again. */
  composeVerbs: 4,
  /** Labels take every form of a duration, such as `1d`. */
  durationForms: 4,
  /** The jobs of `shoal compose run`. */
  oneOffs: 4,
  /** Services that need each other run on one node, and move together. */
  placementGroups: 4,
  /** A container shares the namespaces or volumes of another, has no network, or has hooks. */
  sharedContainers: 4,
  /** Project paths keep their owners, and nested ones share a copy. */
  composeMounts: 4,
  /** An unchanged copy of a project's files gets a new home when its node is lost. */
  copyFailover: 4,
  /** All traffic between nodes can be encrypted. */
  encryptedMesh: 4,
  /** Nodes report the peers that they cannot reach. */
  provenPaths: 4,
  /** A route for the requests that match no host. */
  defaultRoute: 4,
  floatingAddresses: 4,
  /** DNS-01 challenges, and the CA's renewal hints. */
  dnsChallenges: 4,
  /** Tokens that are limited to stacks, and the owners of what they upload. */
  stackTokens: 4,
  /** Nodes report the ports on which their hosts listen. */
  hostListeners: 5,
  /** A release tries its quiet routes, and stores the results. */
  routeProbes: 5,
  /** A drain for a reboot stops the tasks with local data last. */
  preparedReboots: 5,
  /** An announced problem records its cause. */
  problemCauses: 5,
  /** Nodes report the databases in their containers. */
  seenDatabases: 5,
  /** A stack records its data, the volumes of its images, and the answers of its latest release. */
  dataRecords: 5,
  /** A seed records the stack whose deploy has sent it. */
  seedStacks: 4,
  /** A pushed image records the inputs of its build. */
  buildKeys: 4,
  /** Stacks that expire. */
  previews: 4,
  /** Nodes report memory pressure. */
  memoryPressure: 4,
  /** A report of memory pressure names a cause outside the tasks. */
  hostMemoryCause: 5,
  /** A volume has a second copy on another node, which takes over. */
  standbys: 4,
  /** The two copies of a pair are compared, and nodes report a next kernel without DRBD. */
  standbyChecks: 5,
  /** A backup records whether it holds files or a dump, and a label says which volumes a dump replaces. */
  dumpScopes: 5,
  /** A restored volume records the runs of jobs that its data lacks. */
  missedJobs: 5,
  /** A request for the cluster's backup can waive reading it back. */
  quickBackups: 5,
  /** The cluster stores the variables of stacks, and a release records those that it was made from. */
  variables: 5,
  /** Cluster time steps forward and back, and the stored times move with it. */
  timeSteps: 5,
  /** One machine holds a node, and others with its identity are refused. */
  nodeMachines: 5,
  /** A silent node is suspect before it is given up, and a node reports what impairs it. */
  nodeHealth: 5,
  /** A node names the tasks that its warnings are about. */
  taskWarnings: 5,
  /** A stack remembers the notes of its last deploy, and a release whether it had uncommitted changes. */
  deployNotes: 5,
  /** The managers serve the remote API while the cluster has the label `shoal.api`. */
  clusterApi: 5,
  /** A release's default deadline moves, and a deploy without changes withdraws a release that was rolled back. */
  patientReleases: 5,
  /** The leader carries out `compose stop`, `start`, `restart` and `down`. */
  stackCommands: 5,
  /** A release first copies its stack's data, and nodes report those copies. */
  checkpoints: 5,
  /** A task that waits for an address holds those that its slot had in its other networks. */
  partialAddresses: 5,
  /** A release records that it only started the dependencies of a one-off. */
  oneOffReleases: 5,
  /** A node's description has the version of its restic. */
  resticVersions: 6,
  /** A node reports replaced libraries, and that its host needs a reboot. */
  dueReboots: 7,
  /** The timeline keeps what people did, and failures, for longer than routine. */
  timelineArchive: 6,
  /** An automatic checkpoint has its own time limits. */
  checkpointLimits: 6,
  /** A node without its engine names the tasks whose processes have ended, and they get stand-ins. */
  deadTasks: 6,
  /** A node names the containers that it cannot thaw after a pause. */
  frozenContainers: 6,
  /** An image that a release left without a digest is pinned after its tasks have started. */
  latePins: 6,
  /** Notifiers of the type `email`. */
  mailNotifiers: 6,
  /** A backup or checkpoint records whether Redis has saved first. */
  memorySaves: 6,
  /** The specs, networks and files that a data rollback needs outlast the removal of their stack. */
  heldReleases: 6,
  /** A release records the routes that fail after a rollback. */
  rollbackProbes: 6,
  /** A volume's restore records the time and the size of its snapshot. */
  restoredBackups: 6,
  /** A release that only takes the checkpoint of `compose run --checkpoint`. */
  runCheckpoints: 6,
  /** A pruned service keeps its route while its successor starts. */
  routeHandovers: 6,
  /** A route has a name, and a service has several routes. */
  namedRoutes: 6,
  /** A route has its own timeout. */
  routeTimeouts: 6,
  /** A manager stores a file tree as a patch to another. */
  treePatches: 6,
  /** A manager gives a node the file trees of a task's successor. */
  preparedFiles: 6,
  /** A second node holds the pulled image of a service that could fail over. */
  spareImages: 6,
  /** A stack records its schedules for image updates, and what its tags have named. */
  imageUpdates: 6,
  /** An idle leader sends fewer Raft heartbeats. */
  idleHeartbeats: 6,
  /** `compose restart` stops a sidecar in the wave of its target, and starts it in a later one. */
  sidecarRestarts: 6,
  /** The cluster has a name. */
  clusterNames: 7,
  /** A stack records the newer tags of its images, and which of them a schedule has mentioned. */
  newerTags: 7,
  /** A release without a fallback records the names of its new services. */
  reservedNames: 7,
  /** Releases, locks and volume operations record what the table of operations needs to let one wait for another. */
  waitingOperations: 7,
  /** The labels of `RuleLabel` and `LoginLabel`, services as trusted proxies, and stacks in maintenance. */
  routeRules: 7,
  /** A stack records the versions and digests of its databases, and a rollback leaves one on its new version. */
  databaseVersions: 7,
  /** A task of a release becomes ready by a health check that its node runs ahead of the engine. */
  earlyChecks: 7,
  /** A node loads a pushed image before the push has moved its tag. */
  earlyLoads: 7,
  /** The timeline keeps crashes, restarts, kills and problems as rows of their own. */
  incidents: 7,
  /** A notifier can be changed, and limited to kinds of events and to stacks. */
  notifierUpdates: 7,
  /** Nodes keep the logs of removed containers, and the store records which stacks' logs are deleted. */
  keptLogs: 7,
  /** A restored volume records since when its data has lacked the runs of jobs. */
  missedSince: 7,
  /** A release that runs a job or takes a one-way step fails without its checkpoint. */
  neededCheckpoints: 8,
  /** A port is open only inside the cluster, or on every address on purpose. A copy of a stack is closed to visitors. */
  privatePorts: 8,
  /** A stack records the DNS names that its project declares, and a task has its own links. */
  declaredNames: 8,
  /** A database whose new version fails before it has had a client returns to its old one. */
  databaseReturns: 8,
  /** A backup of the cluster records the number of its API tokens. */
  revocationBackups: 8,
  /** The label by which a route is open on purpose. */
  openRoutes: 8,
  /** A new or changed route with a password is served over plain HTTP only with `tls: off`. */
  passwordTls: 8,
} as const;

export type Feature = keyof typeof featureLevel;

/** The first release that has `feature`. */
export function releaseWith(feature: Feature): string {
  return levels.find(({ level }) => level === featureLevel[feature])?.release ?? '';
}

/** Whether a version such as `0.5.1` has `feature`. Undefined for a text that is no version. */
export function releaseHasFeature(version: string, feature: Feature): boolean | undefined {
  const rank = (text: string): number => {
    const [, major, minor] = /^(\d+)\.(\d+)\./.exec(text) ?? [];
    return Number(major) * 1000 + Number(minor);
  };
  return Number.isNaN(rank(version)) ? undefined : rank(version) >= rank(releaseWith(feature));
}
