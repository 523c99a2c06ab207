import type { OneOffOptions } from './one-offs.ts';
import type { PlannedPreview, StackPreview } from './previews.ts';
import type { ReleaseRequest } from './release-request.ts';
import type { PlannedStandby } from './standbys.ts';
import type { CommandStatus } from './stack-commands.ts';
import type { CheckpointSummary } from './checkpoints.ts';

/** The options of everything that starts a release. */
export interface ReleaseOptions {
  /** The `ID` of each question of the plan to which the answer is yes. A release needs all of them. */
  readonly Answers?: readonly string[] | undefined;
  /** For a deploy's plan: the client shows it before a release. Without this field, a plan with `Pull` stands for `compose pull`. */
  readonly KnowsConsent?: boolean | undefined;
  /** The `Basis` of the plan that was accepted. The release is refused with 409 if the stack has changed since. */
  readonly Basis?: string | undefined;
  /** The release fails if it has not succeeded after this time. The default is 600, without grace periods and the pulls and copies that advance. */
  readonly TimeoutSeconds?: number | undefined;
  /** The `HostPaths` of the plan that was accepted. The release uses these nodes, or is refused with 409. */
  readonly HostPaths?: readonly PlannedPath[] | undefined;
}

/** The git checkout that a project is deployed from. */
export interface StackOrigin {
  /** Such as `github.com/acme/wiki`. Credentials are never stored. Empty if the repository has no remote. */
  readonly Remote: string;
  /** The project's directory within the repository. Empty for its root. */
  readonly Path: string;
  readonly Commit?: string | undefined;
  /** True if the project's directory had uncommitted changes or untracked files. */
  readonly Dirty?: boolean | undefined;
}

/** An absolute path that a release begins to mount. */
export interface PlannedPath {
  readonly Path: string;
  /** The host name of the node on which it is mounted. */
  readonly Node: string;
  /** A `missing` path is created as an empty directory. */
  readonly State: 'data' | 'empty' | 'missing';
}

/** The body of a plan or a release. */
export interface DeployRequest extends ReleaseRequest, ReleaseOptions {
  /** The `Lookups` of the plan that was accepted. The release then runs the plan's images, and asks no registry again. */
  readonly Lookups?: string | undefined;
  /** Removes the stack's other services once the release has succeeded. */
  readonly Prune?: boolean | undefined;
  /** Makes a new stack a preview, or changes a preview's lifetime. */
  readonly ExpiresSeconds?: number | undefined;
  /** Starts a new stack on a copy of this stack's data. `STACK@ID` reads a snapshot, a checkpoint, replaced content or the data of a time in RFC 3339, and needs the admin role. */
  readonly DataFrom?: string | undefined;
  /** Lifts these limits of such a stack for good. */
  readonly Allow?: readonly Allowance[] | undefined;
  /** For a one-off and its plan, whose request has exactly one service. It needs the admin role. */
  readonly OneOff?: OneOffOptions | undefined;
  /** The release only starts the dependencies of a one-off, so a rollback without `To` skips it. */
  readonly ForOneOff?: boolean | undefined;
  readonly Origin?: StackOrigin | undefined;
  /** Identifies the notes that the client has shown. The stack keeps 200 of at most 16 characters. */
  readonly NoteDigests?: readonly string[] | undefined;
  /** True if only the project's folder names the stack. The plan then asks if the stack has another origin. */
  readonly NamedByFolder?: boolean | undefined;
  /** The class of each project path. The stack adds them to those that it remembers. */
  readonly PathClasses?: Readonly<Record<string, string>> | undefined;
  /** For a part of a project: the `VolumeNodes` of the whole project's plan. New data gets its home there. */
  readonly PreferredNodes?: Readonly<Record<string, string>> | undefined;
  /** What else the client has decided about each path, which the stack remembers likewise. Only the client reads the values. */
  readonly PathStates?: Readonly<Record<string, string>> | undefined;
  /** For a plan only: the images that will be pushed first, each with its id and its database's version, such as `Redis 8.6`, if those are known. */
  readonly PendingImages?:
    | readonly {
        readonly Tag: string;
        readonly ID?: string | undefined;
        readonly Database?: string | undefined;
      }[]
    | undefined;
  /** The image that the client has built for each pushed tag. The services get it, even if another push has moved the tag since. */
  readonly BuiltImages?: readonly { readonly Tag: string; readonly ID: string }[] | undefined;
  /** For a plan only: the hashes of the file trees that will be uploaded first. */
  readonly PendingTrees?: readonly string[] | undefined;
}

