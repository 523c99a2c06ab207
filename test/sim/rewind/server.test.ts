// The way from a task's stop, and from a failed job, to the node's shipper.
import { expect, onTestFinished, test } from 'vitest';

import { taskLabels } from '../../../common/pure/docker/task-labels.ts';
import * as jobs from '../../../proto/gen/backups.ts';
import { newAssignment } from '../../../proto/gen/dispatcher.ts';
import { newLogReplay, newTaskStatus } from '../../../proto/gen/objects.ts';
import { Hooks } from '../../../worker/agent/hooks.ts';
import { BackupServer } from '../../../worker/backups/backup-server.ts';
import { World } from './world.ts';

/** A node whose leader has begun the shipping for the service `db`. */
async function setUp() {
  const world = new World(1, 3_600_000);
  const { clock, site } = world;
  const labels = { [taskLabels.taskId]: 't', [taskLabels.serviceId]: 'db' };
  const task = { containerId: 'c', isRunning: true, mounts: ['data'], labels };
  const output = (_, command) => [site.postgres.answer(command, clock.wallMs())];
  const server = new BackupServer({
    ...world.parts,
    copies: { host: { users: async () => [task] } },
    containers: { isHeld: () => false, output },
  });
  const stop = new AbortController();
  const { signal } = stop;
  const ended = server.shippers.run(signal).catch(() => undefined);
  onTestFinished(async () => {
    stop.abort();
    await ended;
    await world[Symbol.asyncDispose]();
  });
  const log = jobs.newResticRepository({ location: 'log' });
  const serve = async (kind, value) => {
    let result;
    const write = async (bytes) => (result = jobs.decodeBackupResult(bytes));
    const repository = jobs.newResticRepository({ location: 'bases' });
    const request = jobs.encodeBackupJob({ repository, job: { kind, value } });
    await world.finish(server.serve({ signal, write }, request));
    return result;
  };
  const job = { name: 'data', serviceId: 'db', path: '/data', log };
  const ship = async (isUrgent) =>
    (await serve('shipLog', jobs.newShipLogJob({ ...job, isUrgent }))).shipping;
  const hooks = new Hooks({ clock, logShippers: server.shippers }, newTaskStatus());
  const preStop = (serviceId) =>
    world.finish(hooks.preStop(newAssignment({ serviceId }), 0, signal));
  return { world, log, serve, ship, preStop, first: await ship(true) };
}

test('the stop of a task stores the log of its service, and of no other', async () => {
  const { world, ship, preStop, first } = await setUp();
  world.site.write(3000);
  await preStop('web');
  expect((await ship(false)).position).toBe(first.position);
  await preStop('db');
  expect((await ship(false)).position).toBe(world.site.postgres.end);
});

test('a job that fails on a broken chain ends that chain', async () => {
  const { world, log, serve, ship, first } = await setUp();
  const snapshot = world.bases.add(['shoal', `base=${first.chain}/${first.position}`]);
  world.log.stored.clear();
  const job = jobs.newReadLogJob({ log, snapshot, target: newLogReplay() });
  await expect(serve('readLog', job)).rejects.toThrow('is missing');
  expect((await ship(true)).chain).not.toBe(first.chain);
});
