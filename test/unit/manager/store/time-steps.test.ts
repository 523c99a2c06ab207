// What a step of cluster time does to the stored times.
import * as fc from 'fast-check';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

import { systemCalendar as calendar } from '../../../../common/platform/calendar.ts';
import { clusterEvents } from '../../../../manager/controlapi/events/cluster-events.ts';
import { checkpointKeptMs } from '../../../../manager/stacks/checkpoints/rules/retention.ts';
import { Backlog } from '../../../../manager/reports/events/backlog.ts';
import { EventRecorder } from '../../../../manager/reports/events/recorder.ts';
import { aboutVolume } from '../../../../manager/reports/risks/finding.ts';
import { createOp } from '../../../../manager/store/ops.ts';
import { SnapshotInstaller } from '../../../../manager/store/snapshot-installer.ts';
import { captureSnapshot } from '../../../../manager/store/snapshot.ts';
import { isSnapshotOf, seriesOf } from '../../../../manager/store/tables/volumes.ts';
import { lastStepMap, planStep } from '../../../../manager/store/time/step-plan.ts';
import { mapTimes, timeKinds } from '../../../../manager/store/time/stored-times.ts';
import { nextCheckMs, nextReadMs } from '../../../../manager/backups/rules/backup-checks.ts';
import { rescheduled } from '../../../../manager/backups/rules/backup-coverage.ts';
import { newTimeRecord, newTimeStep } from '../../../../proto/gen/changeset.ts';
import * as objects from '../../../../proto/gen/objects.ts';
import { newApiTokenSpec } from '../../../../proto/gen/specs.ts';
import { StoreFixture } from '../../../lib/manager/store-fixture.ts';

const { Table } = objects;
const hourMs = 3_600_000;
const dayMs = 86_400_000;
const yearMs = 365 * 86_400_000;
const startMs = Date.UTC(2026, 5, 1);

class Rig extends StoreFixture {
  constructor() {
    super();
    this.wallMs = startMs;
    this.create(
      'cluster',
      objects.newCluster({ id: 'c', lifecycle: objects.newClusterLifecycle({ level: 5 }) }),
    );
  }

  override complete(set) {
    const { steps } = this.store.state.time;
    return super.complete({ authorSteps: steps, stampSteps: steps, ...set });
  }

  create(kind, value): void {
    this.change({ ops: [createOp({ kind, value })] });
  }

  /** Takes the step a second later. */
  step(byMs: number, more = {}): void {
    this.wallMs += 1000;
    this.change({ timeStep: newTimeStep({ toMs: this.wallMs + byMs, ...more }) });
    this.wallMs += byMs;
  }

  preview(): () => number {
    const preview = objects.newPreview({ deployedAtMs: this.wallMs });
    this.create(
      'stack',
      objects.newStack({ id: 'pr', releases: objects.newStackReleases({ preview }) }),
    );
    return () => this.wallMs - this.view.row(Table.stacks, 'pr').releases.preview.deployedAtMs;
  }

  volume(atMs: number) {
    const backups = objects.newBackupState({
      schedule: '0 3 * * *',
      dueAtMs: atMs + dayMs,
      success: objects.newBackupSuccess({ atMs }),
      checks: objects.newBackupChecks({ atMs, readDueMs: atMs + hourMs }),
    });
    this.create(
      'volume',
      objects.newVolume({ id: 'data', home: objects.newVolumeHome(), backups }),
    );
    return () => this.view.row(Table.volumes, 'data');
  }
}

const token = (id, atMs) =>
  objects.newApiToken({ id, spec: newApiTokenSpec({ name: id, expiresAtMs: atMs + hourMs }) });

test.each([yearMs, 5 * hourMs, -5 * hourMs, -yearMs])(
  'a step by %i ms and its correction leave every time right',
  (byMs) => {
    const rig = new Rig();
    const previewAgeMs = rig.preview();
    rig.create('apiToken', token('before', rig.wallMs));
    rig.step(byMs, { isSuspect: true });
    expect(previewAgeMs()).toBe(1000);
    rig.wallMs += 1000;
    rig.create('apiToken', token('during', rig.wallMs));
    rig.step(-byMs);
    expect([rig.view.clusterMs - startMs, previewAgeMs()]).toEqual([3000, 3000]);
    const tokens = rig.view.rows(Table.apiTokens);
    expect(tokens.map(({ spec }) => spec.expiresAtMs - startMs)).toEqual([hourMs, hourMs + 2000]);
    expect(rig.store.timeline().map(({ wallMs }) => wallMs - startMs)).toEqual([
      0, 0, 0, 1000, 2000, 3000,
    ]);
  },
);

test('any step back keeps the order of events, leaves none in the future, and can be undone', async () => {
  const span = fc.integer({ min: 1, max: 2_000_000_000 });
  await fc.assert(
    fc.property(fc.uniqueArray(span, { maxLength: 80, size: 'max' }), span, (ages, byMs) => {
      const times = [0, ...ages].map((age) => startMs - age).toSorted((a, b) => a - b);
      const toMs = startMs - byMs;
      const back = planStep(
        newTimeRecord(),
        newTimeStep({ toMs, isSuspect: true }),
        startMs,
        () => times,
      );
      const moved = times.map((ms) => lastStepMap(back)(ms, 'event'));
      expect(moved).toEqual([...new Set(moved)].toSorted((a, b) => a - b));
      expect(moved.at(-1)).toBe(toMs);
      const forth = planStep(back, newTimeStep({ toMs: startMs }), toMs, () => moved);
      expect(moved.map((ms) => lastStepMap(forth)(ms, 'event'))).toEqual(times);
    }),
  );
});

