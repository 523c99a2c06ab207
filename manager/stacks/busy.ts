// Words for what the table of operations rules on a request that changes a stack.
import { ShoalError } from '../../common/pure/errors.ts';
import { shellQuote } from '../../common/pure/text/shell-quote.ts';
import { Table } from '../../proto/gen/objects.ts';
import type { StackPlan } from '../../proto/http/stacks.ts';
import type { Activity, Wanted } from '../operations/activity.ts';
import { isMigration } from '../operations/migrations.ts';
import { onStack, type Ruling, rulingOn, titlesOf } from '../operations/ruling.ts';
import type { OperationKind } from '../operations/table.ts';
import { oneOffIds, releaseWork } from '../operations/turns.ts';
import { everyService, stopsService } from '../operations/work.ts';
import { swapText, whyUnstoppable } from './rollback/rules/data-rollback.ts';
import { awaitedText } from './release/rules/waiting.ts';
import { releaseTitle } from './rules/stack.ts';
import type { StackRow } from '../store/tables/stacks.ts';
import type { StoreView } from '../store/view.ts';
import { activeOperation, operationKindOf } from '../volumes/rules/changes.ts';
import { volumeRow } from '../volumes/rules/users.ts';
import type { Planned } from './plan/plan.ts';

/** What keeps a request from being stored now: an activity that refuses it, or any release, because a stack stores one at a time. */
export function requestObstacle({ refuser, awaited, interrupted }: Ruling): Activity | undefined {
  return refuser ?? [...awaited, ...interrupted].find(({ release }) => release);
}

export function busyText(
  view: StoreView,
  { kind, stack: name = '', release }: Activity,
  nowMs: number,
): string {
  const stack = view.row(Table.stacks, name);
  if (kind === 'expiry')
    return `the preview ${name} has expired and is being removed: try again in a moment, or see "shoal status"`;
  if (!stack || !release)
    return `another request is changing the stack ${name}: try again ${kind === 'removal' ? 'when its removal has ended' : 'in a moment'}`;
  const busy = `${releaseTitle(name, release)} is in progress`;
  const follow = `with "shoal stack wait ${name}"`;
  if (release.failure) return `${busy}: wait for its rollback ${follow}`;
  const committed = whyRollbackIsRefused(view, stack, nowMs);
  if (committed) return `${busy}, and ${committed}`;
  const awaited = awaitedText(view, stack, release, nowMs);
  const undoes = release.hasFallback ? ', which undoes all its changes, also the healthy ones' : '';
  return `${busy}${awaited && ` and waits for ${awaited}`}: follow it ${follow}, or stop it with "shoal stack rollback ${name}"${undoes}`;
}

/** Says why `stack rollback` may not stop the stack's release in progress. */
export function whyRollbackIsRefused(
  view: StoreView,
  stack: StackRow,
  nowMs: number,
): string | undefined {
  const { refuser } = rulingOn(view, onStack('rollback', stack.id));
  return refuser?.release ? swapText(view, stack) : whyUnstoppable(view, stack, nowMs);
}

/** @throws ShoalError `conflict` if the table refuses the operation */
export function admitted(view: StoreView, wanted: Wanted, nowMs: number): Ruling {
  const ruling = rulingOn(view, wanted, nowMs);
  if (ruling.refuser) throw new ShoalError('conflict', busyText(view, ruling.refuser, nowMs));
  return ruling;
}

/** What a plan says about the operations and jobs that its release meets. */
export function turnWarnings({ awaited, interrupted }: Ruling): StackPlan['Warnings'] {
  const lasting = awaited.filter(({ kind }) => kind !== 'resuming');
  const waits = lasting[0] && `the release first waits for ${titlesOf(lasting)}`;
  const cuts = interrupted[0] && `this interrupts ${titlesOf(interrupted)}`;
  return [waits, cuts].flatMap((Message) => (Message ? { Message } : []));
}

export function withTurnWarnings(
  view: StoreView,
  { plan, services }: Planned,
  kind: OperationKind,
): StackPlan {
  if (plan.Unchanged || services.some(({ spec }) => spec.oneOff)) return plan;
  const stopped = services.flatMap(({ action, before, spec }) => {
    if (!before || action === 'unchanged' || action === 'orphan') return [];
    const next = action === 'update' || action === 'restart' ? spec : undefined;
    return stopsService(before.current.spec, next) ? before.id : [];
  });
  const migrates = services.some(
    ({ action, spec }) => !['unchanged', 'orphan', 'remove'].includes(action) && isMigration(spec),
  );
  const oneOffs = migrates && kind !== 'rollback' ? oneOffIds(view, plan.Stack) : [];
  const stops =
    kind === 'data-rollback' ? everyService(view, plan.Stack) : [...stopped, ...oneOffs];
  const wanted = releaseWork(view, kind, plan.Stack, stops);
  // The release goes first, so its author must know what follows.
  const restores = (kind === 'data-rollback' ? [] : (wanted.volumes ?? [])).flatMap((name) => {
    const operation = activeOperation(volumeRow(view, name));
    if (!operation?.waitingSinceMs || operationKindOf(operation) !== 'restore') return [];
    return {
      Message: `the restore of volume ${name} waits, and will then replace what this release writes: "shoal volume restore ${shellQuote(name)} --cancel" ends it`,
    };
  });
  const Warnings = [...plan.Warnings, ...turnWarnings(rulingOn(view, wanted)), ...restores];
  return { ...plan, Warnings };
}
