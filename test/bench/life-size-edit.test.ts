/**
 * What one changed line of the life-size project costs, phase by phase, against `docker compose up -d --build` on one host. The targets are
 * printed and never enforced.
 *
 * - `SHOAL_BENCH_LIFE_SIZE` names the variants, as in `containerd,classic,containerd:4,containerd+data`: an image store, the base's size in
 *   layers of 500 MB, and whether the volumes are full, which adds an edit with the default checkpoint.
 * - `SHOAL_BENCH_WAYS` chooses among `compose,ssh,token,manager`.
 * - `SHOAL_BENCH_ROUNDS` is the number of edits for each way. The one with the median time is shown.
 * - `SHOAL_BENCH_LINES=1` prints the commands' output with its times.
 */
import { writeFile } from 'node:fs/promises';
import { loadavg } from 'node:os';
import { expect, test } from 'vitest';

import { outputOf } from '../e2e/lib/clients.ts';
import { LifeSizeCluster } from '../integration/life-size/cluster.ts';
import { stacks } from '../walk/project.ts';
import { Edits, type Marks, phases } from './life-size/edits.ts';
import { difference, Meter, total } from './life-size/meter.ts';
import { overSsh, type Way, withStackToken } from './life-size/ways.ts';

const { env } = process;
const variants = env['SHOAL_BENCH_LIFE_SIZE']?.split(',') ?? [];
const ways = (env['SHOAL_BENCH_WAYS'] ?? 'compose,ssh,token,manager').split(',');
const rounds = Number(env['SHOAL_BENCH_ROUNDS'] ?? (env['SHOAL_BENCH'] === 'full' ? 3 : 1));
const units = { time: 's', cpu: 's', read: 'MB', written: 'MB', disk: 'MB', sent: 'MB' };
/** The times with a base of one layer, by store and way. */
const usualSeconds = new Map<string, number>();

const say = (text: string): void => void process.stdout.write(`${text}\n`);
const secondsOf = ({ answer }: Marks): number => answer['time'];

function printPhases(title: string, marks: Marks): void {
  const seen = phases.filter((phase) => marks[phase]);
  const columns = seen.map((phase, at) => difference(marks[seen[at - 1]] ?? {}, marks[phase]));
  const row = (name: string, cells: readonly string[]) =>
    say(name.padEnd(28) + cells.map((cell) => cell.padStart(9)).join(''));
  say(`\n${title}; load average ${loadavg()[0].toFixed(1)}`);
  row('', [...seen, 'all']);
  for (const [kind, unit] of Object.entries(units))
    for (const key of Object.keys(marks.all).filter((one) => one.startsWith(kind))) {
      const cells = [...columns, marks.all].map((one) => one[key].toFixed(2));
      if (marks.all[key] >= 0.005) row(`${key} (${unit})`, cells);
    }
}

/** The target is NaN if this run has not measured what it depends on. */
function printTarget(what: string, value: number, target: number, unit: string): void {
  const verdict = `; target ${target.toFixed(2)} ${unit}, ${value <= target ? 'met' : 'missed'}`;
  say(`${what}: ${value.toFixed(2)} ${unit}${Number.isNaN(target) ? '' : verdict}`);
}

async function medianEdit(title: string, deploy: () => Promise<Marks>): Promise<Marks> {
  const all: Marks[] = [];
  for (let round = 0; round < rounds; round += 1) all.push(await deploy());
  const times = all.map((one) => secondsOf(one).toFixed(2));
  const sorted = all.toSorted((left, right) => secondsOf(left) - secondsOf(right));
  const marks = sorted[Math.floor(rounds / 2)];
  printPhases(`${title}: answers after ${times.join(', ')} s`, marks);
  return marks;
}

async function timeCompose(title: string, cluster: LifeSizeCluster, edits: Edits): Promise<number> {
  const [host, ports] = [cluster.builder, cluster.path('ports.yaml')];
  await writeFile(ports, 'services: { web: { ports: ["8080-8081:80"] } }');
  const compose = ['docker-compose', '-p', 'by-compose', '-f', 'compose.yaml', '-f', ports];
  const up = [...compose, 'up', '-d', '--build'];
  outputOf(await cluster.run(...up));
  const marks = await medianEdit(title, () =>
    edits.deploy({ host }, up, `${host.address}:[8080-8081]`),
  );
  outputOf(await cluster.run(...compose, 'down', '--timeout', '0'));
  return secondsOf(marks);
}

