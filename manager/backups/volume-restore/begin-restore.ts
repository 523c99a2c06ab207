import type { RequestContext } from '../../../common/ports/api-call.ts';
import { invalid } from '../../../common/pure/errors.ts';
import type { BackupSnapshot } from '../../../proto/gen/backups.ts';
import type { Op } from '../../../proto/gen/changeset.ts';
import { newBackupSuccess, type LogReplay } from '../../../proto/gen/objects.ts';
import type { RestoreRequest, RestoreResponse } from '../../../proto/http/volume-backups.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { readVolume } from '../../volumes/rules/changes.ts';
import { missingBackupNote } from '../rules/lost-backup.ts';
import { clusterNowMs } from '../../store/cluster-time.ts';
import type { StoreView } from '../../store/view.ts';
import type { NodeRow } from '../../store/rows.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { newestWarning, shrinkWarning } from '../volumes/shrunk-snapshot.ts';
import { submitChange } from '../../proposer/submit.ts';
import { snapshotView } from '../volumes/backup-views.ts';
import { findSnapshot, keepsReplaced, planRestore, restoreOps } from './restore-plan.ts';
import { chooseSet, planMember, type RestoreSet, type SetMember } from './restore-set.ts';
import { aloneNotes, backupNotes, mistakeNote } from './restore-notes.ts';
import { refuseDamagedNewest } from './damaged-snapshot.ts';
import {
  findEnd,
  findMoment,
  momentNotes,
  refuseRecovered,
  replacesLiveData,
  restoreCommand,
  wantedMs,
} from './restore-moment.ts';
import { refuseAbandoned } from '../rules/abandoned-log.ts';
import { replayView } from '../rules/log-reports.ts';
import { requireRewind } from '../rewind/log-jobs.ts';
import { jobPartsOf } from '../repository/node-jobs.ts';
import { dumpNotes, filledByDumps } from './dump-restore.ts';
import { missedJobNotes, runsAfter } from '../../stacks/data/rules/missed-jobs.ts';
import type { ControlParts } from '../../controlapi/control-parts.ts';
import { oneTarget, backedUpRow } from '../rules/node-copies.ts';
import { isCopyName } from '../../../common/pure/volumes/copy-names.ts';
import { planCopyRestore, restoreCopies } from './copy-restore.ts';
import { refuseOtherBase } from './version-guard.ts';

/** How long the choice of a dry run serves the request that follows it. */
const listingKeepMs = 60_000;

interface RestoreStarterParts extends ControlParts {
  readonly ownNodeId: () => string;
  readonly list: (
    node: NodeRow,
    name: string,
    signal: AbortSignal,
  ) => Promise<readonly BackupSnapshot[]>;
}

interface Choice {
  readonly set: RestoreSet;
  /** By volume. */
  readonly replays: ReadonlyMap<string, LogReplay>;
}

/** Checks the request for a volume's restore, and begins its operation. */
export class RestoreStarter {
  readonly #parts: RestoreStarterParts;
  #chosen: { key: string; atMs: number; choice: Choice } | undefined;

  constructor(parts: RestoreStarterParts) {
    this.#parts = parts;
  }

