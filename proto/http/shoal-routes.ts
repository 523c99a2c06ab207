// Every `/shoal/*` route. The server takes roles and handler types from here, the CLI and the dashboard take their types, and
// docs/reference/api.md and openapi.json are generated from it. Fields and values may be added, but none may change its meaning,
// and a field that a released daemon lacks must be optional.
import type { AddressRequest, FloatingAddressInfo } from './addresses.ts';
import type { ApiRole } from '../../common/pure/access/api-roles.ts';
import type * as restores from './cluster-restore.ts';
import type { RepairRequest } from './backup-checks.ts';
import type * as builds from './builds.ts';
import type { ClusterSummary } from './cluster-summary.ts';
import type { DoctorReport } from './doctor-report.ts';
import type { ServiceExplanation } from './explanation.ts';
import type { History, HistoryQuery, HostsUse } from './history.ts';
import type * as images from './images.ts';
import type { Job } from './jobs.ts';
import type { LogSearch } from './log-search.ts';
import type { ClusterIdentity, ManagerList } from './managers.ts';
import type { DrainedTask, RebalanceMove, RebalanceReport } from './moves.ts';
import type { NodeRemoval } from './node-removal.ts';
import type { NewNotifier, NotifierInfo, NotifierRequest, NotifierSettings } from './notifiers.ts';
import type { OneOffCreated, OneOffStatus } from './one-offs.ts';
import type { EncryptionOffRequest, EncryptionStatus } from './encryption.ts';
import type { Problem } from './problems.ts';
import type { Risk, RiskIds } from './risks.ts';
import type * as dns from './dns-providers.ts';
import type * as routes from './routes.ts';
import type { SecretUsage } from './secret-usage.ts';
import type { ServiceChanges } from './service-changes.ts';
import type * as stacks from './stacks.ts';
import type { StackPaths } from './stack-paths.ts';
import type { TimelineQuery, TimelineReport } from './timeline.ts';
import type {
  ApiToken,
  CallerInfo,
  NewStackTokenRequest,
  NewToken,
  NewTokenRequest,
} from './tokens.ts';
import type { SeedRequest, SeedState, TreeHashes } from './trees.ts';
import type { DisksUse } from './disks.ts';
import type { ServiceImage, UpdateRequest } from './updates.ts';
import type { ClusterUsage } from './usage.ts';
import type { ExportQuery, ImportQuery, VolumeImport } from './volume-archives.ts';
import type * as backups from './volume-backups.ts';
import type { VolumeMove, VolumeMoveRequest } from './volume-moves.ts';
import type { VolumeProblem } from './volume-problem.ts';
import type * as volumes from './volumes.ts';
import type { CancelledRestore, UndoRequest, UndoResponse } from './volume-restores.ts';
import type { ServiceCondition } from './conditions.ts';
import type { StandbyChange, StandbyRequest } from './standbys.ts';
import type { CommandRequest, CommandStart } from './stack-commands.ts';
import type * as variables from './variables.ts';

/**
 * `Response` is JSON, except that `void` is no content, `Uint8Array` is raw bytes, and `AsyncIterable` is one JSON value per line.
 * `Input` has the members `query` and `body`.
 */
export interface ShoalRoute<Response = unknown, Input = unknown> {
  /** The lowest role that may call the route. */
  readonly role: ApiRole;
  /** The status of a success, unless it is 200. */
  readonly status?: number;
  /** Never set: it only carries the types. */
  readonly types?: { readonly response: Response; readonly input: Input };
}

type Route<Response, Input = unknown> = ShoalRoute<Response, Input>;
type Post<Body, Response> = ShoalRoute<Response, { body: Body }>;
type OfVolume = { query: { name: string } };
type OfServices = { query: { services?: string | undefined } };
type OfPort = { query: { target: string; port: number } };
type SearchQuery = Partial<Record<'services' | 'grep' | 'since' | 'until', string>>;
type LogsQuery = SearchQuery &
  Partial<
    Record<
      'stdout' | 'stderr' | 'follow' | 'tail' | 'timestamps' | 'details' | 'gaps' | 'kept',
      string
    >
  >;