/** The unpacked sizes of the site's layers in MB, the newest first. */
async function layerSizes({ host }: Way): Promise<readonly number[]> {
  const history = ['history', '--human=false', '--format', '{{.Size}}', `${stacks.production}-web`];
  const lines = outputOf(await host.dockerOfEngine(...history)).split('\n');
  return lines.map((bytes) => Number(bytes) / 1e6);
}

test.for(variants)('a life-size edit, %s', { timeout: 3_600_000 }, async (variant) => {
  const form = /^(containerd|classic)(?::(\d+))?(\+data)?$/;
  expect(variant).toMatch(form);
  expect(['compose', 'ssh', 'token', 'manager']).toEqual(expect.arrayContaining(ways));
  const [, store, layers = '1', withData] = form.exec(variant);
  const options = { store, baseLayers: Number(layers), withLaptop: true };
  await using cluster = await LifeSizeCluster.start(options);
  const [manager, worker, laptop] = cluster.bed.hosts;
  using ssh = ways.includes('ssh') ? await overSsh(cluster) : undefined;
  const clients = { ssh, token: await withStackToken(cluster), manager: { host: manager } };
  const meter = new Meter();
  for (const [name, host] of Object.entries({ laptop, n1: manager, n2: worker }))
    await meter.add(name, host);
  if (ssh) meter.roots.set('n1 sshd', ssh.pid);
  const edits = new Edits(cluster, meter);
  await edits.wrapDocker();
  const composeSeconds = ways.includes('compose')
    ? await timeCompose(`${variant}, Compose`, cluster, edits)
    : Number.NaN;
  if (withData) await cluster.fill();

  for (const [index, name] of ways.filter((one) => one !== 'compose').entries()) {
    const title = `${variant}, ${name}`;
    const deploy = (...flags: readonly string[]) =>
      edits.deploy(clients[name], ['shoal', 'deploy', '--yes', ...flags], manager.address);
    // Neither the first deploy nor an engine's first pull of the base is measured.
    const engine = `unix://${clients[name].host.engine.socketPath}`;
    if (index === 0) await deploy('--no-checkpoint');
    else outputOf(await cluster.run('docker', '-H', engine, 'build', '.'));
    const marks = await medianEdit(title, () => deploy('--no-checkpoint'));
    const [seconds, sizes] = [secondsOf(marks), await layerSizes(clients[name])];
    printTarget(`${title}, until the new version answers`, seconds, 1.5 * composeSeconds, 's');
    const usual = usualSeconds.get(`${store} ${name}`);
    if (variant === store) usualSeconds.set(`${store} ${name}`, seconds);
    else if (layers === '4' && usual)
      printTarget(`${title}, against the usual base`, seconds, 1.2 * usual, 's');
    printTarget(`${title}, sent by all hosts`, total(marks.all, /^sent /), sizes[0] + 1, 'MB');
    // A temporary file may never reach the disk, and no process is charged for the file system's journal.
    const written = Math.max(total(marks.all, /^written n\d/), total(marks.all, /^disk n\d/));
    const imageSize = sizes.reduce((all, one) => all + one);
    printTarget(`${title}, written on both nodes`, written, imageSize / 10, 'MB');
    if (withData) await medianEdit(`${title}, default checkpoint`, deploy);
    if (index > 0 || !ways.includes('compose')) continue;
    // Compose sends traffic to a container before its first health check, and Shoal does not.
    const [quick, check] = [cluster.path('quick.yaml'), 'start_period: 1m, start_interval: 250ms'];
    await writeFile(quick, `services: { web: { healthcheck: { ${check} } } }`);
    const flags = ['--no-checkpoint', '-f', 'compose.yaml', '-f', quick];
    await medianEdit(`${title}, with start_interval`, () => deploy(...flags));
  }
});
