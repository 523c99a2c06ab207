/**
 * What an edit of the life-size project costs, phase by phase, against Compose on one host. The targets are printed and never enforced.
 *
 * - `SHOAL_BENCH_LIFE_SIZE` names the variants, as in `containerd,classic,containerd:4,containerd+data`: an image store, the base's size in
 *   layers of 500 MB (0 starts fastest), and whether the volumes are full, which the row `checkpoint` needs.
 * - `SHOAL_BENCH_ROWS` chooses among `variable,line,checkpoint,rebuild,crash`. A rebuild is a changed line on a client without a cache.
 * - `SHOAL_BENCH_WAYS` chooses among `compose,ssh,token,manager`. The default is `compose,token`.
 * - `SHOAL_BENCH_ROUNDS` is the number of edits for each row and way. The one with the median time is shown.
 * - `SHOAL_BENCH_CHECKPOINT_SECONDS` is the target for the checkpoint: what it has added in an earlier run on this machine.
 * - `SHOAL_BENCH_LINES=1` prints the commands' output with its times.
 */
import { writeFile } from 'node:fs/promises';
import { expect, test } from 'vitest';

import { outputOf } from '../e2e/lib/clients.ts';
import { LifeSizeCluster } from '../integration/life-size/cluster.ts';
import { libraries } from '../integration/life-size/project.ts';
import { stacks } from '../walk/project.ts';
import { crashSite } from './life-size/crash.ts';
import { type Change, Edits, type Marks } from './life-size/edits.ts';
import { Meter } from './life-size/meter.ts';
import { printPhases, say, Summary } from './life-size/report.ts';
import { overSsh, type Way, withStackToken } from './life-size/ways.ts';

const { env } = process;
const allRows = ['variable', 'line', 'checkpoint', 'rebuild', 'crash'];
const variants = env['SHOAL_BENCH_LIFE_SIZE']?.split(',') ?? [];
const rows = env['SHOAL_BENCH_ROWS']?.split(',') ?? allRows;
const ways = (env['SHOAL_BENCH_WAYS'] ?? 'compose,token').split(',');
const rounds = Number(env['SHOAL_BENCH_ROUNDS'] ?? (env['SHOAL_BENCH'] === 'full' ? 3 : 1));
/** The times of a changed line with a base of one layer, by store and way. */
const usualSeconds = new Map<string, number>();

interface Run {
  readonly variant: string;
  readonly cluster: LifeSizeCluster;
  readonly edits: Edits;
  readonly summary: Summary;
  /** Compose's seconds, or NaN. */
  readonly compose: { variable: number; line: number };
}

const secondsOf = ({ answer }: Marks): number => answer['time'];
/** The seconds without the build and the push, which vary by more than a checkpoint takes. */
const withoutImages = ({ inputs, build, plan, push, answer }: Marks): number =>
  answer['time'] - (build['time'] - inputs['time']) - (push['time'] - plan['time']);
const sinceStart = (what: string) => say(`${what} after ${process.uptime().toFixed(0)} s`);

async function median<T>(measure: () => Promise<T>, seconds: (one: T) => number) {
  const all: T[] = [];
  for (let round = 0; round < rounds; round += 1) all.push(await measure());
  const times = all.map((one) => seconds(one).toFixed(2)).join(', ');
  const sorted = all.toSorted((left, right) => seconds(left) - seconds(right));
  return [sorted[Math.floor(rounds / 2)], times] as const;
}

async function medianEdit(title: string, deploy: () => Promise<Marks>): Promise<Marks> {
  const [marks, times] = await median(deploy, secondsOf);
  printPhases(`${title}: answers after ${times} s`, marks);
  return marks;
}

/** @param filled the end of other work, which may overlap the first start */
async function timeCompose({ variant, cluster, edits, compose }: Run, filled: Promise<void>) {
  const host = cluster.builder;
  const ports = cluster.path('ports.yaml');
  await writeFile(ports, 'services: { web: { ports: ["8080-8081:80"] } }');
  const command = ['docker-compose', '-p', 'by-compose', ...edits.files, '-f', ports];
  const [started] = await Promise.all([cluster.run(...command, 'up', '-d', '--build'), filled]);
  outputOf(started);
  for (const [change, ...flags] of [['variable'], ['line', '--build']] as const) {
    if (!rows.includes(change)) continue;
    const up = [...command, 'up', '-d', ...flags];
    const deploy = () => edits.deploy(change, { host }, up, `${host.address}:[8080-8081]`);
    compose[change] = secondsOf(await medianEdit(`${variant}, Compose, ${change}`, deploy));
  }
  outputOf(await cluster.run(...command, 'down', '--timeout', '0'));
}