type RestoreQuery = Partial<
  Record<'listenAddr' | 'advertiseAddr' | 'dataPathAddr' | 'availability', string>
>;

const reader: ShoalRoute = { role: 'monitor' };
const operator: ShoalRoute = { role: 'operator' };
const admin: ShoalRoute = { role: 'admin' };

/** The key is the method and the path. `:id` matches one segment, and `**:name` several. */
export const shoalRoutes = {
  /** Every node and service, with counts instead of tasks. */
  'GET /shoal/summary': reader as Route<ClusterSummary>,
  /** What is wrong in the cluster, most urgent first. It needs no leader. */
  'GET /shoal/problems': reader as Route<readonly Problem[]>,
  /** What the loss of a machine would cost, accepted risks included. It needs no leader. */
  'GET /shoal/risks': reader as Route<readonly Risk[]>,
  /** Accepts risks, which hides them from `shoal status` and the dashboard. */
  'POST /shoal/risks/accept': admin as Post<RiskIds, RiskIds>,
  /** Ends the acceptance of risks. */
  'POST /shoal/risks/unaccept': admin as Post<RiskIds, RiskIds>,
  /** Whether all traffic between nodes is encrypted, and the progress of a switch. */
  'GET /shoal/encryption': reader as Route<EncryptionStatus>,
  /** Starts to encrypt all traffic between nodes. The switch goes back if a tunnel fails its test. */
  'POST /shoal/encryption/on': admin as Route<EncryptionStatus>,
  /** Starts to return to clear traffic. The switch goes back if a clear path fails its test. */
  'POST /shoal/encryption/off': admin as Route<EncryptionStatus, { body: EncryptionOffRequest }>,
  /** Runs the checks of `shoal doctor`. The status is 200 whatever they find. */
  'GET /shoal/doctor': operator as Route<DoctorReport>,
  /** Whether each service works, and why not. `service` selects one by name or id. */
  'GET /shoal/conditions': reader as Route<
    readonly ServiceCondition[],
    { query: { service?: string } }
  >,
  /** Why a service has not converged. */
  'GET /shoal/services/:id/explain': reader as Route<ServiceExplanation>,
  /** The recent changes of the cluster. */
  'GET /shoal/timeline': reader as Route<TimelineReport, { query: TimelineQuery }>,
  /** The CPU and memory that tasks use. `filters` takes `service` and `node`, in the Docker API's form. */
  'GET /shoal/usage': reader as Route<ClusterUsage, { query: { filters?: string } }>,
  /** The CPU, memory and disk that each host uses, from its newest sample. */
  'GET /shoal/usage/hosts': reader as Route<HostsUse>,
  /** What uses the disks of `nodes` (comma-separated; all by default). A node measures again if its figures are older than `max-age` (`5m`). */
  'GET /shoal/usage/disks': reader as Route<
    DisksUse,
    { query: { nodes?: string; 'max-age'?: string } }
  >,
  /** A service's CPU, memory and route figures over time, summed over the nodes. */
  'GET /shoal/services/:id/history': reader as Route<History, { query: HistoryQuery }>,
  /** The CPU and memory of a node's host over time. */
  'GET /shoal/nodes/:id/history': reader as Route<History, { query: HistoryQuery }>,
  /** The cluster's id and name. */
  'GET /shoal/cluster': reader as Route<ClusterIdentity>,
  /** Gives the cluster a name, or another one. */
  'POST /shoal/cluster/rename': { ...admin, status: 204 } as Post<{ Name: string }, void>,
  /** This node's cluster and state, and the managers' addresses, by which clients fail over. Every node responds. */
  'GET /shoal/managers': reader as Route<ManagerList>,
  /** Each node's version of Shoal, or an empty text if it has not reported one. */
  'GET /shoal/node-versions': reader as Route<readonly { ID: string; Version: string }[]>,

  /** What a drain does with each task of a node. */
  'GET /shoal/nodes/:id/drain': reader as Route<readonly DrainedTask[]>,
  /** What only this node has or can run, and what `shoal cluster rm` does about it. */
  'GET /shoal/nodes/:id/removal': admin as Route<NodeRemoval>,
  /** Copies the pushed images that only this node has to another node. */
  'POST /shoal/nodes/:id/copy-images': { ...admin, status: 204 } as Route<void>,
  /** Chooses among the machines that have a node's identity, by address or id. `DryRun` only checks the choice. */
  'POST /shoal/nodes/:id/keep': { ...admin, status: 204 } as Post<
    { Machine: string; DryRun?: boolean },
    void
  >,
  /** Ends the canary of a service's update, which then continues; 409 if it has none. */
  'POST /shoal/services/:id/promote': operator as Route<{ ID: string }>,
  /** The moves that a rebalance would make. `services` is a comma-separated list; without it, all services count. */
  'GET /shoal/rebalance/plan': reader as Route<RebalanceReport, OfServices>,
  /** Starts those moves. */
  'POST /shoal/rebalance': operator as Route<RebalanceReport, OfServices>,
  /** The latest moves of every service. */
  'GET /shoal/rebalance': reader as Route<readonly RebalanceMove[]>,

  /** Checks that something listens on a TCP port of a task. `target` is a service, for its first running task, or a task. */
  'GET /shoal/port-forward': admin as Route<{ Task: string; Node: string }, OfPort>,
  /** With `Upgrade: tcp`, carries the connections of `shoal port-forward` to that port, in Shoal's own framing. */
  'POST /shoal/port-forward': admin as Route<Uint8Array, OfPort>,

  /** Lists the jobs. */
  'GET /shoal/jobs': reader as Route<readonly Job[]>,
  /** One job; 400 for a service that is not a job. */
  'GET /shoal/jobs/:id': reader as Route<Job>,
  /** Starts a run; 409 while an active run prevents it, unless `replace` is set. */
  'POST /shoal/jobs/:id/run': { ...operator, status: 201 } as Route<
    { ID: string; Iteration: number },
    { query: { replace?: boolean | undefined } }
  >,

  /** Stops the active runs of a job or one-off, and counts them. A schedule stays. */
  'POST /shoal/jobs/:id/stop': operator as Route<{ Stopped: number }>,

  /** Lists the secrets and configs with the services that use them, and without their data. */
  'GET /shoal/secrets': { role: 'read-only' } as Route<readonly SecretUsage[]>,

  /** Lists the stacks that have services or a release in progress, and the previews. */
  'GET /shoal/stacks': reader as Route<readonly stacks.StackSummary[]>,
  /** One stack with its releases. A removed stack is found for as long as its volumes were kept. */
  'GET /shoal/stacks/:name': reader as Route<stacks.Stack>,
  /** The logs of a stack's services, or of the comma-separated `services`, merged by time. `grep` keeps the lines that contain a text, in any case, and `until` those up to a time. Otherwise like `/services/{id}/logs`, but always with frame headers. With `kept`, `until` or `grep`, it also reads the kept logs of removed tasks, whose lines have the detail `shoal.task`. With `gaps`, frames of stream 4 say which lines are gone. */
  'GET /shoal/stacks/:name/logs': { role: 'read-only' } as Route<Uint8Array, { query: LogsQuery }>,
  /** The newest 1,000 of those lines as JSON, with the count of all and the nodes that did not respond. `release` keeps the lines of that release's tasks. A search ends after 30 s. */
  'GET /shoal/stacks/:name/logs/search': { role: 'read-only' } as Route<
    LogSearch,
    { query: SearchQuery & { release?: string } }
  >,
  /** The difference between two specs of a service. `from` and `to` are a kept release's number, `previous` or `current`; the default is the latest change. */
  'GET /shoal/services/:id/changes': reader as Route<
    ServiceChanges,
    { query: { from?: string; to?: string } }
  >,
  /** What a release would do. The status is 200 also if the plan has errors. It changes nothing, except that `Pull` without `KnowsConsent` makes a removed database forget its digest. */
  'POST /shoal/stacks/:name/plan': operator as Post<stacks.DeployRequest, stacks.StackPlan>,
  /** Starts a release; 409 while another is in progress. The cluster completes it without the client. */
  'POST /shoal/stacks/:name/releases': operator as Post<stacks.DeployRequest, stacks.ReleaseStart>,
  /** The progress or verdict of the release with that number. It is cheap enough to poll. */
  'GET /shoal/stacks/:name/releases/:number': reader as Route<
    stacks.ReleaseStatus,
    { query?: { activities?: boolean | undefined } }
  >,
  /** The stack's logs, of only that release's tasks and time. */
  'GET /shoal/stacks/:name/releases/:number/logs': { role: 'read-only' } as Route<
    Uint8Array,
    { query: LogsQuery }
  >,
  /** Returns to an earlier release. Without `To`, it makes a running release fail, and returns that one's number. */
  'POST /shoal/stacks/:name/rollback': operator as Post<
    stacks.RollbackRequest,
    stacks.ReleaseStart
  >,
  /** Lists the stored variables of all stacks and patterns, without their values. */
  'GET /shoal/variables': operator as Route<readonly variables.VariableInfo[]>,
  /** The stored variables of a stack, or of a pattern such as `pr-*`. With `preview`, a new stack counts as a preview. */
  'GET /shoal/stacks/:name/variables': operator as Route<
    variables.StackVariables,
    { query?: { preview?: boolean | undefined } }
  >,
  /** Stores and removes variables in one step, and names those that have changed. The stack need not exist. */
  'POST /shoal/stacks/:name/variables': operator as Post<
    variables.VariableChange,
    { Changed: readonly string[] }
  >,
  /** The stack's images that come from a registry's tag, as of their last lookup. */
  'GET /shoal/stacks/:name/outdated': reader as Route<readonly ServiceImage[]>,
  /** The same after a new lookup of each tag. */
  'POST /shoal/stacks/:name/outdated': operator as Route<readonly ServiceImage[]>,
  /** Plans or starts a release of the images that the stack's tags name now. */
  'POST /shoal/stacks/:name/update': operator as Post<UpdateRequest, stacks.ReleaseStart>,
  /** Stores a random value for each name. If the stack stores or remembers one of them, it stores none and answers 409. */
  'POST /shoal/stacks/:name/variables/generate': operator as Post<
    variables.VariableGeneration,
    { Changed: readonly string[] }
  >,
  /** Deletes the checkpoint from before a release; 409 while the stack is busy, or an unfinished rollback needs it. */
  'DELETE /shoal/stacks/:name/checkpoints/:number': { ...admin, status: 204 } as Route<void>,
  /** Makes a preview an ordinary stack; 409 once its removal has begun. It is idempotent. */
  'POST /shoal/stacks/:name/keep': { ...operator, status: 204 } as Route<void>,
  /** Stops, starts, restarts or removes services in order. The stack's `Commands` show the progress. */
  'POST /shoal/stacks/:name/commands': operator as Post<CommandRequest, CommandStart>,
  /** Removes a stack with its releases. `volumes` deletes its data too, except the comma-separated volumes of `keep`, and needs the admin role. */
  'DELETE /shoal/stacks/:name': operator as Route<
    stacks.StackRemoval,
    { query?: { volumes?: boolean | undefined; keep?: string | undefined } }
  >,
  /** Finishes an interrupted removal. It is idempotent, and responds with 409 if the stack has anything that the body lacks. */
  'POST /shoal/stacks/:name/resume-removal': operator as Route<
    stacks.StackRemoval,
    {
      query?: { volumes?: boolean | undefined; keep?: string | undefined };
      body: stacks.StackContents;
    }
  >,

  /** Creates a one-off: a job that runs the body's service once, without its ports, routes and names. */
  'POST /shoal/stacks/:name/one-offs': admin as Post<stacks.DeployRequest, OneOffCreated>,
  /** Starts a release that only takes a checkpoint, also of the volumes of the body's one-off. A stack without data gets none. */
  'POST /shoal/stacks/:name/checkpoints': admin as Post<stacks.DeployRequest, stacks.ReleaseStart>,
  /** Streams the status of a one-off. One that is not detached is removed if this request ends before its command. */
  'POST /shoal/one-offs/:id/follow': admin as Route<AsyncIterable<OneOffStatus>>,
  /** With `Upgrade: tcp`, attaches to the container of a one-off's task as Docker's API does, and starts it. */
  'POST /shoal/one-offs/tasks/:id/start': admin as Route<Uint8Array>,

  /** Which of these file trees must be uploaded. The cluster keeps the others for at least another half hour. */
  'POST /shoal/trees/missing': operator as Post<TreeHashes, TreeHashes>,
  /** The chunks of a file tree's archive, each as its length and a digest, from which a client computes a patch. */
  'GET /shoal/trees/:hash/chunks': operator as Route<readonly string[]>,
  /** Stores a file tree's archive on a majority of the managers. `hash` is its SHA-256. The body may be a patch to a stored tree. */
  'POST /shoal/trees/:hash/upload': { ...operator, status: 204 } as Post<Uint8Array, void>,
  /** What the cluster knows about the relative paths of a project. The stack need not exist. */
  'GET /shoal/stacks/:name/paths': operator as Route<StackPaths>,
  /** Whether a volume has a pending seed, and whether it can get one. */
  'GET /shoal/seeds': operator as Route<SeedState, OfVolume>,
  /** Makes a file tree the first content of a volume; 409 if the volume has data or is in use. */
  'POST /shoal/seeds': { ...operator, status: 204 } as Post<SeedRequest, void>,

  /** Lists the HTTP routes. */
  'GET /shoal/routes': reader as Route<readonly routes.RouteSummary[]>,
  /** The HTTP route of one service, with its traffic. */
  'GET /shoal/routes/:id': reader as Route<routes.RouteDetails>,
  /** The root certificate of the internal CA, in PEM. */
  'GET /shoal/route-ca': reader as Route<{ Root: string }>,
  /** Lists the DNS providers of zones, without their credentials. */
  'GET /shoal/dns-providers': admin as Route<readonly dns.StoredDnsProvider[]>,
  /** Stores or replaces the DNS provider of a zone. */
  'POST /shoal/dns-providers': admin as Post<dns.DnsProviderRequest, dns.DnsProviderChange>,
  /** Removes the DNS provider of a zone. */
  'DELETE /shoal/dns-providers/:name': admin as Route<dns.DnsProviderChange>,
  /** Lists the stacks that are in maintenance. */
  'GET /shoal/maintenance': reader as Route<readonly routes.StackMaintenance[]>,
  /** Turns the maintenance of a stack's routes on or off. It is idempotent. */
  'POST /shoal/stacks/:name/maintenance': { ...operator, status: 204 } as Post<
    routes.MaintenanceChange,
    void
  >,
  /** The settings of all HTTP routes. */
  'GET /shoal/route-settings': reader as Route<routes.RouteConfig>,
  /** Changes the settings that the body names, and returns all. */
  'POST /shoal/route-settings': admin as Post<routes.RouteConfigChange, routes.RouteConfig>,

  /** The cluster's state with its secrets, unencrypted. It is not a GET, so that a proxy which allows only reads refuses it. */
  'POST /shoal/backup': admin as Route<Uint8Array>,
  /** Makes this node the only manager of the cluster in an unencrypted backup. */
  'POST /shoal/restore': admin as Route<
    { NodeID: string; TakenAt: string; AutoLock: boolean },
    { query: RestoreQuery; body: Uint8Array }
  >,
  /** What a restore from a backup location would bring back. It changes nothing, and the node must be in no swarm. */
  'POST /shoal/restore/plan': admin as Post<
    restores.ClusterRestoreRequest,
    restores.ClusterRestorePlan
  >,
  /** Makes this node the only manager of the cluster at a backup location. The leader then restores the rest. */
  'POST /shoal/restore/start': admin as Post<
    restores.ClusterRestoreRequest,
    { NodeID: string; AutoLock: boolean }
  >,
  /** Continues the restore that the cluster came from. */
  'POST /shoal/restore/resume': admin as Post<
    restores.ResumeRestoreRequest,
    restores.ClusterRestoreProgress
  >,
  /** The progress of the restore that the cluster came from. */
  'GET /shoal/restore': reader as Route<restores.ClusterRestoreProgress>,

  /** The caller's name and role, and the limit of a stack token. */
  'GET /shoal/whoami': reader as Route<CallerInfo>,
  /** Lists the tokens of the remote API. */
  'GET /shoal/tokens': admin as Route<readonly ApiToken[]>,
  /** Creates a token. Only this response has its credential. */
  'POST /shoal/tokens': { ...admin, status: 201 } as Post<NewTokenRequest, NewToken>,
  /** Creates a token that is limited to stacks. */
  'POST /shoal/stack-tokens': { ...admin, status: 201 } as Post<NewStackTokenRequest, NewToken>,
  /** Revokes a token. */
  'DELETE /shoal/tokens/:id': { ...admin, status: 204 } as Route<void>,

  /** Lists the registry logins, without their passwords. */
  'GET /shoal/registries': admin as Route<readonly images.StoredLogin[]>,
  /** Stores the login for a registry. */
  'POST /shoal/registries': admin as Post<images.LoginRequest, { Registry: string }>,
  /** Removes the login for a registry. */
  'DELETE /shoal/registries/**:name': { ...admin, status: 204 } as Route<void>,
  /** Lists the floating addresses, with the state of each node. */
  'GET /shoal/addresses': reader as Route<readonly FloatingAddressInfo[]>,
  /** Adds a floating address that no machine answers for. A node takes it some seconds later. */
  'POST /shoal/addresses': { ...admin, status: 204 } as Post<AddressRequest, void>,
  /** Removes a floating address. */
  'DELETE /shoal/addresses/:name': { ...admin, status: 204 } as Route<void>,
  /** Lists the notifiers, with only the scheme and host of their URLs. */
  'GET /shoal/notifiers': admin as Route<readonly NotifierInfo[]>,
  /** Adds a notifier. */
  'POST /shoal/notifiers': admin as Post<NotifierRequest, NewNotifier>,
  /** Changes a notifier. It keeps its type, its signing secret and the messages that wait for it. */
  'POST /shoal/notifiers/:id/update': { ...admin, status: 204 } as Post<NotifierSettings, void>,
  /** Has the leader send a test message, and fails if the delivery does. */
  'POST /shoal/notifiers/:id/test': { ...admin, status: 204 } as Route<void>,
  /** Removes a notifier. */
  'DELETE /shoal/notifiers/:id': { ...admin, status: 204 } as Route<void>,
  /** Lists the pushed images, or those that the caller may run in `stack`. */
  'GET /shoal/images': reader as Route<
    readonly images.ListedImage[],
    { query?: { stack?: string } }
  >,
  /** Pushes the image in an archive of `docker save`, and ignores the archive's tags. `id` is the digest of its config. */
  'POST /shoal/stacks/:name/images': operator as Route<
    AsyncIterable<images.PushLine>,
    { query: { tag: string; id: string }; body: Uint8Array }
  >,
  /** Says which layers of an image an upload must have. It moves no tag. */
  'POST /shoal/images/layers/find': operator as Post<images.LayerQuery, images.MissingLayers>,
  /** Lists the parts of the layers that the wanted ones replace, so that a client can send deltas. */
  'POST /shoal/images/layers/index': operator as Post<images.BaseQuery, Uint8Array>,
  /** Stores layers of an image for an hour, so that its push can leave them out. It moves no tag. */
  'POST /shoal/images/layers/stage': { ...operator, status: 204 } as Route<
    void,
    { query: { tag: string; id: string; stack?: string }; body: Uint8Array }
  >,
  /** Pushes an image as its missing layers. `id` is the digest of its config. */
  'POST /shoal/images/layers': operator as Route<
    AsyncIterable<images.PushLine>,
    { query: { tag: string; id: string; stack?: string; copies?: string }; body: Uint8Array }
  >,
  /** Copies an image from one node's engine to other nodes. The last line names the image. */
  'POST /shoal/images/push': admin as Post<images.ImagePush, AsyncIterable<images.PushLine>>,
  /** The platform to build an image for that these services will run. It changes nothing. */
  'POST /shoal/stacks/:name/builds/platform': operator as Post<
    builds.PlatformQuery,
    builds.BuildPlatform
  >,
  /** Finds the image that was built for the stack from the same inputs. It changes nothing. */
  'POST /shoal/stacks/:name/builds/find': operator as Post<builds.BuildQuery, builds.FoundBuild>,
  /** Makes a pushed version the newest of its tag, and stores the key of its build. */
  'POST /shoal/stacks/:name/builds/record': { ...operator, status: 204 } as Post<
    builds.BuildRecord,
    void
  >,
  /** Frees disk space for builds on this node's engine, and then sends a line feed. Their images stay while the response is open, for at most an hour. */
  'POST /shoal/builds/room': admin as Post<builds.BuildRoomRequest, Uint8Array>,
  /** Removes a pushed tag and its copies. */
  'DELETE /shoal/images/**:name': { ...admin, status: 204 } as Route<void>,

  /** Lists the local volumes of all nodes. With `size=false` the response comes sooner, and has no sizes. */
  'GET /shoal/volumes': reader as Route<
    readonly volumes.ClusterVolume[],
    { query: { size?: boolean; service?: string } }
  >,
  /** One volume. `name` is its name or a host path. */
  'GET /shoal/volumes/inspect': reader as Route<
    volumes.ClusterVolume,
    { query: { name: string; size?: boolean } }
  >,
  /** What is wrong with volumes and their backups. */
  'GET /shoal/volumes/problems': reader as Route<
    readonly VolumeProblem[],
    { query?: { size?: boolean } }
  >,
  /** What a drain does with each volume of a node. `keep` stands for `--keep-volumes`. */
  'GET /shoal/nodes/:id/volumes': reader as Route<
    readonly volumes.DrainedVolume[],
    { query?: { keep?: boolean | undefined } }
  >,
  /** Begins or cancels a move. The volume's `Operation` shows its progress. */
  'POST /shoal/volumes/move': operator as Post<VolumeMoveRequest, VolumeMove>,
  /** Gives volumes a standby of `Size` bytes. Their `Operation` shows the progress. */
  'POST /shoal/volumes/standby/add': admin as Post<StandbyRequest, StandbyChange>,
  /** Enlarges volumes that have a standby to `Size` bytes. */
  'POST /shoal/volumes/standby/grow': admin as Post<StandbyRequest, StandbyChange>,
  /** Begins to compare the two copies of volumes. Their `Standby.Check` shows the result. */
  'POST /shoal/volumes/standby/verify': admin as Post<StandbyRequest, StandbyChange>,
  /** Makes volumes with a standby plain volumes again. */
  'POST /shoal/volumes/standby/remove': admin as Post<StandbyRequest, StandbyChange>,
  /** Makes the copy on `Node` count although it may lack acknowledged writes. */
  'POST /shoal/volumes/standby/promote': admin as Post<StandbyRequest, StandbyChange>,
  /** Deletes a volume, or only its copy on `Node`. */
  'POST /shoal/volumes/remove': admin as Post<volumes.VolumeChange, volumes.VolumeRemoval>,
  /** Deletes the stale and partial copies and the replaced contents of all volumes, or of those in `Names`. */
  'POST /shoal/volumes/prune': admin as Post<volumes.PruneRequest, volumes.CopyRemoval>,
  /** Makes the copy on `Node` the home. */
  'POST /shoal/volumes/adopt': admin as Post<volumes.AdoptRequest, volumes.HomeChange>,
  /** Replaces a lost home with a stale copy or an empty volume on `Node`. */
  'POST /shoal/volumes/recover': admin as Post<volumes.RecoverRequest, volumes.HomeChange>,

  /** The backup repository, without its password. */
  'GET /shoal/volumes/repository': admin as Route<backups.BackupRepositoryInfo>,
  /** Sets the backup repository. */
  'POST /shoal/volumes/repository': admin as Post<
    backups.SetRepositoryRequest,
    backups.SetRepositoryResponse
  >,
  /** The state of the cluster's own backups to the repository. */
  'GET /shoal/backup/cluster': reader as Route<backups.BackupStatus>,
  /** Requests a backup of the cluster's state, file trees and pushed images to the repository. With `quick=true` it is not read back. */
  'POST /shoal/backup/cluster': operator as Route<
    backups.BackupStatus,
    { query?: { quick?: boolean } }
  >,
  /** The state of a volume's backups. */
  'GET /shoal/volumes/backup': reader as Route<backups.BackupStatus, OfVolume>,
  /** Requests a backup of a volume. */
  'POST /shoal/volumes/backup': operator as Route<backups.BackupStatus, OfVolume>,
  /** Cancels a backup that is yet to stop the volume's tasks. */
  'POST /shoal/volumes/backup/cancel': operator as Route<CancelledRestore, OfVolume>,
  /** Restores a snapshot of a volume, or of `:cluster`, into scratch space. The last of the JSON lines has `Result` or `Error`. */
  'POST /shoal/volumes/verify': operator as Route<
    Uint8Array,
    { query: { name: string; snapshot?: string } }
  >,
  /** Checks the backups, and takes a new one if the latest is damaged. The last of the JSON lines has `Result` or `Error`. */
  'POST /shoal/volumes/repair': admin as Post<RepairRequest, Uint8Array>,
  /** Lists a volume's snapshots, oldest first. */
  'GET /shoal/volumes/snapshots': reader as Route<readonly backups.VolumeSnapshot[], OfVolume>,
  /** Lists the times to which a PostgreSQL can be restored, oldest first. There is a gap between two ranges. */
  'GET /shoal/volumes/log': reader as Route<readonly backups.RewindRange[], OfVolume>,
  /** Lists the files at a path of a snapshot, by default at the top of the newest. */
  'POST /shoal/volumes/files': admin as Route<
    readonly backups.SnapshotFile[],
    { query: Pick<ExportQuery, 'name' | 'snapshot' | 'path'> & { recursive?: boolean | undefined } }
  >,
  /** Replaces a volume's data with a snapshot. */
  'POST /shoal/volumes/restore': admin as Post<backups.RestoreRequest, backups.RestoreResponse>,
  /** Brings back what a restore or an import has replaced, and keeps the current content in its turn. */
  'POST /shoal/volumes/restore/undo': admin as Post<UndoRequest, UndoResponse>,
  /** Cancels a restore that has not begun to stop the tasks. */
  'POST /shoal/volumes/restore/cancel': admin as Route<CancelledRestore, OfVolume>,
  /** Unpacks a tar archive on the volume's node, then starts to put it in place. Only an admin may import into a volume that has data or is in use. */
  'POST /shoal/volumes/import': operator as Route<
    VolumeImport,
    { query: ImportQuery; body: Uint8Array }
  >,
  /** A volume's files in frames of a type byte, a 32-bit big-endian length and that many bytes: JSON with `Size` (type 1), a tar archive (2), its end (4), and JSON with `Changed` or `Error` (1). */
  'POST /shoal/volumes/export': admin as Route<Uint8Array, { query: ExportQuery }>,
  /** The content of a snapshot. It is not a GET, so that a proxy which allows only reads refuses it. */
  'POST /shoal/volumes/dump': admin as Route<
    Uint8Array,
    { query: { name: string; snapshot?: string } }
  >,
};

export type RouteKey = keyof typeof shoalRoutes;
type TypesOf<Key extends RouteKey> = NonNullable<(typeof shoalRoutes)[Key]['types']>;
export type ResponseOf<Key extends RouteKey> = TypesOf<Key>['response'];

/** The parameters in a path, such as `{ id: string }`. */
export type ParamsOf<Path> = Path extends `${string}:${infer Name}/${infer Rest}`
  ? Record<Name, string> & ParamsOf<Rest>
  : Record<Path extends `${string}:${infer Name}` ? Name : never, string>;

/** What a client gives: the parameters of the path, `query` and `body`. */
export type InputOf<Key extends RouteKey> = ParamsOf<Key> & TypesOf<Key>['input'];
