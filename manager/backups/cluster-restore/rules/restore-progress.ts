// How far the restore of a whole cluster has come.
import { counted } from '../../../../common/pure/text/phrases.ts';
import { nodeNameOf } from '../../../specs/nodes/names.ts';
import { taskCode } from '../../../specs/tasks/task-code.ts';
import { formatRfc3339 } from '../../../../common/pure/time/rfc3339.ts';
import { shellQuote } from '../../../../common/pure/text/shell-quote.ts';
import {
  RestoreStage,
  Table,
  VolumeOperationKind,
  VolumeOperationState,
  type ClusterRestore,
  type RestoredVolume,
} from '../../../../proto/gen/objects.ts';
import type {
  ClusterRestoreProgress,
  RestoreStep,
} from '../../../../proto/http/cluster-restore.ts';
import { isReporting } from '../../../store/node-status.ts';
import { homeName } from '../../../volumes/rules/copies.ts';
import { awaitsLoad, unloadedDump, unloadedDumps } from '../../rules/dumps.ts';
import { volumeHoldOf } from '../../../volumes/rules/gate.ts';
import { holdText, lostHomeHold } from '../../../volumes/rules/holds.ts';
import { describeVolume } from '../../../volumes/rules/policy.ts';
import { isRestorable } from '../../rules/unrestored.ts';
import { volumeRow } from '../../../volumes/rules/users.ts';
import { whyNotRehearsed } from '../../../specs/services/rehearsal-mounts.ts';
import { isRehearsal } from '../../../store/cluster-restore.ts';
import { dependenciesOf } from '../../../store/dependency-label.ts';
import type { NodeRow, ServiceRow } from '../../../store/rows.ts';
import type { StoreView } from '../../../store/view.ts';
import { conditionOf } from '../../../stacks/release/rules/condition.ts';
import {
  contentsOfService,
  describeContent,
  holdersOfContent,
} from '../../cluster/rules/contents.ts';
import { restoredText } from '../../rules/log-reports.ts';

export interface RestoreScope {
  readonly view: StoreView;
  readonly restore: ClusterRestore;
  /** Cluster time. */
  readonly nowMs: number;
}

type StepStatus = Omit<RestoreStep, 'Name'>;

const working = (Detail: string): StepStatus => ({ State: 'working', Detail });
const done = (Detail: string): StepStatus => ({ State: 'done', Detail });
const failed = (Detail: string): StepStatus => ({ State: 'failed', Detail });

export function restoreProgress(scope: RestoreScope): ClusterRestoreProgress {
  const { restore } = scope;
  return {
    TakenAt: formatRfc3339(restore.takenAtMs),
    StartedAt: formatRfc3339(restore.startedAtMs),
    Rehearsal: restore.rehearsal,
    Ended: restore.stage === RestoreStage.stageEnded,
    Steps: stepsOf(scope),
  };
}

/** The nodes that count for `ClusterRestore.nodes`. Their inventory shows which copies have survived. */
export function presentNodes(view: StoreView): readonly NodeRow[] {
  const hasVolumes = view.rows(Table.volumes).length > 0;
  const owesInventory = ({ status }: NodeRow): boolean =>
    hasVolumes && status.description?.volumes === undefined;
  return view.nodes().filter((node) => isReporting(node) && !owesInventory(node));
}

function stepsOf(scope: RestoreScope): readonly RestoreStep[] {
  const { view, restore } = scope;
  const nodes = { Name: 'nodes', ...nodesVerdict(scope) };
  if (restore.stage === RestoreStage.stageNodes) return [nodes];
  const services = view.services().filter(({ job }) => job === undefined);
  return [
    nodes,
    { Name: 'files and images', ...contentsVerdict(restore) },
    ...restore.volumes.map((one) => ({
      Name: describeVolume(one.name),
      ...volumeVerdict(view, one),
    })),
    ...services.map((one) => ({
      Name: `service ${one.current.spec.name}`,
      ...serviceVerdict(scope, one),
    })),
  ];
}