/** A rollback is a new release with the specs of an earlier one. It runs no job, and removes the services that were added since. */
export interface RollbackRequest extends ReleaseOptions {
  /** The number of a release. The default is the last one that succeeded before the current one. */
  readonly To?: number | undefined;
  /** Also returns the data, to the last checkpoint or the one before the first of several failures. Needs the role `admin`. */
  readonly Data?: boolean | undefined;
  /** With `Data`: uses the checkpoint from before this release. */
  readonly Before?: number | undefined;
  /** With `Data`: returns to what the last such rollback has replaced. */
  readonly Undo?: boolean | undefined;
  /** Returns the plan and changes nothing. */
  readonly PlanOnly?: boolean | undefined;
}

/** What a release would do. It has names of variables and secrets, never their values. */
export interface StackPlan {
  readonly Stack: string;
  /** Identifies the state of the stack that the plan is for. Pushing images and uploading files do not change it. */
  readonly Basis: string;
  /** The registries' answers, in an opaque form. Absent if none was asked. */
  readonly Lookups?: string | undefined;
  /** True if a release would do nothing, so that none is written. */
  readonly Unchanged: boolean;
  /** For `PlanOnly` with `Data`: the instant of the data, and the release that followed it. */
  readonly Data?: { readonly Time: string; readonly Before: number } | undefined;
  /** In the order of their dependencies, followed by the services that the request lacks. */
  readonly Services: readonly PlannedService[];
  readonly Groups?: readonly PlannedGroup[] | undefined;
  /** For each volume that ties services to one node, the id of a node on which they fit. */
  readonly VolumeNodes?: Readonly<Record<string, string>> | undefined;
  /** The networks, secrets and configs that the release creates. */
  readonly Creates: readonly {
    readonly Kind: 'network' | 'secret' | 'config';
    readonly Name: string;
  }[];
  readonly HostPaths?: readonly PlannedPath[] | undefined;
  /** The volumes that would start without data, whose snapshots the client looks up. Absent if the cluster has no backup repository. */
  readonly EmptyVolumes?: readonly EmptyVolume[] | undefined;
  /** True if the caller's role allows restoring them. */
  readonly MayRestore?: boolean | undefined;
  /** The volumes that have or get a standby. */
  readonly Standbys?: readonly PlannedStandby[] | undefined;
  /** Always true. A client of 0.7.0 reads it. */
  readonly SupportsRegistryAuth?: boolean | undefined;
  /** Always true. A client of 0.7.0 reads it. */
  readonly SupportsRecreate?: boolean | undefined;
  /** One sentence for each update schedule that the deploy sets or ends. Absent if the request has no schedule and ends none. */
  readonly Schedules?: readonly string[] | undefined;
  /** The number of a schedule's release that is in progress and cannot give way. Wait for it, and plan again. */
  readonly AwaitedRelease?: number | undefined;
  /** Absent if the release has no use for one. Always present for `required`. */
  readonly Checkpoint?: CheckpointSummary | undefined;
  readonly Preview?: PlannedPreview | undefined;
  /** Present for a stack of `DataFrom`. `Volumes` are those that this release fills. */
  readonly Copy?: { readonly From: string; readonly Volumes: readonly string[] } | undefined;
  readonly Questions: readonly PlanQuestion[];
  /** A release is refused unless this is empty. */
  readonly Errors: readonly PlanNote[];
  /** True if some of the errors say what the caller's token may not do. */
  readonly Denied?: boolean | undefined;
  readonly Warnings: readonly PlanNote[];
}

export interface PlanQuestion {
  /** Such as `mount/db//data`. The same question has the same id in every plan. */
  readonly ID: string;
  readonly Text: string;
  /** `explicit` if a yes gives up, hides, forks or converts data, or opens a site. `--yes` is then no answer. */
  readonly Consent?: 'explicit' | undefined;
}

export interface EmptyVolume {
  /** The volume's name, or a host path. */
  readonly Name: string;
  /** The node to restore it on. Absent if none suits its service. */
  readonly NodeID?: string | undefined;
  /** True if a restore has failed, so that its services wait instead of starting empty. */
  readonly Held: boolean;
  /** The restore that is filling it. */
  readonly OperationID?: string | undefined;
}

export interface PlanNote {
  /** The service's name in the Compose file. Absent if the note concerns no single service. */
  readonly Service?: string | undefined;
  readonly Message: string;
  /** In a note about an image that its registry has not confirmed: the image, or empty if some nodes have it. */
  readonly MissingImage?: string | undefined;
  /** True in a warning about a label that stays without effect. */
  readonly NoEffect?: boolean | undefined;
  /** In an error about a volume's label. */
  readonly Label?: { readonly Volume: string; readonly Name: string } | undefined;
  /** In an error about the value of a service's label: the label's name. */
  readonly ServiceLabel?: string | undefined;
}

