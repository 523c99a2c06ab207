import type { RequestContext } from '../../../common/ports/api-call.ts';
import type {
  VolumeBackupApi,
  Download,
  SnapshotPath,
} from '../../../proto/ports/volume-backup-api.ts';
import type { Calendar } from '../../../common/pure/time/calendar.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { isLocalId } from '../../../common/pure/backups/kept-id.ts';
import { newSnapshotPathJob, type SnapshotPathJob } from '../../../proto/gen/backups.ts';
import { orUndefined } from '../../../common/run/failures.ts';
import { newBackupRepository, type BackupRepositorySpec } from '../../../proto/gen/objects.ts';
import type {
  BackupRepositoryInfo,
  BackupStatus,
  RestoreRequest,
  RestoreResponse,
  RewindRange,
  SetRepositoryRequest,
  SetRepositoryResponse,
  VolumeSnapshot,
  SnapshotFile,
} from '../../../proto/http/volume-backups.ts';
import { isSnapshotDamaged } from '../rules/backup-checks.ts';
import { restoredBackup } from '../rules/backup-coverage.ts';
import { backupRepository, retentionInForce, storedBackups } from '../rules/backups.ts';
import { backupMethod, isExtraDump } from '../rules/backup-method.ts';
import { backupSetOf, joinsUnasked, withinLimit } from '../rules/backup-sets.ts';
import { logRanges } from '../rewind/log-jobs.ts';
import { whyReadOnly } from '../rules/location-owner.ts';
import { cleanPath, describeVolume } from '../../volumes/rules/policy.ts';
import { formatRetention } from '../rules/retention.ts';
import { isStateBehind } from '../cluster/rules/stored-state.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { createOp, homeOf, putOp, readOf } from '../../store/ops.ts';
import { backupRepositoryId } from '../../store/tables/backup-repositories.ts';
import type { StoreView } from '../../store/view.ts';
import type { LocationGuard } from '../repository/location-guard.ts';
import { findKept, keptNode, repositoryReader } from './kept-data.ts';
import { jobNodeOf, NodeJobs, requireStorage, type NodeJobParts } from '../repository/node-jobs.ts';
import { clusterRepository } from '../repository/repositories.ts';
import { unsavedDataWarning } from '../rules/unsaved-data.ts';
import { newestWarning } from './shrunk-snapshot.ts';
import { findNode } from '../../controlapi/nodes/node.ts';
import { submitChange } from '../../proposer/submit.ts';
import { backupStatus, snapshotView, fileView } from './backup-views.ts';
import { refuseDamagedNewest } from '../volume-restore/damaged-snapshot.ts';
import { defaultScheduleView, lowerToDefault } from './default-schedule.ts';
import { withOwner } from '../repository/location-ownership.ts';
import { clusterBackupRequest, clusterBackupStatus } from '../cluster/cluster-backup-request.ts';
import {
  repositorySpec,
  repositoryWarnings,
  shownLocation,
} from '../repository/repository-spec.ts';
import { findSnapshot } from '../volume-restore/restore-plan.ts';
import { RestoreStarter } from '../volume-restore/begin-restore.ts';
import { ownsVolume } from '../../stacks/plan/rules/owners.ts';
import { isSnapshotOf } from '../../store/tables/volumes.ts';
import { missingBackupNote } from '../rules/lost-backup.ts';
import { nowMsOf, type ControlParts } from '../../controlapi/control-parts.ts';
import { jobPartsOf, listSnapshots, listWhole } from '../repository/node-jobs.ts';
import { copyNamesOf, oneTarget, backedUpRow } from '../rules/node-copies.ts';
import { trackUnreportedCopies } from './copy-tracker.ts';
import { volumeOfCopy } from '../../../common/pure/volumes/copy-names.ts';
import { rewindHint, windowView } from '../rules/log-reports.ts';

const passwordBytes = 24;

interface BackupControlParts extends ControlParts {
  readonly locationGuard?: LocationGuard;
  readonly calendar: Calendar;
  /** This manager's node. Without it, the leader's node runs the jobs that belong to no home. */
}

/** The use cases of volume backups on one manager. */
export class BackupControl implements VolumeBackupApi {
  readonly #parts: BackupControlParts;
  readonly #jobParts: NodeJobParts;
  readonly #restores: RestoreStarter;

