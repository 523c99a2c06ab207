/** Shows what `shoal ps` and `shoal top` ask and print. */
import { afterEach, beforeEach, expect, test } from 'vitest';

import { FakeDaemon } from '../../lib/fakes/fake-daemon.ts';
import { runShoal } from './lib/run.ts';

let daemon: FakeDaemon;

beforeEach(async () => {
  daemon = await FakeDaemon.start();
});

afterEach(async () => {
  await daemon[Symbol.asyncDispose]();
});

const shoal = (line: string) => runShoal(daemon.host, line.split(' '));
const filtersOf = (route) => JSON.parse(daemon.seen(route).at(-1).query.filters);

test('ps lists the tasks of all services with their nodes', async () => {
  const tasks = ['web', 'db'].map((name) => ({
    ID: `t-${name}`,
    ServiceID: `s-${name}`,
    Slot: 1,
    NodeID: 'n1',
  }));
  const node = { ID: 'n1', Description: { Hostname: 'box' } };
  daemon
    .answer('GET /tasks', { json: tasks })
    .answer('GET /services', {
      json: ['web', 'db'].map((Name) => ({ ID: `s-${Name}`, Spec: { Name } })),
    })
    .answer('GET /nodes', { json: [node] })
    .answer('GET /nodes/n1', { json: node })
    .answer('GET /info', { json: { Swarm: { NodeID: 'n1' } } });
  expect((await shoal('ps --format {{.Name}}@{{.Node}}')).out).toBe('db.1@box\nweb.1@box\n');
  expect(JSON.parse((await shoal('ps --json')).out)).toEqual(tasks);
  expect((await shoal('ps -q -f node=self -f name=web')).out).toBe('t-db\nt-web\n');
  expect(filtersOf('GET /tasks')).toEqual({ node: { n1: true }, name: { web: true } });
});

test('ps leaves out the tasks that have ended, unless they are asked for', async () => {
  const tasks = ['failed', 'pending', 'running', 'shutdown'].map((State, Slot) => ({
    ID: State,
    Slot: Slot + 1,
    Status: { State },
  }));
  daemon
    .answer('GET /tasks', { json: tasks })
    .answer('GET /services', { json: [] })
    .answer('GET /nodes', { json: [] });
  expect((await shoal('ps -q')).out).toBe('pending\nrunning\n');
  for (const line of ['ps -q --all', 'ps -q -f desired-state=shutdown'])
    expect((await shoal(line)).out).toBe('failed\npending\nrunning\nshutdown\n');
  expect(JSON.parse((await shoal('ps --json')).out)).toEqual(tasks);
});

test('top prints one measurement for a script, with warnings on standard error', async () => {
  const json = {
    Services: [
      { Name: 'db', Tasks: 1, CPUPercent: 2.5, MemoryBytes: 3 * 2 ** 29 },
      { Name: 'web', Tasks: 3, CPUPercent: 120, MemoryBytes: 2 ** 29 },
    ],
    Nodes: [
      {
        Hostname: 'n1',
        Tasks: 4,
        Unmeasured: 1,
        CPUPercent: 122.5,
        MemoryBytes: 2 ** 31,
        Capacity: { CPUs: 4, MemoryBytes: 2 ** 33 },
      },
    ],
    Missing: [{ Hostname: 'n2', Reason: 'it is down' }],
  };
  daemon.answer('GET /shoal/usage', { json });
  expect(await shoal('top --no-stream')).toEqual({
    code: 0,
    out: `SERVICE   TASKS     CPU %     MEMORY
web       3         120.00%   512MiB
db        1         2.50%     1.5GiB

NODE      TASKS     CPU %     CPUS      MEMORY / TOTAL   MEM %
n1        4         122.50%   4         2GiB / 8GiB      25.00%
`,
    err: 'WARNING: node n2 is missing: it is down\nWARNING: node n1 has not measured 1 of 4 tasks\n',
  });
  expect((await shoal('top --no-stream --sort memory')).out).toMatch(/^db.*\nweb/m);
  expect(JSON.parse((await shoal('top --json --node n1 web')).out)).toEqual(json);
  expect(filtersOf('GET /shoal/usage')).toEqual({ service: { web: true }, node: { n1: true } });
});
