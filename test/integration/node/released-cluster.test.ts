// Starts a whole cluster on the data roots that release 0.2.0 (c393de2, cluster level 2) wrote. The files are never regenerated.
//
// The managers m1 to m3 and the worker w1 ran on the loopback, over in-memory engines. They have a secret, a config, a network, and the service
// `web` with two tasks on w1. The service `late` was created after w1 and m3 had stopped, so the log of m3 is shorter. The archives leave out the spare log segments.
// The client of that release wrote `v2-contexts.json`, with one context for a token and one for a certificate of this cluster.
import { cp, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { stateHash } from '../../../manager/store/snapshot.ts';
import { outputOf, runCommand } from '../../e2e/lib/clients.ts';
import { GoldenDaemons, goldenState } from './lib/golden-root.ts';
import type { MemberDaemon } from './lib/member-daemon.ts';

/** The certificates of the nodes expire after 90 days, so the daemons run at the time of the archives. */
const writtenAt = '2027-01-09T17:48:55Z';
const soon = { timeout: 60_000, interval: 200 };

test('the logs give the state hashes that 0.2.0 computes', async () => {
  const stores = await Promise.all(
    ['m1', 'm2', 'm3'].map((name) => goldenState(`v2-cluster-${name}`)),
  );
  expect(stores.map(({ view }) => view.level)).toEqual([2, 2, 2]);
  expect(stores.map((store) => stateHash(store))).toEqual([
    967_731_209_675_590, 967_731_209_675_590, 6_721_309_550_841_039,
  ]);
});

describe('a cluster that starts its worker and then its managers', () => {
  const goldens = new GoldenDaemons(writtenAt);
  const managers: MemberDaemon[] = [];
  let worker: MemberDaemon;
  const get = async (path: string, via = managers[0]) => (await via.ask('GET', path)).json;

  beforeAll(async () => {
    for (const number of [1, 2, 3])
      managers.push(
        await goldens.add(`v2-cluster-m${number}`, `m${number}`, `127.0.0.10${number}:24781`),
      );
    worker = await goldens.add('v2-cluster-w1', 'w1', '127.0.0.104:24781');
    worker.engine.addImage({ reference: 'registry.example/web:1' });
    await worker.start();
    const [first, ...others] = managers;
    await Promise.all([
      first.start({ '--api-addr': '127.0.0.101:24785' }),
      ...others.map((manager) => manager.start()),
    ]);
  });

  afterAll(() => goldens[Symbol.asyncDispose]());

  test('elects a leader, and reaches the newest level', async () => {
    for (const manager of managers) await goldens.untilNewestLevel(manager);
    const nodes = async () => [...(await managers[0].nodes()).values()];
    await expect.poll(nodes, soon).toMatchObject(Array(4).fill({ Status: { State: 'ready' } }));
    expect((await nodes()).filter(({ ManagerStatus }) => ManagerStatus?.Leader)).toHaveLength(1);
  });

  test('has every object on every manager, and takes a write through each', async () => {
    for (const manager of managers) {
      expect(await manager.create(`via-${manager.name}`)).toBe(201);
      for (const [path, shown] of Object.entries({
        '/swarm': { ID: 'nk9w5g1bnu9647gofaxjh9sxp' },
        '/secrets/key': { Spec: { Name: 'key' } },
        '/configs/settings': { Spec: { Data: btoa('colour=blue') } },
        '/networks/back': { Driver: 'overlay' },
        '/services/web': { Spec: { Labels: { tier: 'front' } } },
        '/services/late': { Spec: { Name: 'late' } },
      }))
        expect(await get(path, manager)).toMatchObject(shown);
    }
  });

  test('the worker keeps its identity, and reports the end of the tasks in its journal', async () => {
    const NodeID = '8fohewrlvlsvpncsd3m9mre7b';
    expect(await worker.swarm()).toMatchObject({ NodeID, LocalNodeState: 'active' });
    // The engine is new. Without its journal, the worker would start these tasks a second time.
    for (const id of ['og7x64ov807bkgond4w2qwg82', 'sev2uhjncm611pvbu02mlmusj'])
      await expect
        .poll(() => get(`/tasks/${id}`), soon)
        .toMatchObject({ NodeID, Status: { State: 'failed' } });
    await expect
      .poll(() => get(`/tasks?${encodeURI('filters={"desired-state":["running"]}')}`), soon)
      .toMatchObject(Array(2).fill({ NodeID, Status: { State: 'running' } }));
  });

  test("the old client's contexts reach the cluster", async () => {
    const XDG_CONFIG_HOME = join(managers[0].directory, 'config');
    await mkdir(join(XDG_CONFIG_HOME, 'shoal'), { recursive: true });
    await cp(
      join(import.meta.dirname, '../../testdata/contexts/v2-contexts.json'),
      join(XDG_CONFIG_HOME, 'shoal/contexts.json'),
    );
    const shoal = (line: string) =>
      runCommand([goldens.program, ...line.split(' ')], { XDG_CONFIG_HOME });
    expect(outputOf(await shoal('context ls'))).toMatch(
      /^by-certificate \* +tcp:\/\/127.0.0.101:24785/m,
    );
    expect(outputOf(await shoal('service rm late'))).toContain('late');
    expect(outputOf(await shoal('--context by-token service ls'))).toContain('web');
    expect((await shoal('--context by-token service rm web')).stderr).toContain('read-only');
  });
});