/** Services that need each other on one node. Those of other stacks have their full names. */
export interface PlannedGroup {
  readonly Services: readonly string[];
  readonly Node: string;
  readonly Reasons: readonly string[];
}

export interface PlannedService {
  /** The service's name in the Compose file. */
  readonly Name: string;
  /**
   * `replace` removes the service and creates it again. `restart` restarts the tasks, or runs a job again, with the
   * same settings. `orphan` is a service that the request lacks, and that stays because `Prune` is not set.
   */
  readonly Action: 'create' | 'update' | 'replace' | 'restart' | 'unchanged' | 'remove' | 'orphan';
  readonly Job: boolean;
  /** What changes and why, such as `image nginx:1.26 -> nginx:1.27` or `environment DEBUG`. */
  readonly Changes: readonly string[];
  /** The host name of the node to which its data ties the service, if that is decided already. */
  readonly Node?: string | undefined;
  /** The services that must run on the same node, because they share a volume or path. */
  readonly SharesNodeWith: readonly string[];
  /** `rolling`: replicas stop one at a time while others serve. `brief`: nothing serves until the new task has started. */
  readonly Downtime: 'none' | 'rolling' | 'brief';
  /** During a `brief` downtime, the requests of the service's routes wait for the new task. */
  readonly RequestsWait?: boolean | undefined;
  /** Only a volume without a database makes the service stop first, so the policy `shared` would avoid the wait. */
  readonly MayShareVolumes?: boolean | undefined;
  /** The new tasks start first, but Shoal has no health check or port to wait for, so a `Downtime` of `none` is not certain. */
  readonly ReadinessUnknown?: boolean | undefined;
  /** An unchanged job or one-shot has succeeded. Unlike Compose, the release does not run it again. */
  readonly Finished?: boolean | undefined;
}

export interface ReleaseStart {
  readonly Plan: StackPlan;
  /** The number of the release to follow. Absent if nothing had to change, and with `PlanOnly`. */
  readonly Release?: number | undefined;
}

/**
 * `running` and `rolling-back` are in progress. `failed` stays in place, because no earlier release worked.
 * After `rollback-failed`, the old specs are back as far as possible, but some service does not run.
 */
export type ReleaseStateName =
  | 'running'
  | 'rolling-back'
  | 'succeeded'
  | 'failed'
  | 'rolled-back'
  | 'rollback-failed';

/** One release of a stack. Times are RFC 3339. */
export interface ReleaseSummary {
  readonly Number: number;
  readonly State: ReleaseStateName;
  /** Who started it, as in the timeline. */
  readonly Actor: string;
  /** True if an update schedule has started it. */
  readonly Scheduled?: boolean | undefined;
  /** What it changes, such as `web, db and 2 more`. */
  readonly Summary: string;
  readonly Origin?: StackOrigin | undefined;
  readonly StartedAt: string;
  readonly EndedAt?: string | undefined;
  /** The release whose specs this one restores. */
  readonly RollbackTo?: number | undefined;
  /** Set once a rollback has returned the data to the instant before this release. */
  readonly DataBefore?: number | undefined;
  /** With `DataBefore`: whether the replaced data fits a release, which an undo needs. */
  readonly DataUndoable?: boolean | undefined;
  /** With `DataBefore`: the id of the content that the rollback has replaced. */
  readonly DataReplaced?: string | undefined;
  /** With `Failure`, or for `compose run --checkpoint`: how to undo what was done to the data. Empty if there is no need or no way. */
  readonly DataAdvice?: string | undefined;
  /** After a requested or an automatic rollback: the routes that then failed their probes. */
  readonly SiteFailure?: string | undefined;
  /** True for the release that the stack runs. */
  readonly Current: boolean;
  /** True if a rollback can return to it. */
  readonly Kept: boolean;
  readonly Checkpoint?: CheckpointSummary | undefined;
  /** The requests to its routes while a successful release updated them, such as `410 requests served, 2 failed`. */
  readonly Traffic?: string | undefined;
  /** Set from the moment of the failure. Read the logs at once: a rollback removes a new service after a few seconds. */
  readonly Failure?: ReleaseFailure | undefined;
  /** Why the state is `rollback-failed`. */
  readonly RollbackFailure?: ReleaseFailure | undefined;
}

export interface ReleaseFailure {
  /** The service's name in the Compose file; empty if no single service is the cause. */
  readonly Service: string;
  /** A sentence that names the service. */
  readonly Cause: string;
  readonly TimedOut: boolean;
  /** True if the removal of the stack has ended the release. */
  readonly Removed?: boolean | undefined;
  /** The tasks whose logs may show why, newest first. */
  readonly TaskIDs: readonly string[];
}