function nodesVerdict({ view, restore }: RestoreScope): StepStatus {
  if (restore.stage !== RestoreStage.stageNodes) {
    const fates = restore.formerNodes.map(({ name, successorId }) =>
      successorId === ''
        ? `${name} has survived`
        : `${nodeNameOf(view, successorId)} replaces the old ${name}`,
    );
    return done([...new Set(fates)].join(', '));
  }
  const { length } = presentNodes(view);
  if (length === 0) return working("waiting for this node's Docker Engine");
  if (length >= restore.nodes) return working('waiting a moment for old nodes that still run');
  return working(
    `${length} of ${counted(restore.nodes, 'node')} ready; join the others as "shoal join-token manager" shows, or run the restore again with --nodes ${length}`,
  );
}

function contentsVerdict({ stage, error, gaps }: ClusterRestore): StepStatus {
  if (stage === RestoreStage.stageContents)
    return working(error === '' ? 'restoring' : `trying again: ${error}`);
  if (gaps.length === 0) return done('restored');
  return failed(`${gaps.join('; ')}: upload them with "shoal deploy" or "shoal push"`);
}

export function volumeVerdict(view: StoreView, entry: RestoredVolume): StepStatus {
  const row = volumeRow(view, entry.name);
  if (row === undefined) return done('was removed');
  const hold = lostHomeHold(view, row);
  if (hold !== undefined) {
    const whole = holdText(hold);
    const subject = `${describeVolume(row.id)} `;
    const text = whole.startsWith(subject) ? whole.slice(subject.length) : whole;
    return hold.kind === 'transient' ? working(text) : failed(text);
  }
  const { operation } = row;
  const home = homeName(view, row);
  if (awaitsLoad(view, row)) {
    const { reason, remedy } = unloadedDump(entry);
    return failed(`${reason}: ${remedy}`);
  }
  const isRestored =
    operation?.kind === VolumeOperationKind.operationRestore &&
    operation.state === VolumeOperationState.operationDone &&
    entry.attempts > 0;
  if (entry.isLoaded || (isRestored && (entry.isDump || operation.snapshot === '')))
    return done(`loaded on ${home} from its dump`);
  if (isRestored)
    return done(`restored on ${home} from ${restoredText(operation.snapshot, operation.replay)}`);
  if (entry.wasEmpty) return done(`had no data, and is now on ${home}`);
  const instead = isRestorable(entry)
    ? `, not the backup; if that copy is older, run "shoal volume restore ${shellQuote(row.id)}"`
    : '';
  return done(`uses the copy on ${home}${instead}`);
}

export function serviceVerdict(scope: RestoreScope, service: ServiceRow): StepStatus {
  const { view, restore, nowMs } = scope;
  if (restore.heldServiceIds.includes(service.id)) {
    const [stuck] = unloadedDumps(view);
    return stuck
      ? failed(`waits for the dump of ${describeVolume(stuck.name)}`)
      : working('waiting');
  }
  const watch = { sinceRevision: restore.revision, nowMs };
  const { state, cause, message } = conditionOf(view, service, watch);
  if (state === 'ready' || state === 'done')
    return done(state === 'done' ? 'completed' : 'running');
  const lack = lackOf(view, service);
  if (lack !== undefined) return failed(lack);
  const lacksNode = view
    .tasksOfService(service.id)
    .some((task) => taskCode(task, view) === 'no-node');
  const isStuck = state === 'failed' || cause === 'no-node' || (cause === 'volume' && lacksNode);
  return isStuck || restore.stage === RestoreStage.stageEnded
    ? failed(`${message}: see "shoal explain ${service.current.spec.name}"`)
    : working('starting');
}

/** What the service, or one that it depends on, needs and will not get without a person. */
function lackOf(view: StoreView, service: ServiceRow): string | undefined {
  const needed = new Set([service]);
  for (const one of needed) {
    const refusal = isRehearsal(view) ? whyNotRehearsed(one.current.spec) : undefined;
    if (refusal !== undefined) return refusal;
    const content = contentsOfService(view, one).find(
      (each) => holdersOfContent(view, each).length === 0,
    );
    if (content !== undefined) return `waits for ${describeContent(content)}`;
    for (const task of view.tasksOfService(one.id)) {
      const hold = volumeHoldOf(view, task);
      if (hold !== undefined && hold.kind !== 'transient') return `waits, because ${hold.reason}`;
    }
    for (const { name } of dependenciesOf(one.current.spec))
      for (const other of view.named(Table.services, name)) needed.add(other);
  }
  return undefined;
}
