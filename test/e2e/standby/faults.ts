import { strict as assert } from 'node:assert';
import { setTimeout as sleep } from 'node:timers/promises';

import type { Random } from '../../../common/pure/random.ts';
import type { Testbed } from '../../integration/testbed/testbed.ts';
import type { WorkerMachine } from '../../integration/testbed/worker-machine.ts';
import { until, type MachineCluster } from './cluster.ts';
import { seconds, type Database, type Pair } from './database.ts';
import { failDisk, linkLost, loggedAtMs, repairDisk } from './drbd.ts';

/** A pair that is in sync and takes writes. */
interface Scene extends Pair {
  readonly database: Database;
  readonly cluster: MachineCluster;
  readonly bed: Testbed;
  readonly random: Random;
}

/** Causes a fault and ends it. If it is a single one, the database must take writes, and have every row, before it ends. */
type Fault = (scene: Scene) => Promise<void>;
type Role = keyof Pair;

/** A starting daemon takes most of an emulated CPU for several times as long as this, and slows the database down. */
const slowestWriteMs = 10_000;

const power =
  (role: Role, isCold = false): Fault =>
  async (scene) => {
    await scene[role].powerOff();
    await scene.database.assertIntact();
    await scene[role].powerOn({ isCold });
  };

/** An ordinary `poweroff` must not hang, even if the peer goes at the same time. */
const shutdown =
  (...roles: readonly Role[]): Fault =>
  async (scene) => {
    const sinceMs = Date.now();
    const machines = roles.map((role) => scene[role]);
    for (const machine of machines) await machine.sh('systemctl poweroff');
    for (const machine of machines) {
      await until('the machine is off', () => loggedAtMs(machine, /: Powering off\./, sinceMs));
      await machine.powerOff();
    }
    if (roles.length === 1) await scene.database.assertIntact();
    await Promise.all(machines.map((machine) => machine.powerOn()));
  };

const powerOfBoth =
  (isCold: boolean): Fault =>
  async ({ home, standby, random }) => {
    // The second may notice the loss of the first, and act on it.
    const delayMs = random.below(2) * random.below(12_000);
    for (const [index, machine] of shuffled([home, standby], random).entries()) {
      await sleep(index * delayMs);
      await machine.powerOff();
    }
    await Promise.all(
      [home, standby].map(async (machine) => {
        await sleep(random.below(20_000));
        await machine.powerOn({ isCold });
      }),
    );
  };

const cutPair: Fault = async ({ bed, home, standby, database }) => {
  await bed.part([home], [standby]);
  await database.assertIntact();
  await bed.lose([]);
};

/** The pair's link stands. The managers give up on a home some time after it is down, which some of these outlast. */
const cutFromManagers =
  (...roles: readonly Role[]): Fault =>
  async (scene) => {
    const machines = roles.map((role) => scene[role]);
    await scene.bed.part(machines, scene.bed.hosts);
    await sleep(20_000 + scene.random.below(roles.join() === 'home' ? 160_000 : 50_000));
    await scene.database.assertIntact();
    await scene.bed.lose([]);
  };

/** Cuts a machine off from all other nodes. The client still reaches it. */
export async function isolate(bed: Testbed, machine: WorkerMachine): Promise<void> {
  await bed.part([machine], [...bed.hosts, ...bed.machines.filter((other) => other !== machine)]);
}

const isolation =
  (role: Role): Fault =>
  async (scene) => {
    await isolate(scene.bed, scene[role]);
    await scene.database.untilWritable([role === 'home' ? scene.standby : scene.home]);
    await scene.database.assertIntact();
    await scene.bed.lose([]);
  };

