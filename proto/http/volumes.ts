import type {
  BackupPauseInfo,
  BackupVerification,
  ReplayInfo,
  RewindRange,
} from './volume-backups.ts';

/** Times are RFC 3339. */
export interface ClusterVolume {
  /** The volume's name, or an absolute host path. */
  readonly Name: string;
  /** Absent from a volume that is per-node, or that no task has used. */
  readonly Home?: VolumeHomeInfo | undefined;
  /** Present if a second node keeps a current copy, to take over from the home. */
  readonly Standby?: VolumeStandbyInfo | undefined;
  /** The strictest policy among the services that mount the volume. Empty if none does. */
  readonly Policy: 'exclusive' | 'shared' | 'per-node' | '';
  /** The names of the services that mount the volume. */
  readonly Services: readonly string[];
  /** Bytes of the home's copy, or of all copies if there is no home. Absent if one could not be measured. */
  readonly Size?: number | undefined;
  /** The home's copy first, then by node name. */
  readonly Copies: readonly VolumeCopyInfo[];
  /** The latest move, restore or backup with stopped tasks. */
  readonly Operation?: VolumeOperationInfo | undefined;
  /** Of the backups. Absent before their first check. */
  readonly Verification?: BackupVerification | undefined;
  /** The current unbroken log of a PostgreSQL. Its end may be a minute further. */
  readonly Log?: RewindRange | undefined;
  /** The latest backup that succeeded. */
  readonly LastBackup?:
    | {
        readonly Time: string;
        readonly Snapshot: string;
        /** Present if a lost node holds it, such as "on n1, which is down". */
        readonly Unavailable?: string | undefined;
        readonly Pause?: BackupPauseInfo | undefined;
      }
    | undefined;
}

export interface VolumeHomeInfo {
  readonly NodeID: string;
  readonly Node: string;
  /** `missing`: the node is up and has no copy, or not the one that had the data. `outdated`: its copy records a move that the restored cluster state does not know. */
  readonly State: 'ready' | 'down' | 'removed' | 'missing' | 'outdated';
  readonly Generation: number;
  readonly Since: string;
}

export interface StandbyCheckInfo {
  /** Only a `trusted` standby takes over unasked. */
  readonly State: 'trusted' | 'unverified' | 'different';
  /** When the copies were last found equal. */
  readonly VerifiedAt?: string | undefined;
  /** Present while a comparison runs. */
  readonly ComparedBytes?: number | undefined;
  /** Why it does not advance. */
  readonly Error?: string | undefined;
}

export interface VolumeStandbyInfo {
  readonly NodeID: string;
  readonly Node: string;
  /** Only an `in-sync` standby takes over. While it is `waiting`, neither copy serves. */
  readonly State: 'creating' | 'in-sync' | 'behind' | 'resyncing' | 'waiting' | 'removing';
  /** Bytes reserved on each of the two nodes. */
  readonly Size: number;
  /** Absent while the home does not serve the volume. */
  readonly UsedPercent?: number | undefined;
  readonly ResyncPercent?: number | undefined;
  /** The home makes every write wait. */
  readonly HoldsWrites?: boolean | undefined;
  /** When a standby last took over from a lost home. */
  readonly FailedOverAt?: string | undefined;
  /** The comparison of the two copies. */
  readonly Check: StandbyCheckInfo;
  /** Why the state is not `in-sync`. */
  readonly Reason?: string | undefined;
}

/**
 * - `home`: the copy that counts.
 * - `stale`: left behind by a move, and unchanged since.
 * - `partial`: the destination of an unfinished move or restore.
 * - `diverged`: not the home, and it may hold writes that the home lacks.
 * - `per-node`: a service uses it as the node's own volume.
 * - `local`: the volume has no home, and no per-node service uses it.
 */
export type CopyStanding = 'home' | 'stale' | 'partial' | 'diverged' | 'per-node' | 'local';