test('an outage does not put back what the correction of a clock has cut', () => {
  const rig = new Rig();
  rig.step(5 * hourMs, { isSuspect: true });
  rig.create('apiToken', token('t', rig.wallMs));
  rig.step(-5 * hourMs);
  const before = rig.view.row(Table.apiTokens, 't');
  rig.step(8 * hourMs);
  expect(rig.view.row(Table.apiTokens, 't')).toEqual(before);
});

test('a volume from the future keeps its snapshots and its accepted risks', () => {
  const rig = new Rig();
  rig.step(yearMs);
  const volume = rig.volume(rig.wallMs);
  const series = seriesOf(volume());
  const spec = objects.newRiskAcceptance({ instance: aboutVolume(volume()).instance });
  rig.create('acceptedRisk', objects.newAcceptedRisk({ id: 'risk', spec }));
  rig.step(-yearMs);
  expect(volume().createdAtMs).toBeLessThan(rig.wallMs);
  expect(seriesOf(volume())).toBe(series);
  expect([series, `${series - 1}`].map((one) => isSnapshotOf(volume(), { series: one }))).toEqual([
    true,
    false,
  ]);
  expect(rig.view.row(Table.acceptedRisks, 'risk').spec.instance).toBe(
    aboutVolume(volume()).instance,
  );
});

test.each([yearMs, 0])(
  'backups and checks of next year are due again, if an older release has pushed cluster time by %i ms',
  (pushedMs) => {
    const rig = new Rig();
    const previewAgeMs = rig.preview();
    rig.wallMs += pushedMs + 1000;
    const volume = rig.volume(startMs + yearMs);
    rig.step(-pushedMs, { isInherited: true });
    const { backups } = volume();
    const nowMs = rig.wallMs;
    const wanted = { schedule: backups.schedule, isUrgent: false, isOptedOut: false };
    expect(rescheduled(backups, wanted, { calendar, nowMs }).dueAtMs).toBe(startMs + 3 * hourMs);
    expect(nextCheckMs(backups, undefined)).toBeLessThanOrEqual(nowMs + dayMs);
    expect(nextReadMs(backups)).toBeLessThanOrEqual(nowMs + hourMs);
    expect(previewAgeMs()).toBe(2000);
  },
);

test('a backup that was planned while the clocks were behind is due when they return, and not late', () => {
  const rig = new Rig();
  rig.step(-yearMs, { isSuspect: true });
  rig.wallMs += 1000;
  const volume = rig.volume(rig.wallMs);
  rig.step(yearMs);
  expect(volume().backups.dueAtMs).toBe(rig.wallMs);
  const { dueAtMs } = volume().backups;
  rig.step(5 * hourMs);
  expect(volume().backups.dueAtMs).toBe(dueAtMs);
});

test('sets that were in flight during a step are converted, and repeat no step', () => {
  const rig = new Rig();
  rig.step(yearMs);
  rig.step(-yearMs);
  const late = { authorSteps: 1, stampSteps: 1, wallMs: rig.wallMs + yearMs };
  rig.change({ ...late, ops: [createOp({ kind: 'apiToken', value: token('t', late.wallMs) })] });
  rig.change({ ...late, timeStep: newTimeStep({ toMs: late.wallMs }) });
  expect(rig.view.clusterMs).toBe(rig.wallMs);
  expect(rig.view.row(Table.apiTokens, 't').spec.expiresAtMs).toBe(rig.wallMs + hourMs);
});

test('a step keeps the events that wait for NATS, and a snapshot drops them', () => {
  const rig = new Rig();
  const backlog = new Backlog();
  const parts = { store: rig.store, describe: clusterEvents };
  using _recorder = new EventRecorder(parts, backlog, () => undefined);
  rig.service('web');
  const { floor } = backlog;
  rig.step(hourMs);
  expect([backlog.size, backlog.floor]).toEqual([1, floor]);
  rig.store.replace(rig.store.state);
  expect(backlog.size).toBe(0);
});

test('a snapshot carries the record of the steps', () => {
  const rig = new Rig();
  rig.service('web');
  rig.task('t', { serviceId: 'web' });
  rig.step(-yearMs);
  const installer = new SnapshotInstaller();
  installer.feed(captureSnapshot(rig.store).encodeSlice(100));
  installer.step(100);
  const { time, contentChecksum } = installer.finish();
  expect([time, contentChecksum]).toEqual([rig.store.state.time, rig.store.check.content]);
});

test('every stored time has a kind in stored-times.ts, unless it is no cluster time', () => {
  const others = {
    durations:
      'copyLimit delay duration hold lifetime longestWait loop shortestRun paused pauseLimit timeout',
    ofSchedules: 'lastSkippedAt nextRunAt scheduledAt',
    ofNodes: 'heldSince timestamp',
    ofCertificates: 'notAfter notBefore renewalHint',
    ofRepositories: 'commit takenAt takenOverAt time',
  };
  const known = Object.values(others).flatMap((names) => names.split(' '));
  const proto = readFileSync(new URL('../../../../proto/objects.proto', import.meta.url), 'utf8');
  const fields = proto
    .match(/\w+(?=_ms = )/g)
    .map((name) => name.replaceAll(/_(.)/g, (_, letter) => letter.toUpperCase()));
  expect(fields.filter((name) => !known.includes(name) && !timeKinds.has(`${name}Ms`))).toEqual([]);
});

test("the week for which a removed stack's releases are held survives a step", () => {
  const rig = new Rig();
  const removed = [objects.newRelease({ heldUntilMs: startMs + checkpointKeptMs })];
  rig.step(0);
  expect(mapTimes(removed, lastStepMap(rig.store.state.time))).toEqual(removed);
});
