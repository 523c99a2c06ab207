// Plans `stack rollback --data`: the instant to return to, and what the user must agree to.
import { dataRollbackAdvice } from '../../../common/pure/data-advice.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { nextReplacedId } from '../../../common/pure/replaced-content.ts';
import { formatRfc3339 } from '../../../common/pure/rfc3339.ts';
import {
  DataPhase,
  newDataRollback,
  PartAction,
  ReleaseState,
  Table,
  type DataRollback,
  type Release,
} from '../../../proto/gen/objects.ts';
import type { RollbackRequest } from '../../../proto/http/stacks.ts';
import { defaultCheckpoint } from '../../releases/checkpoints/retention.ts';
import {
  dataObstacles,
  firstAttempt,
  isUndoable,
  lastCommitted,
  setAsideBy,
} from '../../releases/data-rollback.ts';
import { volumesOf } from '../../releases/missed-jobs.ts';
import {
  currentRelease,
  keptCheckpoints,
  keptReleases,
  partsOf,
  serviceOfPart,
} from '../../releases/stack.ts';
import type { StackRow } from '../../store/tables/stacks.ts';
import { isLive } from '../../store/task-state.ts';
import { serviceNamed } from '../services/service.ts';
import type { Goal, PlanContext } from './plan.ts';
import { goalOfRelease } from './rollback.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { isSameUnforced } from '../../releases/exemptions.ts';
import { stopsStack } from '../../specs/data-hold.ts';
import { unsavedDataWarning } from '../../volumes/rules/unsaved-data.ts';

/** Chooses a checkpoint, or the data that an earlier rollback has replaced. @throws ShoalError `notFound` */
export function chooseInstant(
  name: string,
  stack: StackRow | undefined,
  request: RollbackRequest,
  nowMs: number,
): { readonly to: number; readonly data: DataRollback } {
  const { history = [], hold } = stack?.releases ?? {};
  const found = stack && releaseAfterInstant(stack, request);
  const chosen = (stack && found?.data && firstAttempt(stack, found.data)) ?? found;
  const { checkpoint, data: undone } = chosen ?? {};
  if (!stack || !chosen || undone?.formerRelease === 0) {
    const which = request.To || request.Before ? 'such checkpoint' : 'checkpoint';
    const what = request.Undo ? 'data rollback that can be undone' : which;
    const hint = request.To
      ? `. For the one in the row of release ${request.To}, pass --before ${request.To} instead`
      : '';
    const message = `stack ${name} has no ${what}: see "shoal stack history ${name}"${hint}`;
    throw new ShoalError('notFound', message);
  }
  const latest = keptReleases(stack.releases).at(-1)?.number ?? 0;
  const to = undone?.formerRelease || checkpoint?.release || latest;
  if (to === 0)
    throw new ShoalError(
      'notFound',
      `stack ${name} keeps no release for that data: first ${dataRollbackAdvice(name, chosen.number, false)}`,
    );
  const { volumes = [], omitted = [] } = undone ?? checkpoint ?? {};
  // An undo uses up its source. A node recognises a volume that it has swapped by the same `keepAs`.
  const half = stopsStack(stack) ? lastCommitted(stack)?.data : undefined;
  if (undone && half?.replacedId === undone.keepAs)
    return { to, data: { ...half, phase: DataPhase.dataWanted, stoppedAtMs: 0 } };
  const data = newDataRollback({
    ...(undone
      ? { replacedId: undone.keepAs, atMs: undone.stoppedAtMs }
      : checkpoint && { checkpointId: checkpoint.id, atMs: checkpoint.createdAtMs }),
    volumes,
    omitted,
    before: chosen.number,
    keepAs: nextReplacedId(
      history.flatMap((one) => one.data?.keepAs ?? []),
      nowMs,
    ),
    formerRelease: hold ? 0 : latest,
  });
  return { to, data };
}

function releaseAfterInstant(
  { releases }: StackRow,
  { To, Before, Undo }: RollbackRequest,
): Release | undefined {
  if (Undo) return releases.history.findLast(({ data }) => data?.phase === DataPhase.dataSwapped);
  const all = keptCheckpoints(releases).filter(
    ({ checkpoint }) => !To || checkpoint.release === To,
  );
  return Before ? all.find(({ number }) => number === Before) : defaultCheckpoint(all);
}