export interface VolumeCopyInfo {
  readonly NodeID: string;
  readonly Node: string;
  readonly State: CopyStanding;
  /** Why the node could not be asked, such as `it is down`. The entry is then the node's last report. */
  readonly Unreachable?: string | undefined;
  /** Present for data that a standby has left on the node, outside the engine's volume: an ext4 image, or a directory. */
  readonly Kept?:
    | { readonly ID: string; readonly Path: string; readonly Image: boolean }
    | undefined;
  readonly Empty: boolean;
  /** Absent, like `ChangedAt`, if the copy was not measured. */
  readonly Size?: number | undefined;
  readonly ChangedAt?: string | undefined;
  /** A container that mounts the copy and is not a task. */
  readonly Container?: string | undefined;
  /** What restores and imports have replaced in this copy, oldest first. The node keeps it until a prune. */
  readonly Replaced?: readonly ReplacedContentInfo[] | undefined;
  /** The work that holds the copy at the moment. `TotalBytes` is 0 if unknown. */
  readonly Activity?:
    | {
        readonly Text: string;
        readonly DoneBytes: number;
        readonly TotalBytes: number;
        readonly Waiting?: boolean | undefined;
      }
    | undefined;
}

export interface ReplacedContentInfo {
  readonly ID: string;
  /** When it was replaced. */
  readonly Time: string;
  /** Absent, like `ChangedAt`, if it was not measured. */
  readonly Size?: number | undefined;
  readonly ChangedAt?: string | undefined;
}

export interface VolumeOperationInfo {
  readonly ID: string;
  /** The id of the volume's previous operation, if that has succeeded. */
  readonly Follows?: string | undefined;
  readonly Kind: 'move' | 'restore' | 'backup';
  /** True for a restore whose files come from `shoal volume import`. */
  readonly Import?: boolean | undefined;
  /** Present for a move within the home, which adds or removes a standby. `To` is then empty. */
  readonly Conversion?: 'to-standby' | 'to-plain' | undefined;
  /** The tasks run while it is `preparing`, and are stopped while it is `stopping`. */
  readonly State: 'preparing' | 'stopping' | 'done' | 'failed';
  /** The name of the node that becomes the home, or empty. */
  readonly To: string;
  /** Present for a restore that replays a database's log. */
  readonly Replay?: ReplayInfo | undefined;
  /** True if a drain or a constraint caused the move. */
  readonly Automatic: boolean;
  readonly StartedAt: string;
  /** When the tasks were told to stop. */
  readonly StoppedAt?: string | undefined;
  readonly EndedAt?: string | undefined;
  /** Why it failed, or empty. */
  readonly Error: string;
  /** The release or job that it waits for while it is `preparing`, such as `release 7 of shop`. */
  readonly Awaits?: string | undefined;
  /** What the volume's moves and restores mean for a migration. */
  readonly Notes?: readonly string[] | undefined;
}

/** A copy in the report of a removal. */
export interface ListedCopy extends Omit<VolumeCopyInfo, 'State'> {
  /** `replaced` stands for only the contents in `Replaced`, without the copy itself. `standby` is the second copy of the home. */
  readonly State: CopyStanding | 'replaced' | 'standby';
  readonly Volume: string;
  /** In a prune: the checkpoints that go with the copy. */
  readonly Checkpoints?: readonly { readonly Stack: string; readonly Before: number }[] | undefined;
  /** Why the copy was kept, or why its removal failed. */
  readonly Reason?: string | undefined;
}

/** With `DryRun`, `Removed` lists what would be removed. */
export interface CopyRemoval {
  readonly Removed: readonly ListedCopy[];
  readonly Kept: readonly ListedCopy[];
  readonly Failed: readonly ListedCopy[];
}

/** What a request found before it changed anything. */
export interface VolumePlan {
  readonly Volume: ClusterVolume;
  /** A later request that carries this value is refused if it would affect other copies. */
  readonly Token: string;
}

export interface VolumeRemoval extends CopyRemoval, VolumePlan {}