  constructor(parts: BackupControlParts) {
    this.#parts = parts;
    this.#jobParts = jobPartsOf(parts);
    this.#restores = new RestoreStarter({
      ...parts,
      ownNodeId: () => this.#ownNodeId,
      list: (node, name, signal) => listSnapshots(parts, { node, name }, signal),
    });
  }

  async repository({ signal }: RequestContext): Promise<BackupRepositoryInfo> {
    await this.#parts.proposer.barrier(signal);
    const { location, environment, clusterSchedule } = requireStorage(this.#view);
    return {
      Location: shownLocation(location),
      Environment: [...environment.keys()].toSorted(),
      Default: defaultScheduleView(this.#view),
      ReadData: !requireStorage(this.#view).skipsReading,
      Cluster: {
        ...backupStatus(backupRepository(this.#view)?.backups),
        Schedule: clusterSchedule,
      },
    };
  }

  async setRepository(
    context: RequestContext,
    request: SetRepositoryRequest,
  ): Promise<SetRepositoryResponse> {
    const { proposer, ca, calendar, refusal } = this.#parts;
    await proposer.barrier(context.signal);
    // The check creates a repository, which must not be left with a password that was never stored.
    const refused = refusal?.();
    if (refused !== undefined) throw refused;
    const row = backupRepository(this.#view);
    const generated = ca.entropy.bytes(passwordBytes).toBase64().replaceAll(/[+/]/g, 'x');
    const given = { stored: row?.spec, generated, calendar, nowMs: nowMsOf(this.#parts) };
    const wanted = repositorySpec(request, given);
    const isGenerated = row === undefined && request.Password === undefined;
    const check = (create: boolean): Promise<boolean> =>
      this.#check(wanted, { isGenerated, create }, context.signal);
    const owning = { view: this.#view, nodeId: this.#ownNodeId, guard: this.#parts.locationGuard };
    const spec = await withOwner({ ...owning, check }, wanted, request, context.signal);
    const facet = { ...homeOf.backupRepositorySpec, key: backupRepositoryId };
    const value = newBackupRepository({ id: backupRepositoryId, spec });
    const op = row
      ? putOp(facet, { kind: 'backupRepositorySpec', value: spec })
      : createOp({ kind: 'backupRepository', value });
    const lowered = await submitChange(this.#parts, context, (view) => {
      if (backupRepository(this.#view)?.specVersion !== row?.specVersion)
        throw new ShoalError('conflict', 'the repository was changed in the meantime; try again');
      const lower = lowerToDefault(view, request.Keep);
      const reads = [readOf(facet, row?.specVersion ?? 0), ...lower.reads];
      const ops = [op, ...lower.ops];
      return { reason: 'volume repository set', reads, claims: [], ops, result: lower.warnings };
    });
    return {
      Location: shownLocation(spec.location),
      ReadOnly: whyReadOnly(this.#view),
      GeneratedPassword: isGenerated ? generated : undefined,
      Warnings: [...repositoryWarnings(spec, row?.spec), ...lowered],
      RewindHint: rewindHint(this.#view),
      Default: defaultScheduleView(this.#view),
    };
  }

  async status({ signal, scope }: RequestContext, given: string): Promise<BackupStatus> {
    await this.#parts.proposer.barrier(signal);
    const name = cleanPath(given);
    const volume = backedUpRow(this.#view, name);
    if (volume === undefined || !ownsVolume(this.#view, scope, name)) throw noHome(name, scope);
    const keep = retentionInForce(this.#view, volume);
    const { mode, hasExtraDump } = backupMethod(this.#view, name);
    const { unsaved } = volume.backups?.success ?? { unsaved: '' };
    return {
      ...backupStatus(volume.backups, restoredBackup(this.#view, volume)),
      Keep: formatRetention(keep),
      Log: windowView(this.#view, volume),
      ExtraDump: hasExtraDump || undefined,
      Unread: backupRepository(this.#view)?.spec.skipsReading || undefined,
      Unsaved: mode === 'command' ? undefined : unsavedDataWarning(this.#view, { name, unsaved }),
      // A stack token cannot request or watch the cluster's backup, which follows by itself.
      StateBehind: scope === undefined && isStateBehind(this.#view),
    };
  }

  async request(context: RequestContext, given: string): Promise<BackupStatus> {
    const name = cleanPath(given);
    if (ownsVolume(this.#view, context.scope, name))
      await trackUnreportedCopies(this.#parts, context, volumeOfCopy(name));
    return await submitChange(this.#parts, context, (view) => {
      requireStorage(view);
      const readOnly = whyReadOnly(view);
      if (readOnly !== undefined) throw new ShoalError('failedPrecondition', readOnly);
      const copies = copyNamesOf(view, name);
      const all = [name, ...copies].flatMap((id) => {
        const stored = backedUpRow(view, id) && storedBackups(view, id);
        if (stored === undefined) return [];
        return { ...stored, id, state: { ...stored.state, requested: stored.state.requested + 1 } };
      });
      if (all[0] === undefined || !ownsVolume(view, context.scope, name))
        throw noHome(name, context.scope);
      const Requests = Object.fromEntries(all.map(({ id, state }) => [id, state.requested]));
      const [own = [], ...others] = backupSetOf(view, name);
      const With = withinLimit([own, ...others.filter((other) => joinsUnasked(view, other))])
        .flat()
        .map(({ volume }) => volume.id)
        .filter((other) => other !== name && ownsVolume(view, context.scope, other));
      return {
        reason: reasonWith('backup requested', name),
        reads: all.map(({ read }) => read),
        claims: [],
        ops: all.map((one) => one.put(one.state)),
        result: { ...backupStatus(all[0].state), With, ...(copies.length > 0 && { Requests }) },
      };
    });
  }

  async clusterStatus({ signal }: RequestContext): Promise<BackupStatus> {
    await this.#parts.proposer.barrier(signal);
    return clusterBackupStatus(this.#view);
  }

  requestCluster(context: RequestContext, isQuick: boolean): Promise<BackupStatus> {
    return submitChange(this.#parts, context, (view) => clusterBackupRequest(view, isQuick));
  }

  async snapshots(
    { signal, scope }: RequestContext,
    given: string,
  ): Promise<readonly VolumeSnapshot[]> {
    await this.#parts.proposer.barrier(signal);
    const name = cleanPath(given);
    if (!ownsVolume(this.#view, scope, name))
      throw new ShoalError(
        'permissionDenied',
        'a stack token sees only the snapshots of volumes that its stacks already have',
      );
    const copies = backedUpRow(this.#view, name) ? [] : copyNamesOf(this.#view, name);
    const lists = [name, ...copies].map((one) => this.#snapshotsOf(one, scope, signal));
    return (await Promise.all(lists)).flat();
  }

  async #snapshotsOf(
    name: string,
    scope: RequestContext['scope'],
    signal: AbortSignal,
  ): Promise<readonly VolumeSnapshot[]> {
    const node = repositoryReader(this.#parts, name);
    const listed = await listSnapshots(this.#parts, { node, name }, signal);
    // An earlier volume of this name may have been another stack's.
    const row = backedUpRow(this.#view, name);
    const all = listed.filter(
      (one) => scope === undefined || (row !== undefined && isSnapshotOf(row, one)),
    );
    const newest = all.findLast((one) => !isExtraDump(one));
    const whole = new Set(
      await listWhole(all, newest, (other) =>
        orUndefined(listSnapshots(this.#parts, { node, name: other }, signal), signal),
      ),
    );
    return all.map((one) => ({
      ...snapshotView(one),
      Incomplete: !whole.has(one) || undefined,
      Extra: isExtraDump(one) || undefined,
      Damaged: isSnapshotDamaged(backedUpRow(this.#view, name)?.backups, one.id) || undefined,
      Warning: one === newest ? newestWarning(name, all, one) : undefined,
    }));
  }

  async ranges({ signal, scope }: RequestContext, given: string): Promise<readonly RewindRange[]> {
    await this.#parts.proposer.barrier(signal);
    const name = cleanPath(given);
    if (!ownsVolume(this.#view, scope, name)) throw noHome(name, scope);
    return await logRanges(this.#jobParts, repositoryReader(this.#parts, name), name, signal);
  }

  restore(context: RequestContext, request: RestoreRequest): Promise<RestoreResponse> {
    return this.#restores.begin(context, request);
  }

  async dump({ signal }: RequestContext, query: SnapshotPath, reading: AbortSignal): Download {
    const { jobs, value } = await this.#open(query, 'command', signal);
    const job = { kind: 'dump', value: { snapshot: value.snapshot } } as const;
    return await jobs.run((client) => client.export(job, reading), signal);
  }

  async files({ signal }: RequestContext, query: SnapshotPath): Promise<readonly SnapshotFile[]> {
    const { jobs, value } = await this.#open(query, 'files', signal);
    return (await jobs.run((client) => client.listFiles(value, signal), signal)).entries.map(
      fileView,
    );
  }

  async export({ signal }: RequestContext, query: SnapshotPath, reading: AbortSignal): Download {
    const { jobs, value } = await this.#open(query, 'files', signal);
    return await jobs.run((one) => one.export({ kind: 'exportSnapshot', value }, reading), signal);
  }

  /** Finds a snapshot, a checkpoint or replaced content, and the node that reads it. */
  async #open(
    { name: given, ref, path = '', isRecursive = false }: SnapshotPath,
    content: 'files' | 'command',
    signal: AbortSignal,
  ): Promise<{ readonly jobs: NodeJobs; readonly value: SnapshotPathJob }> {
    const steps = path.split('/').filter((step) => step !== '' && step !== '.');
    if (steps.includes('..') || path.includes('\0'))
      throw new ShoalError('invalidArgument', `${JSON.stringify(path)} is no path within a volume`);
    await this.#parts.proposer.barrier(signal);
    const wanted = newSnapshotPathJob({ path: steps.join('/'), isRecursive });
    if (content === 'files' && isLocalId(ref)) {
      const kept = await findKept(this.#parts, { name: cleanPath(given), id: ref }, signal);
      const holder = jobNodeOf(keptNode(this.#view, kept));
      return { jobs: new NodeJobs(this.#jobParts, holder), value: { ...wanted, kept } };
    }
    const name = oneTarget(this.#view, cleanPath(given));
    const node = repositoryReader(this.#parts, name);
    const snapshots = await listSnapshots(this.#parts, { node, name }, signal);
    const note = missingBackupNote(this.#view, backedUpRow(this.#view, name), node.id);
    const snapshot = findSnapshot(snapshots, { name, ref, content, note });
    refuseDamagedNewest(this.#view, { name, ref }, snapshot, snapshots);
    const jobs = NodeJobs.ofVolume(this.#jobParts, jobNodeOf(node), name);
    return { jobs, value: { ...wanted, snapshot: snapshot.id } };
  }

  get #view(): StoreView {
    return this.#parts.proposer.view;
  }

  get #ownNodeId(): string {
    return this.#parts.nodeId ?? this.#parts.leaderNodeId();
  }

  /** Opens or creates the cluster's own repository. It shows whether the master password is that of the location. */
  async #check(
    spec: BackupRepositorySpec,
    { isGenerated, create }: { readonly isGenerated: boolean; readonly create: boolean },
    signal: AbortSignal,
  ): Promise<boolean> {
    const node = jobNodeOf(findNode(this.#view, this.#ownNodeId));
    const jobs = new NodeJobs(this.#jobParts, node, clusterRepository(spec));
    try {
      return await jobs.query((client, inner) => client.check({ create }, inner), signal);
    } catch (error) {
      if (!isShoalError(error, 'permissionDenied')) throw error;
      const cause = isGenerated ? 'the location already holds backups' : error.message;
      throw new ShoalError(
        'failedPrecondition',
        `${cause}: give the master password of those backups with --password-file, or choose another location`,
      );
    }
  }
}

/** A stack token gets the same text whether or not another stack has the volume. */
function noHome(name: string, scope?: RequestContext['scope']): ShoalError {
  const why = scope
    ? "is not in this token's stacks, or has no home"
    : 'has no home, and no node has a copy with data to back up';
  return new ShoalError(
    'notFound',
    `${describeVolume(name)} ${why}: see "shoal volume ls" for its full name`,
  );
}
