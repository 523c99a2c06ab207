import { spawnSync } from 'node:child_process';
import { expect, test, vi } from 'vitest';

import { TaskGroup } from '../../../../common/run/task-group.ts';
import { TaskState } from '../../../../proto/gen/objects.ts';
import { EngineDatabases } from '../../../../worker/volumes/platform/databases/engine-databases.ts';
import { TaskDatabases } from '../../../../worker/volumes/task-databases.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

test('a search between the end of a container and the news of it forgets no database', async () => {
  const clock = new VirtualClock();
  const host = new EngineDatabases({});
  const found = { database: 'SQLite', path: '/data/app.db', isServer: false };
  const find = vi.spyOn(host, 'find').mockResolvedValueOnce([found]);
  const databases = new TaskDatabases({ host, clock, changed: () => undefined });
  const container = { taskId: 't', state: 'running', pid: spawnSync('true').pid };
  await using group = new TaskGroup();
  await databases.observe({}, { state: TaskState.running }, container, group.signal);
  group.spawn('search', (signal) => databases.run(signal));
  await clock.advance(5000);
  expect(find).toHaveBeenCalledTimes(2);
  await Promise.allSettled(find.mock.results.map(({ value }) => value));
  await clock.settle();
  expect(databases.seen).toMatchObject([found]);
});