export interface ReleaseStatus extends ReleaseSummary {
  /** The operation or job that it waits for before it begins, such as `the move of volume data`, or in its rollback a job that has yet to exit. */
  readonly Awaits?: string | undefined;
  /** What its checkpoint, or its copy of another stack, may lack because a Redis or Valkey did not save first. */
  readonly Unsaved?: readonly string[] | undefined;
  /** The PostgreSQL servers that run on their upgraded data. */
  readonly Upgrades?: readonly UpgradeReport[] | undefined;
  /** With `activities=true`: how far the nodes are with the images and the copies of data that the release waits for. */
  readonly Activities?: readonly string[] | undefined;
  /** Empty once a release has ended, unless it is `Kept`. */
  readonly Services: readonly ServiceProgress[];
}

export interface UpgradeReport {
  readonly Service: string;
  /** Such as `PostgreSQL 15 on Debian 12`. */
  readonly From: string;
  readonly To: string;
  /** From the old version's stop until the new one listened. */
  readonly DownSeconds: number;
  /** For `--data-from`, the service whose data the copy has upgraded. */
  readonly RehearsalOf?: string | undefined;
}

export interface ServiceProgress {
  /** The service's name in the Compose file. */
  readonly Name: string;
  /** False if the release leaves the service as it is. */
  readonly Changed: boolean;
  /** `waiting` for a dependency; `done` is a job or one-shot service that has exited with 0. */
  readonly State: 'waiting' | 'starting' | 'ready' | 'done' | 'failed' | 'restoring' | 'restored';
  /** Such as `waits for db to be healthy` or `1 of 2 tasks running`. May be empty. */
  readonly Message: string;
  /** True for a `starting` job whose task has started. */
  readonly Running?: boolean | undefined;
  /** Why a service that is ready may not work as intended. */
  readonly Warning?: string | undefined;
  /** Present once the running release has kept the service down, or its route failing, for 30 s. */
  readonly Outage?: ServiceOutage | undefined;
}

interface ServiceOutage {
  readonly Cause: string;
  readonly Remedy: string;
  /** The task whose log shows what the service is doing. */
  readonly TaskID?: string | undefined;
}

/** A stack, also one that `docker stack deploy` has made. */
export interface StackSummary {
  readonly Name: string;
  readonly Services: readonly {
    /** The service's name in the Compose file. */
    readonly Name: string;
    readonly ID: string;
    /** The service's name in the cluster. */
    readonly ServiceName: string;
    /** The `Name` of each service in its `depends_on`. Absent if it has none. */
    readonly DependsOn?: readonly string[] | undefined;
  }[];
  /** The latest release. */
  readonly Release?: ReleaseSummary | undefined;
  readonly Preview?: StackPreview | undefined;
  /** Present while a user has stopped services of the stack, or its routes are in maintenance. */
  readonly Offline?: 'stopped' | 'partly stopped' | 'maintenance' | undefined;
}

export interface Stack extends StackSummary {
  /** Newest first. */
  readonly Releases: readonly ReleaseSummary[];
  /** The last known origin, without a commit. */
  readonly Origin?: StackOrigin | undefined;
  readonly PathClasses: Readonly<Record<string, string>>;
  /** Those of the last deploy that made a release. */
  readonly NoteDigests?: readonly string[] | undefined;
  /** The volumes that a removal with `volumes` deletes. */
  readonly Volumes: readonly string[];
  readonly Contents: StackContents;
  readonly Commands: readonly CommandStatus[];
}

/** What a stack has at one moment. A client reads it before a removal, and sends it back to resume that removal. */
export interface StackContents {
  /** Opaque values for its latest release and each of its objects. */
  readonly Versions: readonly string[];
  readonly StoredVolumes: readonly string[];
  readonly VolumesWithHome: readonly string[];
}

/** The names of what a removal has removed and kept. */
export interface StackRemoval {
  readonly Services: readonly string[];
  readonly RemovedVolumes: readonly string[];
  readonly KeptVolumes: readonly string[];
  /** The release, jobs and one-offs that it has cut. */
  readonly Interrupted?: string | undefined;
  /** Says which sites of other stacks have lost their login service. */
  readonly LostLogin?: string | undefined;
  /** Says which of the removed volumes still have their data on a node that has left the cluster. */
  readonly LeftData?: readonly string[] | undefined;
  /** What could not be removed, and why. */
  readonly Warnings: readonly string[];
}

export type Allowance = 'visitors' | 'outbound' | 'networks' | 'cron' | 'backups' | 'alerts';

/** What a stack on a copy of another's data lacks until it is allowed. */
export const allowances: Readonly<Record<Allowance, string>> = {
  visitors: 'unguarded routes or open ports',
  outbound: 'outbound traffic',
  networks: 'external networks',
  cron: 'cron runs',
  backups: 'scheduled backups',
  alerts: 'alerts',
};
