// Whenever a site's client fails for a minute, `shoal status --check` fails and names the cause. While all is well, it passes.
import { expect, onTestFinished, test, vi } from 'vitest';

import { patience, type Cluster } from '../lib/project-cluster.ts';
import { eventually } from '../lib/shoal-node.ts';
import { afterwards, faults, type Copy, type Fault } from './faults.ts';
import { deploy, deploySite, web } from './site.ts';
import { StatusWatch } from './status-watch.ts';
import { visit, Visitor } from './visitor.ts';

const minuteMs = 60_000;

export function faultSteps(cluster: Cluster): void {
  test('status passes throughout a good release, a drain and a wake', async () => {
    onTestFinished(() => removeStacks(cluster, ['good', 'nap']), patience.timeout);
    await expectClean(cluster);
    await using status = new StatusWatch(cluster);
    const labels = { 'shoal.scale.min': '0', 'shoal.scale.max': '1', 'shoal.scale.idle': '3s' };
    const wake = async () => {
      await succeeds(deploySite(cluster, 'nap', { labels, environment: { DELAY: '3' } }));
      await expect.poll(() => cluster.containers('nap_web'), patience).toEqual([]);
      expect(await visit(cluster, 'nap', { limitSeconds: 60 })).toMatchObject({ status: 200 });
    };
    const releaseAndDrain = async () => {
      await succeeds(deploySite(cluster, 'good'));
      await using visitor = new Visitor(cluster, 'good');
      await succeeds(deploySite(cluster, 'good', { environment: { VERSION: '2' } }));
      const { host } = await cluster.container('good_web');
      await cluster.must(`shoal node update --availability drain ${host.name}`);
      const hosts = async () => (await cluster.containers('good_web')).map((one) => one.host.name);
      await expect.poll(hosts, patience).not.toContain(host.name);
      await cluster.must(`shoal node update --availability active ${host.name}`);
      await expect.poll(() => visitor.visits.at(-1)?.body, patience).toMatch(/^2 /);
    };
    await Promise.all([wake(), releaseAndDrain()]);
    await status.after(Date.now());
    expect(status.checks.filter(({ code }) => code !== 0)).toEqual([]);
  }, 240_000);

  for (const [longTest, rows] of Map.groupBy(faults, (fault) => fault.longTest)) {
    const options = { tags: longTest === undefined ? [] : ['long'], timeout: 360_000 };
    test(
      `status names, or Shoal heals, ${longTest ?? `${rows.length} faults of a site`}`,
      options,
      () => breakCopies(cluster, rows),
    );
  }

  test(
    "a worker's own check fails while it has no manager",
    { tags: ['long'], timeout: 240_000 },
    async () => {
      const worker = cluster.bed.host(3);
      const check = () => worker.shoal('status', '--check');
      await cluster.must('shoal node demote n3');
      afterwards(cluster, async () => {
        await worker.heal();
        await cluster.must('shoal node promote n3');
      });
      const passes = { code: 0, stdout: expect.stringContaining('this node is a worker') };
      await expect.poll(check, patience).toMatchObject(passes);
      await worker.cutOff();
      await expect
        .poll(check, { ...patience, timeout: minuteMs, interval: 2000 })
        .toMatchObject({ code: 1, stdout: expect.stringContaining('this node has no manager') });
      await worker.heal();
      await expect.poll(check, patience).toMatchObject(passes);
    },
  );
}