/** Every service that runs gets new tasks, so the release starts them in order and judges them. */
export function goalWithData(
  { stored: view, draft }: PlanContext,
  target: Release,
  data: DataRollback,
  { To, Before, Undo }: RollbackRequest,
): Goal {
  const goal = goalOfRelease(view, target);
  const names = data.volumes.map(({ name }) => name);
  const ask = (ID: string, Text: string): number =>
    draft.questions.push({ ID, Text, Consent: 'explicit' });
  draft.errors.push(...dataObstacles(view, draft.stack, data).map((Message) => ({ Message })));
  draft.questions.push({
    ID: `data/${data.before}`,
    Text: `All services stop, and everything written to ${names.join(', ')} since ${formatRfc3339(data.atMs).slice(0, 19)}Z is set aside until "shoal volume prune".`,
  });
  const stack = view.row(Table.stacks, draft.stack);
  const later = stack && !To && !Before && !Undo && laterRelease(stack, data);
  if (later)
    ask('older-checkpoint', `${later}. This checkpoint is from before release ${data.before}.`);
  if (stack && !isUndoable(stack, data))
    draft.warnings.push({ Message: '--undo will not work: the current data fits no release' });
  const earlier = stack && !To && !Before && !Undo && earlierFailure(stack, data.before);
  if (earlier && target.number >= data.before) ask('newer-checkpoint', earlier);
  if (target.number >= data.before)
    ask(
      'older-data',
      `No release of that time is kept, so release ${target.number} would run on it.`,
    );
  for (const volume of data.checkpointId ? data.volumes : []) {
    const Message = unsavedDataWarning(view, volume);
    if (Message) draft.warnings.push({ Message });
  }
  const written = new Set(data.omitted.map(({ name }) => name));
  const services = goal.services.map((one) => {
    const row = serviceNamed(view, one.spec.name);
    // A failed release has put back the spec that it found.
    const then =
      [row?.current, row?.previous].find((old) => old && old.writtenAtMs <= data.atMs) ??
      (currentRelease(stack) === target ? row?.current : undefined);
    if (
      then &&
      !row?.job &&
      then.writtenAtMs > target.endedAtMs &&
      !isSameUnforced(then.spec, one.spec)
    ) {
      const Message = `it was changed after release ${target.number}, as by "service update": the data may need that change, which is not restored`;
      draft.warnings.push({ Service: one.name, Message });
    }
    // A volume that no task had created by then is in no checkpoint.
    for (const name of volumesOf(
      view,
      row && { ...row, current: { ...row.current, spec: one.spec } },
    ))
      if (volumeRow(view, name) !== undefined) written.add(name);
    return { ...one, recreate: row !== undefined && view.tasksOfService(row.id).some(isLive) };
  });
  for (const name of written.difference(new Set(names)))
    ask(
      `left-out/${name}`,
      `${name} is not in the checkpoint, so it keeps its current data, which may not match the rest.`,
    );
  for (const part of partsOf(view, target).filter(
    ({ spec }) => spec.action === PartAction.partOrphan,
  ))
    if ((serviceOfPart(view, part)?.current.writtenAtMs ?? 0) > data.atMs)
      ask(
        `newer/${part.spec.name}`,
        `${part.spec.name} was not part of release ${target.number} and has changed since, so its current version would run on that data.`,
      );
  return { ...goal, services, data };
}

/** Names a release after the default checkpoint's, which the user may have meant instead. */
function laterRelease({ releases }: StackRow, { before }: DataRollback): string | undefined {
  const later = releases.history.filter(({ number }) => number > before);
  const good = later.findLast(({ state }) => state === ReleaseState.releaseSucceeded);
  if (good?.data)
    return `Release ${good.number} has already rolled the data back, and --undo will no longer return to what it replaced`;
  if (good) return `Release ${good.number} has succeeded since, and is undone too`;
  const failed = later.findLast(({ data }) => !data);
  if (!failed || failed === keptCheckpoints(releases).at(-1)) return undefined;
  return `The failed release ${failed.number} has no checkpoint`;
}

function earlierFailure({ releases }: StackRow, before: number): string | undefined {
  const failed = keptCheckpoints(releases).find(
    ({ number, failure }) => failure && number < before,
  );
  return (
    failed &&
    `This data may have what the failed release ${failed.number} did to it. To return to before that, add --before ${failed.number}.`
  );
}

/** Asks before a plain rollback brings back the code whose data was set aside. */
export function goalWithoutData({ stored, draft }: PlanContext, target: Release): Goal {
  const stack = stored.row(Table.stacks, draft.stack);
  if (stack && setAsideBy(stack, target)) {
    const Text = `Release ${target.number} would run on data from before it. To bring its data back too, add --data --undo.`;
    draft.questions.push({ ID: 'older-data', Text, Consent: 'explicit' });
  }
  return goalOfRelease(stored, target);
}
