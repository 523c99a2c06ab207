// Runs a manager and a worker from a package, and takes the manager's code away from the worker, as an upgrade does.
import { globSync, mkdtempDisposableSync, readFileSync, renameSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';

import { installClient } from '../../bench/cli/install.ts';
import { MemberDaemon } from '../node/lib/member-daemon.ts';

test("a worker loads the manager's code only when it is promoted, and never that of another version", async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'shoal-worker-code-'));
  const launcher = await installClient(folder.path);
  const parts = globSync(join(folder.path, 'package/build/node/daemon/*.js'));
  const partsWith = (pattern: RegExp): string[] =>
    parts.filter((path) => pattern.test(readFileSync(path, 'utf8')));
  const managerParts = partsWith(/^var (Manager|Store|Scheduler\w*|Storage|Dispatcher) = class/m);
  expect(managerParts).toEqual([expect.stringMatching(/\/manager-code-[\w-]{8}\.js$/)]);
  // The name of the entry point has no hash, and one wide character doubles the memory of a source.
  expect(partsWith(/from "\.\/main\.js"|[^\0-\x7F]/)).toEqual([]);
  const [managerCode = ''] = managerParts;

  await using manager = await MemberDaemon.start('one', '127.0.0.74:24910', launcher);
  await manager.init();
  renameSync(managerCode, `${managerCode}.away`);
  await using worker = await MemberDaemon.start('two', '127.0.0.74:24920', launcher);
  expect((await worker.join([manager.address], (await manager.tokens()).Worker)).status).toBe(200);
  const row = async () => (await manager.nodes()).get('two');
  await worker.until('it is ready', async () => (await row())?.Status.State === 'ready');

  expect(await manager.shoal('node', 'promote', 'two')).toMatchObject({ code: 0 });
  await worker.until('it asks for a restart', async () =>
    (await worker.swarm()).Error.endsWith('while this daemon was running: restart the daemon'),
  );
  expect(await manager.create('web')).toBe(201);

  await worker.end('SIGTERM');
  renameSync(`${managerCode}.away`, managerCode);
  await worker.start();
  await worker.until('it is a manager', async () => (await worker.swarm()).ControlAvailable);
});