/** Deploys a copy of the site for each fault, and breaks them all at once. */
async function breakCopies(cluster: Cluster, rows: readonly Fault[]): Promise<void> {
  const stackOf = ({ name, hasOwnStack }: Fault): string => (hasOwnStack ? name : 'faults');
  const copyOf = (fault: Fault): Copy => ({
    cluster,
    name: fault.name,
    service: `${stackOf(fault)}_${fault.name}`,
  });
  const stacks = Map.groupBy(rows, stackOf);
  onTestFinished(() => removeStacks(cluster, [...stacks.keys()]), patience.timeout);
  for (const fault of rows) await fault.prepare?.(copyOf(fault));
  await Promise.all(
    [...stacks].map(async ([stack, members]) => {
      const services = Object.assign({}, ...members.map((fault) => servicesOf(cluster, fault)));
      await succeeds(deploy(cluster, stack, { services }));
    }),
  );
  await expectClean(cluster);
  await using status = new StatusWatch(cluster);
  const results = await Promise.allSettled(rows.map((row) => follow(row, copyOf(row), status)));
  for (const [index, result] of results.entries())
    expect.soft(result, rows[index]?.what).toEqual({ status: 'fulfilled' });
}

function servicesOf(cluster: Cluster, { name, keys, hasDatabase, port }: Fault): object {
  const needs = hasDatabase && { depends_on: ['db'], environment: { DATABASE: 'db' } };
  const site = web(cluster, name, { stop_grace_period: '1s', ...needs, ...keys });
  const published = port && { ports: [`${port}:8000`], deploy: keys?.deploy };
  const db = {
    image: `${cluster.registry}/site`,
    command: [
      'sh',
      '-c',
      'gunicorn -p pid -b :8000 app:app; python3 -c "import signal; signal.pause()"',
    ],
    stop_grace_period: '1s',
  };
  return { [name]: { ...site, ...published }, ...(hasDatabase && { db }) };
}

/** Inflicts one fault, and compares what the client sees with what `status` says. */
async function follow(fault: Fault, copy: Copy, status: StatusWatch): Promise<void> {
  const { via = 1, port = 80, cause, namedWithinMs } = fault;
  const options = { via, port, limitSeconds: 5, curl: fault.curl?.(copy) ?? [] };
  await using client = new Visitor(copy.cluster, copy.name, options);
  const until = (what: string, find: () => { atMs: number } | undefined) =>
    // A drain keeps the old task for a minute.
    eventually(what, async () => find(), 2 * minuteMs);
  await until('the site works', () => client.visits.find((one) => one.status === 200));
  await fault.inflict(copy);
  const brokenMs = Date.now();
  if (cause === undefined) {
    const { stdout } = await status.after(brokenMs + minuteMs);
    expect(client.visits.slice(-5).map((one) => one.status)).toEqual([200, 200, 200, 200, 200]);
    expect(stdout.split('Problems:')[1] ?? '').not.toContain(copy.service);
    return;
  }
  const { atMs } = await until('the client fails', () =>
    client.failures.find((one) => one.atMs >= brokenMs),
  );
  const { code, stdout } = await status.after(atMs + (namedWithinMs ?? minuteMs));
  if (namedWithinMs === undefined)
    expect(client.visits.filter((one) => one.atMs > atMs && one.status === 200)).toEqual([]);
  const line = new RegExp(cause.source.replaceAll('SERVICE', copy.service), cause.flags);
  expect(line.test(stdout), `${line} in ${stdout}`).toBe(true);
  expect(code).toBe(1);
}

async function succeeds(deployed: Promise<{ code: number; stdout: string }>): Promise<void> {
  const { code, stdout } = await deployed;
  expect(code, `the deploy said: ${stdout}`).toBe(0);
}

/** The warnings of earlier faults take a while to end. */
async function expectClean(cluster: Cluster): Promise<void> {
  await outlastKills(cluster);
  await expect.poll(() => cluster.problems(), patience).toEqual([]);
}

/** The kills of the fault `greedy` are a problem for two minutes after the removal of its stack. */
async function outlastKills(cluster: Cluster): Promise<void> {
  const kinds = async () => (await cluster.problems()).map(({ Kind }) => Kind);
  const isOver = async () => !(await kinds()).includes('out-of-memory');
  await vi.waitUntil(isOver, { ...patience, timeout: 150_000 });
}

async function removeStacks(cluster: Cluster, names: readonly string[]): Promise<void> {
  await Promise.all(names.map((name) => cluster.run(`shoal stack rm ${name}`)));
}
