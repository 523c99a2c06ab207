// Plans `stack rollback --data`: the instant to return to, and what the user must agree to.
import { ShoalError } from '../../../common/pure/errors.ts';
import { asId } from '../../../common/pure/ids.ts';
import { nextReplacedId } from '../../../common/pure/backups/replaced-content.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import {
  DataPhase,
  newDataRollback,
  PartAction,
  ReleaseState,
  Table,
  type DataRollback,
  type Release,
} from '../../../proto/gen/objects.ts';
import type { RollbackRequest, StackPlan } from '../../../proto/http/stacks.ts';
import { defaultCheckpoint, failuresBefore } from '../checkpoints/rules/retention.ts';
import {
  dataObstacles,
  firstAttempt,
  isUndoable,
  lastCommitted,
  setAsideBy,
} from './rules/data-rollback.ts';
import {
  currentRelease,
  keptCheckpoints,
  partsOf,
  serviceOfPart,
  allReleases,
  lastGood,
  lastRollbacks,
} from '../rules/stack.ts';
import type { StackRow } from '../../store/tables/stacks.ts';
import type { StoreView } from '../../store/view.ts';
import { isLive } from '../../store/task-state.ts';
import { serviceNamed } from '../../controlapi/services/service.ts';
import { askNodes } from '../../volumes/api/survey.ts';
import type { Nodes } from '../plan/local-images.ts';
import type { Goal, PlanContext } from '../plan/plan.ts';
import { keptImageOf } from './rules/kept-databases.ts';
import { imageOf } from '../../images/rules/image-fetch.ts';
import { withImage } from '../plan/images.ts';
import { goalOfRelease } from './rollback.ts';
import { volumeRow, volumesOfService } from '../../volumes/rules/users.ts';
import { isSameUnforced } from '../../store/earlier-spec.ts';
import { stopsStack } from '../rules/data-hold.ts';
import { unsavedDataWarning } from '../../backups/rules/unsaved-data.ts';
import { lacksApplication, partsThatRan } from '../checkpoints/rules/held.ts';
import { dataRollbackAdvice } from '../checkpoints/rules/advice.ts';

/** Chooses a checkpoint, or the data that an earlier rollback has replaced. @throws ShoalError `notFound` */
export function chooseInstant(
  view: StoreView,
  name: string,
  request: RollbackRequest,
  nowMs: number,
): { readonly to: number; readonly data: DataRollback } {
  const stack = view.row(Table.stacks, name);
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
  const latest = lastGood(stack.releases)?.number ?? 0;
  const to = undone?.formerRelease || request.To || versionOf(view, stack, chosen) || latest;
  if (to === 0)
    throw new ShoalError(
      'notFound',
      `stack ${name} keeps no release for that data: first ${dataRollbackAdvice(view, name, chosen)}`,
    );
  const { volumes: stored = [], omitted = [] } = undone ?? checkpoint ?? {};
  // Replaced data lies inside a pair, so it follows a takeover. A node that lacks it refuses before anything stops.
  const volumes = stored.map((one) => {
    const home = undone && volumeRow(view, one.name)?.home;
    return home?.standby ? { ...one, nodeId: home.nodeId } : one;
  });
  // An undo uses up its source. A node recognises a volume that it has swapped by the same `keepAs`.
  const half = stopsStack(stack) ? lastCommitted(stack)?.data : undefined;
  if (undone && half?.replacedId === undone.keepAs)
    return { to, data: { ...half, volumes, phase: DataPhase.dataWanted, stoppedAtMs: 0 } };
  const data = newDataRollback({
    ...(undone
      ? { replacedId: undone.keepAs, atMs: undone.stoppedAtMs }
      : checkpoint && { checkpointId: checkpoint.id, atMs: checkpoint.createdAtMs }),
    volumes,
    omitted,
    before: chosen.number,
    keepAs: nextReplacedId(
      allReleases(stack.releases).flatMap((one) => one.data?.keepAs ?? []),
      nowMs,
    ),
    formerRelease: stack.releases.hold ? 0 : latest,
  });
  return { to, data };
}

/** Warns of an undo whose data is gone, which only the nodes know. The release still starts and fails, because scripts expect its exit code. */
export async function replacedDataWarnings(
  nodes: Nodes,
  { volumes, replacedId, keepAs }: DataRollback,
): Promise<StackPlan['Warnings']> {
  if (replacedId === '') return [];
  const holders = volumes.flatMap(({ nodeId }) => nodes.view.node(asId<'node'>(nodeId)) ?? []);
  const query = { names: volumes.map(({ name }) => name), measure: false };
  const answers = await askNodes(nodes, holders, query, nodes.signal);
  const gone = volumes.flatMap(({ name, nodeId }) => {
    const copies = answers.get(nodeId);
    if (typeof copies !== 'object') return [];
    const { replaced = [] } = copies.find(({ copy }) => copy?.name === name) ?? {};
    // A volume that an earlier attempt has swapped has `keepAs` instead.
    return replaced.some(({ id }) => id === replacedId || id === keepAs) ? [] : name;
  });
  const Message = `this undo will fail and change nothing: the replaced data of ${shortList(gone)} is gone, because "shoal volume prune" has deleted it or it was already brought back. "shoal volume inspect NAME" lists what is kept`;
  return gone.length === 0 ? [] : [{ Message }];
}