export interface HomeChange extends VolumePlan {
  /** The new home. */
  readonly NodeID: string;
  readonly Node: string;
  /** Volumes that the same tasks need, and that also continue with their copies on the new home. */
  readonly With?: readonly ClusterVolume[] | undefined;
  /** Volumes that the same tasks need, and whose home is not the new one. */
  readonly Tied: readonly string[];
  /** Present if a task fills the volume with a project's files. `only` if the old home last reported no other content. */
  readonly Shipped?: 'only' | 'partly' | undefined;
  /** Present if the adopted copy is the image of a pair. With `HasCopy`, the newer of the two images counts. */
  readonly Standby?: { readonly NodeID: string; readonly Node: string; readonly HasCopy: boolean };
}

/** A volume of the node, and what a drain does with it. */
export interface DrainedVolume {
  readonly Name: string;
  /** Present while its move waits for a stalled or suspect node, and its tasks stay. Says why. */
  readonly Obstacle?: string | undefined;
  readonly Services: readonly string[];
  /**
   * - `moves`: it moves to another node with its tasks.
   * - `blocked`: it should move but cannot, so its tasks stop and wait.
   * - `kept`: `--keep-volumes` keeps it here, so its tasks stop and wait.
   * - `stays`: no task depends on it.
   */
  readonly Fate: 'moves' | 'blocked' | 'kept' | 'stays';
  /** The fate and its reason, for users. It continues a sentence that begins with the volume's name. */
  readonly Text: string;
  /** The volume without sizes, while an operation runs on it. */
  readonly Busy?: ClusterVolume | undefined;
}

export interface VolumeChange {
  readonly Name: string;
  readonly Node?: string | undefined;
  /** Only checks the request and describes its effect. */
  readonly DryRun?: boolean;
  /** The `Token` of a dry run. */
  readonly Token?: string;
}

export type AdoptRequest = VolumeChange & { readonly Node: string };
export type RecoverRequest = AdoptRequest & { readonly From: 'stale' | 'empty' };
export type PruneRequest = { readonly Names?: readonly string[]; readonly DryRun?: boolean };

/** What the user calls an operation. */
export function operationName({
  Kind,
  Import,
  Conversion,
}: VolumeOperationInfo): VolumeOperationInfo['Kind'] | 'import' | 'conversion' {
  if (Conversion !== undefined) return 'conversion';
  return Import === true ? 'import' : Kind;
}

/** The size of all these contents; undefined if one was not measured. */
export function replacedBytes(contents: readonly ReplacedContentInfo[]): number | undefined {
  const sizes = contents.flatMap(({ Size }) => Size ?? []);
  return sizes.length < contents.length ? undefined : sizes.reduce((sum, size) => sum + size, 0);
}

/** Such as `in-sync`, `resyncing 40%` or `waiting, holds writes`. */
export function standbyStateText({
  State,
  ResyncPercent,
  HoldsWrites,
  Check,
}: VolumeStandbyInfo): string {
  const progress = State === 'resyncing' && ResyncPercent !== undefined ? ` ${ResyncPercent}%` : '';
  const doubt = Check.State === 'trusted' ? '' : `, ${Check.State}`;
  return State + progress + doubt + (HoldsWrites === true ? ', holds writes' : '');
}

/** @param ago `VerifiedAt` in words */
export function standbyCheckText(
  { Check, Size }: VolumeStandbyInfo,
  ago: string | undefined,
): string {
  if (Check.State === 'different') return 'the copies differ';
  const { ComparedBytes } = Check;
  const running =
    ComparedBytes === undefined
      ? ''
      : `; comparing now, ${Math.floor((100 * ComparedBytes) / Size)}%`;
  return (ago === undefined ? 'never' : `equal ${ago}`) + running;
}

/** The warning before a volume gets another home in place of a lost one. */
export function keepOffText(node: string): string {
  return `Switch ${node} off first, and keep it off until it can reach the managers: its containers may still run, and accept writes that the new home never gets.`;
}

export function isOperating({ Operation }: ClusterVolume): boolean {
  return Operation?.State === 'preparing' || Operation?.State === 'stopping';
}