async function timeShoal(run: Run, name: string, way: Way): Promise<void> {
  const { variant, cluster, edits, summary, compose } = run;
  const deploy = (change: Change, ...flags: readonly string[]) => {
    const command = ['shoal', 'deploy', '--yes', '--verbose', ...edits.files, ...flags];
    return edits.deploy(change, way, command, cluster.bed.host(1).address);
  };
  const measure = (row: string, change: Change, ...flags: readonly string[]) =>
    medianEdit(`${variant}, ${name}, ${row}`, () => deploy(change, ...flags));
  const addTime = (change: keyof Run['compose'], seconds: number, factor: number) => {
    const base = compose[change];
    const note = base ? `${(seconds / base).toFixed(2)} × Compose's ${base.toFixed(2)} s` : '';
    summary.add(`${name}, a changed ${change}`, seconds, factor * base, 's', note);
  };
  const addSent = (what: string, { all }: Marks, percent: number) => {
    if (way.host !== cluster.builder) return;
    const sent = all['sent laptop'];
    const { megabytes } = libraries;
    const note = `${sent.toFixed(2)} MB for a layer of ${megabytes} MB`;
    summary.add(`${name}, sent for ${what}`, (100 * sent) / megabytes, percent, '%', note);
  };
  // Neither the first deploy nor an engine's first pull of the base is measured.
  await deploy('line', '--no-checkpoint');
  sinceStart(`the first deploy of the way ${name} has ended`);
  expect(await lastLayerMegabytes(way)).toBeGreaterThanOrEqual(libraries.megabytes);
  if (rows.includes('variable'))
    addTime('variable', secondsOf(await measure('variable', 'variable')), 1.2);
  const hasCheckpoint = rows.includes('checkpoint') && variant.endsWith('+data');
  if (rows.includes('line') || hasCheckpoint) {
    const marks = await measure('line', 'line', '--no-checkpoint');
    const seconds = secondsOf(marks);
    addTime('line', seconds, 1.5);
    addSent('a changed line', marks, 2);
    usualSeconds.set(`${variant} ${name}`, seconds);
    const usual =
      variant.includes(':4') && usualSeconds.get(`${variant.replace(':4', '')} ${name}`);
    if (usual) summary.add(`${name}, against the usual base`, seconds, 1.2 * usual, 's');
    if (hasCheckpoint) {
      // The first checkpoint copies everything.
      const first = withoutImages(await deploy('line')) - withoutImages(marks);
      const added = withoutImages(await measure('checkpoint', 'line')) - withoutImages(marks);
      const target = Number(env['SHOAL_BENCH_CHECKPOINT_SECONDS']);
      const note = `by the one before it ${first.toFixed(2)} s`;
      summary.add(`${name}, added by the default checkpoint`, added, target, 's', note);
    }
  }
  if (rows.includes('rebuild'))
    addSent('a rebuild without a cache', await measure('rebuild', 'rebuild', '--no-checkpoint'), 5);
}

async function lastLayerMegabytes({ host }: Way): Promise<number> {
  const history = ['history', '--human=false', '--format', '{{.Size}}', `${stacks.production}-web`];
  return Number.parseInt(outputOf(await host.dockerOfEngine(...history))) / 1e6;
}

async function timeCrash({ cluster, edits, summary }: Run): Promise<void> {
  const crash = () => crashSite(cluster, edits.page);
  const [{ restart, answer }, times] = await median(crash, (one) => one.answer);
  const note = `of ${times} s; the port opened ${restart.toFixed(2)} s after the crash`;
  summary.add('from the open port to the first answer after a crash', answer, 1, 's', note);
}

test.for(variants)('a life-size edit, %s', { timeout: 3_600_000 }, async (variant) => {
  const form = /^(containerd|classic)(?::(\d+))?(\+data)?$/;
  expect(variant).toMatch(form);
  expect(['compose', 'ssh', 'token', 'manager']).toEqual(expect.arrayContaining(ways));
  expect(allRows).toEqual(expect.arrayContaining(rows));
  const [, store, layers = '1', withData] = form.exec(variant);
  const options = { store, baseLayers: Number(layers), withLaptop: true };
  await using cluster = await LifeSizeCluster.start(options);
  sinceStart('the hosts are up');
  const [manager, worker, laptop] = cluster.bed.hosts;
  using ssh = ways.includes('ssh') ? await overSsh(cluster) : undefined;
  const clients = { ssh, token: await withStackToken(cluster), manager: { host: manager } };
  const meter = new Meter();
  for (const [name, host] of Object.entries({ laptop, n1: manager, n2: worker }))
    await meter.add(name, host);
  if (ssh) meter.roots.set('n1 sshd', ssh.pid);
  const edits = new Edits(cluster, meter);
  await edits.wrapDocker();
  await edits.write('line');
  using summary = new Summary(variant);
  const compose = { variable: Number.NaN, line: Number.NaN };
  const run = { variant, cluster, edits, summary, compose };
  const filled = withData ? cluster.fill() : Promise.resolve();
  const isCompared = ways.includes('compose') && rows.some((row) => row in compose);
  await (isCompared ? timeCompose(run, filled) : filled);
  const names = ways.filter((one) => one !== 'compose');
  for (const name of names) await timeShoal(run, name, clients[name]);
  if (rows.includes('crash') && names.length > 0) await timeCrash(run);
});