/** The release that ran on a checkpoint's data; 0 if none is kept, or if a return to it would leave only the dependencies of a one-off. */
function versionOf(view: StoreView, stack: StackRow, { checkpoint }: Release): number {
  const ran = allReleases(stack.releases).find(({ number }) => number === checkpoint?.release);
  const latest = lastGood(stack.releases);
  if (
    !ran ||
    !latest ||
    !lacksApplication(view, stack, ran) ||
    lacksApplication(view, stack, latest)
  )
    return checkpoint?.release ?? 0;
  const names = new Set(partsOf(view, ran).map(({ spec }) => spec.name));
  return partsThatRan(view, stack, latest).every(({ spec }) => names.has(spec.name))
    ? ran.number
    : 0;
}

function releaseAfterInstant(
  { releases }: StackRow,
  { To, Before, Undo }: RollbackRequest,
): Release | undefined {
  if (Undo)
    return lastRollbacks(releases).findLast(({ data }) => data?.phase === DataPhase.dataSwapped);
  const all = keptCheckpoints(releases).filter(
    ({ checkpoint }) => !To || checkpoint.release === To,
  );
  if (Before) return all.find(({ number }) => number === Before);
  return all[0] && defaultCheckpoint(releases, all.at(-1));
}

/** Every service that runs gets new tasks, so the release starts them in order and judges them. */
export function goalWithData(
  context: PlanContext,
  target: Release,
  data: DataRollback,
  { To, Before, Undo }: RollbackRequest,
): Goal {
  const { stored: view, draft } = context;
  const stack = view.row(Table.stacks, draft.stack);
  const members = (stack ? partsThatRan(view, stack, target) : []).filter(
    (part) =>
      part.spec.releaseId === target.id ||
      (serviceOfPart(view, part)?.current.writtenAtMs ?? Infinity) >= data.atMs,
  );
  const goal = goalOfRelease(context, target, members);
  const names = data.volumes.map(({ name }) => name);
  draft.errors.push(...dataObstacles(view, draft.stack, data).map((Message) => ({ Message })));
  askToSetAside(draft, stack, data, Undo);
  if (stack && !Undo) noteOthers(draft, stack, { data, target, isDefault: !To && !Before });
  if (stack && !isUndoable(stack, data))
    draft.warnings.push({ Message: '--undo will not work: the current data fits no release' });
  if (target.number >= data.before) draft.ask('older-data', olderDataText(stack, target, data));
  const older = members.filter(({ spec }) => spec.releaseId !== target.id);
  if (target.isForOneOff && older.length > 0) {
    const Message = `release ${target.number} has only the dependencies of "compose run", so earlier releases define ${shortList(older.map(({ spec }) => spec.name))}`;
    draft.warnings.push({ Message });
  }
  const saved = data.checkpointId ? data.volumes : [];
  const unsaved = saved.flatMap((volume) => unsavedDataWarning(view, volume) || []);
  draft.warnings.push(...unsaved.map((Message) => ({ Message })));
  const written = new Set(data.omitted.map(({ name }) => name));
  const services = goal.services.map((found) => {
    // A rollback since the target has left the database, and so the data of that instant, on a later version.
    const kept = keptImageOf(stack, found.name, { after: target.number, before: data.before });
    const one = kept ? { ...found, spec: withImage(found.spec, kept, []) } : found;
    const row = serviceNamed(view, one.spec.name);
    // A failed release has put back the spec that it found.
    const then =
      [row?.current, row?.previous].find((old) => old && old.writtenAtMs <= data.atMs) ??
      (currentRelease(stack) === target ? row?.current : undefined);
    if (
      then &&
      !row?.job &&
      !target.isRemoved &&
      then.writtenAtMs > target.endedAtMs &&
      imageOf(then.spec) !== keptImageOf(stack, one.name, { after: data.before - 1 }) &&
      !isSameUnforced(then.spec, one.spec)
    ) {
      const Message = `it was changed after release ${target.number}, as by "service update": the data may need that change, which is not restored`;
      draft.warnings.push({ Service: one.name, Message });
    }
    // A volume that no task had created by then is in no checkpoint.
    for (const name of volumesOfService(
      view,
      row && { ...row, current: { ...row.current, spec: one.spec } },
    ))
      if (volumeRow(view, name) !== undefined) written.add(name);
    return { ...one, recreate: row !== undefined && view.tasksOfService(row.id).some(isLive) };
  });
  for (const name of written.difference(new Set(names)))
    draft.ask(
      `left-out/${name}`,
      `${name} is not in the checkpoint, so it keeps its current data, which may not match the rest.`,
    );
  noteOrphans(
    context,
    target,
    data,
    members.map(({ spec }) => spec.service?.name),
  );
  return { ...goal, services, data };
}

