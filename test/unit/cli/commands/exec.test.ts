import { expect, test } from 'vitest';

import { DaemonError } from '../../../../cli/commands/context.ts';
import { runExec } from '../../../../cli/commands/task/exec.ts';

/** Runs `exec` where `names` are the services with the container name `pg`, and returns the path of its first write. */
async function exec(target: string, names: readonly string[]) {
  const posted = [];
  const call = async ({ method, path, query }) => {
    if (method === 'POST') return (posted.push(path), { Id: 'e1' });
    if (path === '/tasks')
      return [{ ID: 't1', Slot: 1, DesiredState: 'running', Status: { State: 'running' } }];
    if (path !== '/services') throw new DaemonError(404, `service ${target} not found`);
    const matches = JSON.parse(query.filters).label['shoal.container-name=pg'] ? names : [];
    return matches.map((Name) => ({ ID: Name, Spec: { Name } }));
  };
  const options = { target, command: ['true'], detach: true };
  await runExec({ api: { call } }, options, new AbortController().signal);
  return posted[0];
}

test('exec finds a task by its container_name', async () => {
  expect(await exec('pg', ['shop_db'])).toBe('/containers/shop_db.1.t1/exec');
});

test('exec refuses a container_name that is ambiguous or unknown', async () => {
  await expect(exec('pg', ['shop_db', 'pr-1_db'])).rejects.toThrow('use pr-1_db or shop_db');
  await expect(exec('gp', ['shop_db'])).rejects.toThrow('service gp not found');
});
