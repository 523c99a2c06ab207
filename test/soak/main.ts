/** Takes walks of a Compose user on real hosts, and checks that their nodes do not grow. docs/development/simulation.md describes the run and its files. */
import { mkdir, mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

import { LifeSizeCluster } from '../integration/life-size/cluster.ts';
import { Testbed } from '../integration/testbed/testbed.ts';
import { playRound, setUp } from './acts.ts';
import { SoakCluster } from './cluster.ts';
import { readFlags } from './flags.ts';
import { lifeSizeWalk } from './life-size-walk.ts';
import { Results } from './results.ts';
import { sampleNode, writeHeapSnapshots } from './samples.ts';
import { roundsMin, warmUpRounds } from './verdict.ts';
import { takeWalk } from './walk.ts';

const values = readFlags();
const steps = Number(values.steps);
const interrupted = new AbortController();
for (const name of ['SIGINT', 'SIGTERM']) process.on(name, () => interrupted.abort());

/** @throws with the walk's violations */
async function walkAtLifeSize(logFolder: string): Promise<void> {
  const seed = Number(values.seed);
  const log = join(logFolder, 'walks.log');
  console.log(`writing to ${logFolder}`);
  console.log(`replay: npm run soak -- --life-size --seed ${seed} --steps ${steps}`);
  await mkdir(logFolder, { recursive: true });
  await using cluster = await LifeSizeCluster.start({ logFolder, withSlowSyncs: true });
  const fixed = lifeSizeWalk(cluster);
  await takeWalk(cluster, { seed, steps, log, signal: interrupted.signal, fixed });
  console.log('the walk has passed');
}

async function soak(results: Results, minutes: number): Promise<void> {
  await using bed = await Testbed.start({ hosts: 4, withDaemons: false, diskBytes: 2 ** 32 });
  const cluster = new SoakCluster(bed, interrupted.signal);
  await cluster.form(results.folder);
  await setUp(cluster);
  await using _logs = cluster.follow('stack logs --follow site');
  const endMs = performance.now() + minutes * 60_000;
  for (let round = 1, isLast = false; !isLast; round += 1) {
    const attempt = results.attemptIn(round, interrupted.signal);
    const seed = Number(values.seed) + round - 1;
    console.log(`replay: npm run soak -- --seed ${seed} --steps ${steps} --minutes 1`);
    const log = join(results.folder, 'walks.log');
    await attempt('walk', () => takeWalk(cluster, { seed, steps, log, signal: cluster.signal }));
    await playRound(cluster, round, attempt);
    const mayEnd = values.minutes !== undefined || round >= roundsMin;
    isLast = interrupted.signal.aborted || (mayEnd && performance.now() > endMs);
    for (const host of cluster.watched) {
      await attempt(`sample ${host.name}`, async () => {
        results.add({ round, node: host.name, values: await sampleNode(host, results.folder) });
      });
    }
    if (!values.snapshots || (round !== warmUpRounds && !isLast)) continue;
    for (const host of cluster.watched) {
      await attempt(`snapshot ${host.name}`, async () => {
        await writeHeapSnapshots(host, join(results.folder, `${host.name}-round${round}`));
        await cluster.settled();
      });
    }
  }
}

const folder = resolve(
  values.judge ?? values.out ?? (await mkdtemp(join(tmpdir(), 'shoal-soak-'))),
);
if (values['life-size']) await walkAtLifeSize(folder);
else {
  const results = new Results(folder);
  if (values.judge === undefined) {
    const minutes = Number(values.minutes ?? 60);
    await mkdir(folder, { recursive: true });
    results.begin();
    await soak(results, minutes);
  }
  process.exitCode = results.report() ? 0 : 1;
}