const diskError =
  (role: Role): Fault =>
  async (scene) => {
    const sinceMs = Date.now();
    await failDisk(scene[role]);
    await until('DRBD gives up the disk', () =>
      loggedAtMs(scene[role], / disk\( \w+ -> Failed/, sinceMs),
    );
    await sleep(scene.random.below(30_000));
    await scene.database.assertIntact();
    await repairDisk(scene[role]);
  };

/** The disk of a home that writes alone fails. Without the daemon, the kernel must not reconnect to the old copy. */
const diskOfLoneHome: Fault = async ({ bed, database, ...pair }) => {
  await bed.part([pair.home], [pair.standby]);
  const home = await database.untilWritable();
  await home.must('systemctl kill --kill-whom=main --signal STOP shoal');
  const sinceMs = Date.now();
  await failDisk(home);
  await until('the handler disconnects', () => loggedAtMs(home, /-> StandAlone/, sinceMs));
  await repairDisk(home);
  await bed.lose([]);
  await home.must('systemctl kill --kill-whom=main --signal CONT shoal');
};

const duringResync =
  (fault: Fault): Fault =>
  async (scene) => {
    const { bed, database } = scene;
    await bed.part([scene.home], [scene.standby]);
    const home = await database.untilWritable();
    const standby = home === scene.home ? scene.standby : scene.home;
    await home.must(`cd /run/shoal-standby/mounts/*/_data
      dd if=/dev/urandom of=ballast bs=1M count=48 oflag=direct; rm ballast`);
    const sinceMs = Date.now();
    await bed.lose([]);
    await until('the resync begins', () => loggedAtMs(standby, /Began resync/, sinceMs));
    await sleep(scene.random.below(1000));
    assert.equal(await loggedAtMs(standby, /Resync done/, sinceMs), undefined, 'resync too short');
    await fault({ ...scene, home, standby });
  };

/** Nothing may serve meanwhile, because the other copy is incomplete. */
const powerOfSource: Fault = async ({ home }) => {
  await home.powerOff();
  await sleep(15_000);
  await home.powerOn();
};

const daemon =
  (role: Role, command: string): Fault =>
  async (scene) => {
    const { home, database } = scene;
    const server = () => home.must('pgrep -ox postgres');
    const before = await server();
    const sinceMs = Date.now();
    await scene[role].must(`systemctl ${command} shoal`);
    await until('the daemon is back', () => loggedAtMs(scene[role], /node is active/, sinceMs));
    await sleep(15_000);
    await database.untilInSync();
    assert.equal(await server(), before, 'the server has restarted');
    assert.equal(await loggedAtMs(home, linkLost, sinceMs), undefined, 'the link broke');
    const pauseMs = database.longestPauseMs(sinceMs);
    assert.ok(pauseMs < slowestWriteMs, `writes paused for ${seconds(pauseMs)}`);
  };

/** Kills the leader about when the pair asks it to record `fault`, which the other managers must then handle. */
const killLeader =
  (fault: Fault): Fault =>
  async (scene) => {
    const leader = await scene.cluster.swarm.agreedLeader();
    const killed = sleep(3000 + scene.random.below(6000)).then(() => leader.kill());
    await Promise.all([killed, fault(scene)]);
    await scene.database.untilInSync();
    await leader.startDaemon({ '--log-level': 'info' });
  };

const kill = 'kill --kill-whom=main --signal KILL';

/** The first eight are one of each family. */
export const faults: Readonly<Record<string, Fault>> = {
  'power-home': power('home'),
  'cut-pair': cutPair,
  'isolate-home': isolation('home'),
  'disk-home': diskError('home'),
  'kill-home-daemon': daemon('home', kill),
  'kill-leader-cut-pair': killLeader(cutPair),
  'resync-power-home': duringResync(powerOfSource),
  'cold-both': powerOfBoth(true),
  'disk-standby': diskError('standby'),
  'home-from-managers': cutFromManagers('home'),
  'power-standby': power('standby'),
  'isolate-standby': isolation('standby'),
  'kill-leader-isolate-home': killLeader(isolation('home')),
  'resync-cut-pair': duringResync(cutPair),
  'power-both': powerOfBoth(false),
  'kill-standby-daemon': daemon('standby', kill),
  'standby-from-managers': cutFromManagers('standby'),
  'both-from-managers': cutFromManagers('home', 'standby'),
  'restart-home-daemon': daemon('home', 'restart'),
  'resync-power-standby': duringResync(power('standby')),
  'poweroff-home': shutdown('home'),
  'poweroff-both': shutdown('standby', 'home'),
  'cold-home': power('home', true),
  'cold-standby': power('standby', true),
  'disk-lone-home': diskOfLoneHome,
};

/** Every kind once, and then random kinds. Those that take longest are drawn less often. */
export function faultNames(count: number, random: Random): string[] {
  const names = Object.keys(faults);
  const weight = (name) => (name.includes('cold') ? 1 : /power|daemon|managers/.test(name) ? 2 : 8);
  const lots = names.flatMap((name) => Array.from({ length: weight(name) }, () => name));
  return Array.from({ length: count }, (_, at) => names[at] ?? lots[random.below(lots.length)]);
}

function shuffled<T>(two: readonly [T, T], random: Random): readonly T[] {
  return random.below(2) === 0 ? two : two.toReversed();
}
