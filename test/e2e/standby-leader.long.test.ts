// One failover in a cluster of three managers with default settings, two of which are the emulated machines that hold the copies.
// Needs more than 1 core: each emulated machine keeps one busy.
import { setTimeout as sleep } from 'node:timers/promises';

import { expect, onTestFinished, test } from 'vitest';

import type { WorkerMachine } from '../integration/testbed/worker-machine.ts';
import { MachineCluster, until } from './standby/cluster.ts';
import { Database, deployDatabase, seconds, type Pair } from './standby/database.ts';
import { diagnose } from './standby/diagnostics.ts';

const limitMs = 3_600_000;
const say = (line: string) => console.log(new Date().toISOString(), line);

/** The leader's name, once all three nodes are ready managers. */
function leaderOf({ swarm, manager }: MachineCluster): Promise<string> {
  return until('three managers are ready', async () => {
    const nodes = await swarm.nodes(manager);
    const states = nodes.map(({ status, managerStatus }) => `${status} ${managerStatus}`);
    expect(states.toSorted()).toEqual(['Ready Leader', 'Ready Reachable', 'Ready Reachable']);
    return nodes[states.indexOf('Ready Leader')].hostname;
  });
}

/** A machine that has just won an election is too busy for heartbeats, and a faster manager would depose it. */
async function untilMachineLeads(machine: WorkerMachine): Promise<void> {
  await until('a machine leads, and has noticed that the third manager is gone', async () => {
    const curl = 'curl -sSfm20 --unix-socket /run/shoal.sock http://shoal/v1.41/nodes';
    const states = JSON.parse(await machine.must(curl)).map(
      ({ Status, ManagerStatus }) => `${Status.State}${ManagerStatus.Leader ? ' leader' : ''}`,
    );
    expect(states.toSorted()).toEqual(['down', 'ready', 'ready leader']);
    return true;
  });
}

/** No command chooses the leader. So the third manager restarts if it leads, and the volume moves to the machine that does. */
async function makeHomeLead(database: Database): Promise<Pair> {
  const { cluster } = database;
  for (let attempt = 0; attempt < 8; attempt += 1) {
    const pair = await database.untilInSync();
    const leader = await leaderOf(cluster);
    say(`the home is ${pair.home.name}, and ${leader} leads`);
    if (leader === pair.home.name) return pair;
    if (leader === pair.standby.name) await cluster.must('volume', 'move', 'shop_pgdata', leader);
    else {
      await cluster.manager.stop();
      await untilMachineLeads(pair.home);
      await cluster.manager.startDaemon({ '--log-level': 'info' });
    }
  }
  throw new Error('the home does not stay the leader');
}

test('a standby takes over from a home that leads', { timeout: limitMs }, async () => {
  const cluster = await MachineCluster.start({ hosts: 1 });
  onTestFinished(async () => {
    await using ending = cluster;
    console.log(await diagnose(ending));
  }, limitMs);
  say('the machines have joined');
  await cluster.must('node', 'promote', 'vm1', 'vm2');
  say(`${await leaderOf(cluster)} leads three managers`);
  await deployDatabase(cluster, 'overlay');
  using database = new Database(cluster, [...cluster.bed.machines, cluster.manager]);
  await makeHomeLead(database);
  // The default period begins only now, because a failover during initdb leaves half a database.
  await cluster.manager.mustDocker('swarm', 'update', '--dispatcher-heartbeat', '5s');
  // A node learns the period with its next heartbeat.
  await sleep(30_000);
  const { home, standby } = await makeHomeLead(database);

  await home.powerOff();
  const cutMs = Date.now();
  say(`${home.name} has lost power, after ${database.acknowledged.length} rows`);
  for (const { name, address } of [standby, cluster.manager]) {
    const { atMs } = await until(`a write through ${name} is acknowledged`, () =>
      database.acknowledged.find(
        ({ target, sentMs }) => sentMs > cutMs && target.startsWith(`${address}:`),
      ),
    );
    say(`writes through ${name} work after ${seconds(atMs - cutMs)}`);
  }
  await database.assertIntact();
  say('the database has every acknowledged row');
});
