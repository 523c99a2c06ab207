import type { Create, Op, TimeRecord, TimeStep } from '../../../proto/gen/changeset.ts';
import { restoreContent } from '../snapshot-installer.ts';
import { captureContent, type Content } from '../snapshot.ts';
import { State } from '../state.ts';
import { seriesOf } from '../tables/volumes.ts';
import { lastStepMap, planStep } from './step-plan.ts';
import { mapTimes, type TimeMap } from './stored-times.ts';

/** Returns a copy of the state after a step of cluster time. No version changes, so no task restarts. */
export function steppedState(before: State, step: TimeStep): State {
  const time = planStep(before.time, step, before.clusterMs, () => eventTimes(before));
  const map = lastStepMap(time);
  const state = new State();
  for (const record of captureContent(before).records)
    restoreContent(state, steppedRecord(record, map));
  const { revision, applied, outcomeSum } = before;
  const clusterMs = step.toMs || before.clusterMs;
  return Object.assign(state, { revision, applied, outcomeSum, clusterMs, time });
}

/** Converts the operations of a change set that was in flight during the last step. */
export function steppedOps(ops: readonly Op[], time: TimeRecord): readonly Op[] {
  const map = lastStepMap(time);
  return ops.map((one) =>
    one.op?.kind === 'create'
      ? {
          ...one,
          op: { kind: 'create', value: steppedObject(dated(one.op.value, time.fromMs), map) },
        }
      : mapTimes(one, map),
  );
}

/** A token's expiry moves with its creation, which the store would date only after the step. */
function dated({ object, ...rest }: Create, createdAtMs: number): Create {
  if (object?.kind !== 'apiToken') return { ...rest, object };
  return { ...rest, object: { ...object, value: { ...object.value, createdAtMs } } };
}

function eventTimes(state: State): ReadonlySet<number> {
  const times = new Set<number>();
  const note: TimeMap = (timeMs, kind) => {
    if (kind === 'event') times.add(timeMs);
    return timeMs;
  };
  for (const record of captureContent(state).records) mapTimes(record, note);
  return times;
}

function steppedRecord(record: Content, map: TimeMap): Content {
  if (record.kind !== 'row' || record.value.later === undefined) return mapTimes(record, map);
  const { later, ...rest } = record.value;
  return { kind: 'row', value: { ...mapTimes(rest, map), later: steppedObject(later, map) } };
}

function steppedObject(create: Create, map: TimeMap): Create {
  return mapTimes({ ...create, object: withDerivedValues(create.object, map) }, map);
}

/** Keeps right what was computed from the time of an event. */
function withDerivedValues(object: Create['object'], map: TimeMap): Create['object'] {
  if (object?.kind === 'apiToken' && object.value.spec?.expiresAtMs) {
    const { spec, createdAtMs } = object.value;
    // An older release took the expiry from a right clock while cluster time was ahead.
    if (spec.expiresAtMs < createdAtMs) return object;
    const expiresAtMs = spec.expiresAtMs + map(createdAtMs, 'event') - createdAtMs;
    return { ...object, value: { ...object.value, spec: { ...spec, expiresAtMs } } };
  }
  if (
    (object?.kind === 'volume' || object?.kind === 'nodeCopy') &&
    object.value.backups !== undefined
  ) {
    const series = seriesOf(object.value);
    if (series === seriesOf(mapTimes(object.value, map))) return object;
    return { ...object, value: { ...object.value, backups: { ...object.value.backups, series } } };
  }
  if (object?.kind === 'acceptedRisk' && object.value.spec !== undefined) {
    const { spec } = object.value;
    // A volume's instance begins with the time of its creation.
    const instance = spec.instance.replace(/^\d+(?=\/)/, (ms) => `${map(Number(ms), 'event')}`);
    return { ...object, value: { ...object.value, spec: { ...spec, instance } } };
  }
  return object;
}