  async begin(context: RequestContext, request: RestoreRequest): Promise<RestoreResponse> {
    const { proposer, ownNodeId, newSetId, wallMs } = this.#parts;
    const { Snapshot: ref, To: to, Stack = '' } = request;
    if (!/^[\w.-]{0,128}$/.test(Stack)) throw invalid('invalid stack name');
    await proposer.barrier(context.signal);
    const name = oneTarget(proposer.view, request.Name);
    const isCopy = isCopyName(name);
    const target = { name, to, ownNodeId: ownNodeId() };
    const { node } = (isCopy ? planCopyRestore : planRestore)(proposer.view, target);
    if (to !== '') refuseRecovered(proposer.view, name, node);
    const { set, replays } = await this.#choose(node, { ...request, Name: name }, context.signal);
    const [{ snapshot }] = set;
    const filled = filledByDumps(proposer.view, set);
    const names = [...new Set([...set.map((one) => one.name), ...filled.keys()])];
    const ownOf = (one: string): BackupSnapshot | undefined =>
      set.find((each) => each.name === one)?.snapshot;
    const sourceOf = (one: string): BackupSnapshot => filled.get(one) ?? ownOf(one) ?? snapshot;
    const plans = names.map((one) => planMember(proposer.view, names, one, node));
    for (const one of set) {
      refuseDamagedNewest(proposer.view, { name: one.name, ref }, one.snapshot, one.snapshots);
      refuseOtherBase(proposer.view, one.name, one.snapshot);
    }
    if (isCopy && !request.DryRun) await restoreCopies(this.#parts, context, node, set);
    const id = request.DryRun || isCopy ? '' : newSetId();
    if (id !== '') {
      await submitChange(this.#parts, context, (view) => {
        if (to !== '') refuseRecovered(view, name, node);
        const startedAtMs = clusterNowMs(view, wallMs());
        const opsOf = (one: string): readonly Op[] => {
          const from = sourceOf(one);
          const { timeMs, sizeBytes } = from;
          const replay = replays.get(one);
          const atMs = replay?.untilMs ?? timeMs;
          return restoreOps(view, planMember(view, names, one, node), {
            id,
            snapshot: filled.has(one) ? '' : from.id,
            startedAtMs,
            stack: Stack,
            replay,
            missedRuns: runsAfter(view, one, atMs),
            restored: newBackupSuccess({ snapshot: (ownOf(one) ?? from).id, atMs, sizeBytes }),
          });
        };
        const what = `${names.join(', ')} from snapshot ${snapshot.id.slice(0, 8)}`;
        return {
          reason: reasonWith('volume restore', what),
          reads: names.flatMap((one) => readVolume(view, one)),
          claims: [],
          ops: names.flatMap(opsOf),
          result: undefined,
        };
      });
    }
    const replay = replays.get(name) ?? replays.values().next().value;
    const notes = [
      ...notesOf(proposer.view, { set, replays }, names, request),
      ...(request.Alone && to === '' && !replay?.atMs ? aloneNotes(proposer.view, names) : []),
      ...(request.DryRun ? await backupNotes(this.#parts, node, names, context.signal) : []),
    ];
    return {
      Name: name,
      Node: nodeName(node),
      Snapshot: snapshotView(snapshot),
      Replay: replay && replayView(replay),
      With: names.slice(1).map((Name) => ({ Name, Snapshot: sourceOf(Name).id })),
      Consequences: [...new Set([...plans.flatMap((plan) => plan.consequences), ...notes])],
      KeepsReplaced: keepsReplaced(proposer.view, name, node),
      OperationID: id,
    };
  }

  /** The destination lists, which shows that it can read the repository before anything changes. */
  async #choose(node: NodeRow, request: RestoreRequest, signal: AbortSignal): Promise<Choice> {
    const { Name: name, Snapshot: ref, Alone = false, DryRun } = request;
    const { view } = this.#parts.proposer;
    const atMs = this.#parts.wallMs();
    const momentMs = wantedMs(view, request, node, atMs);
    const key = `${node.id}/${Alone}/${name}/${momentMs}`;
    const last = this.#chosen;
    this.#chosen = undefined;
    const isRecent = last?.key === key && Math.abs(atMs - last.atMs) < listingKeepMs;
    if (isRecent && !DryRun && last.choice.set[0].snapshot.id === ref) return last.choice;
    const jobParts = jobPartsOf(this.#parts);
    const hasLog = momentMs !== undefined && backedUpRow(view, name)?.backups?.log !== undefined;
    if (hasLog) requireRewind(node);
    const moment = momentMs
      ? await findMoment(jobParts, { node, name, atMs: momentMs }, signal)
      : undefined;
    const note =
      mistakeNote(view, name, ref) ?? missingBackupNote(view, backedUpRow(view, name), node.id);
    const wanted = { name, ref: moment?.base.id ?? ref, note };
    const [named, ...others] = await chooseSet(view, {
      name,
      nodeId: node.id,
      isAlone: Alone || ((hasLog || moment !== undefined) && replacesLiveData(view, name, node)),
      isLatest: wanted.ref === '' || wanted.ref === 'latest',
      list: (one) => this.#parts.list(node, one, signal),
      find: (all) =>
        findSnapshot(all, { ...wanted, ...(isCopyName(name) && { content: 'files' }) }),
    });
    const replays = new Map(moment && [[name, moment.replay]]);
    const toEnd = async (member: SetMember): Promise<SetMember> => {
      const end = momentMs === 0 ? await findEnd(jobParts, node, member, signal) : undefined;
      if (end === undefined) return member;
      const command = restoreCommand(view, member.name, node.id);
      refuseAbandoned(view, { name: member.name, command }, end);
      replays.set(member.name, end.replay);
      return { ...member, snapshot: end.base };
    };
    const set: RestoreSet = [await toEnd(named), ...(await Promise.all(others.map(toEnd)))];
    // Without a log, the request that follows a dry run names only the snapshot.
    const nextKey = replays.size === 0 ? `${node.id}/${Alone}/${name}/undefined` : key;
    if (DryRun) this.#chosen = { key: nextKey, atMs, choice: { set, replays } };
    return { set, replays };
  }
}

/** What the user should know about the chosen data. */
function notesOf(
  view: StoreView,
  { set, replays }: Choice,
  names: readonly string[],
  { Snapshot: ref, To: to }: RestoreRequest,
): readonly string[] {
  const [{ name, snapshot, snapshots }] = set;
  const warn = ref === '' || ref === 'latest' ? newestWarning : shrinkWarning;
  const warning = warn(name, snapshots, snapshot);
  return [
    ...dumpNotes(view, set),
    ...(to !== '' || replays.get(name)?.atMs ? momentNotes(view, names) : []),
    ...set.flatMap((one) =>
      missedJobNotes(view, one.name, replays.get(one.name)?.untilMs ?? one.snapshot.timeMs),
    ),
    ...(warning === undefined ? [] : [`WARNING: ${warning}.`]),
  ];
}