/** `--yes` is enough for the way out of a release after which none has succeeded. */
function askToSetAside(
  draft: PlanContext['draft'],
  stack: StackRow | undefined,
  { volumes, atMs, before }: DataRollback,
  isUndo = false,
): void {
  const names = volumes.map(({ name }) => name).join(', ');
  const text = `All services stop, and everything written to ${names} since ${timeText(atMs)} is set aside until "shoal volume prune".`;
  const since = allReleases(stack?.releases).filter(({ number }) => number >= before);
  if (!isUndo && since.every(({ failure }) => failure)) draft.askForYes(`data/${before}`, text);
  else draft.ask(`data/${before}`, text);
}

function olderDataText(stack: StackRow | undefined, target: Release, data: DataRollback): string {
  const { checkpoint } =
    allReleases(stack?.releases).find((one) => one.number === data.before) ?? {};
  const effect = `so release ${target.number} would run on it`;
  if (!checkpoint?.release) return `No release of that time is kept, ${effect}.`;
  return `Only the dependencies of "compose run" ran on that data, ${effect}. To remove the other services instead, run "shoal stack rollback ${stack?.id} ${checkpoint.release} --data --before ${data.before}".`;
}

/** Names the services that the release left alone, and whose specs of that time are not kept. */
function noteOrphans(
  { stored: view, draft }: PlanContext,
  target: Release,
  data: DataRollback,
  known: readonly (string | undefined)[],
): void {
  for (const part of partsOf(view, target)) {
    const { name, action, service } = part.spec;
    const row = serviceOfPart(view, part);
    if (action !== PartAction.partOrphan || known.includes(service?.name)) continue;
    const Text = `${name} was not part of release ${target.number} and has changed since, so its current version would run on that data.`;
    const Message = `no kept release has ${name}, so it does not start: deploy it first`;
    if (!row) draft.warnings.push({ Message });
    else if (row.current.writtenAtMs > data.atMs) draft.ask(`newer/${name}`, Text);
  }
}

/** Names the other instants that the user may have meant. */
function noteOthers(
  draft: PlanContext['draft'],
  stack: StackRow,
  chosen: { readonly data: DataRollback; readonly target: Release; readonly isDefault: boolean },
): void {
  const { data, target, isDefault } = chosen;
  const later = laterRelease(stack, data);
  const earlier = earlierFailure(stack, data.before);
  const Text = `${later}. This checkpoint is from before release ${data.before}.`;
  if (later && isDefault) draft.ask('older-checkpoint', Text);
  else if (later) draft.warnings.push({ Message: Text });
  if (earlier && isDefault && target.number >= data.before) draft.ask('newer-checkpoint', earlier);
  else if (earlier) draft.warnings.push({ Message: earlier });
  for (const { number, checkpoint } of keptCheckpoints(stack.releases)) {
    const Message = `--before ${number} would return to a newer checkpoint, of ${timeText(checkpoint.createdAtMs)}`;
    if (number > data.before) draft.warnings.push({ Message });
  }
}

function timeText(atMs: number): string {
  return `${formatRfc3339(atMs).slice(0, 19)}Z`;
}

/** Names a release after the default checkpoint's, which the user may have meant instead. */
function laterRelease({ releases }: StackRow, { before }: DataRollback): string | undefined {
  const later = allReleases(releases).filter(({ number }) => number > before);
  const good = later.findLast(({ state }) => state === ReleaseState.releaseSucceeded);
  if (good?.data)
    return `Release ${good.number} has already rolled the data back, and --undo will no longer return to what it replaced`;
  if (good) return `Release ${good.number} has succeeded since, and is undone too`;
  const failed = later.findLast(({ data }) => !data);
  if (!failed || failed === keptCheckpoints(releases).at(-1)) return undefined;
  return `The failed release ${failed.number} has no checkpoint`;
}

function earlierFailure({ releases }: StackRow, before: number): string | undefined {
  const [failed] = failuresBefore(releases, before);
  return (
    failed &&
    `This data may have what the failed release ${failed.number} did to it. To return to before that, add --before ${failed.number}.`
  );
}

/** Asks before a plain rollback brings back the code whose data was set aside. */
export function goalWithoutData(context: PlanContext, target: Release): Goal {
  const { stored, draft } = context;
  const stack = stored.row(Table.stacks, draft.stack);
  if (stack && setAsideBy(stack, target)) {
    const Text = `Release ${target.number} would run on data from before it. To bring its data back too, add --data --undo.`;
    draft.ask('older-data', Text);
  }
  return goalOfRelease(context, target);
}
