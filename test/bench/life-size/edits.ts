// Deploys an edit of the life-size project, and samples the counters at the end of each phase.
import { spawn } from 'node:child_process';
import { watch } from 'node:fs';
import { mkdir, mkdtemp, writeFile } from 'node:fs/promises';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';

import type { LifeSizeCluster } from '../../integration/life-size/cluster.ts';
import { type Counters, difference, type Meter, total } from './meter.ts';
import { visit } from './visitor.ts';
import type { Way } from './ways.ts';

export const phases = ['inputs', 'build', 'plan', 'push', 'answer', 'rest', 'archives'] as const;

/** The counters since the start: at the end of each phase, and after a final sync. */
export type Marks = Partial<Record<(typeof phases)[number] | 'all', Counters>>;

/** What changes: a variable of the site, a line of its source, or that line on a client that has no cache. */
export type Change = 'variable' | 'line' | 'rebuild';

/** The first such line of `shoal deploy --verbose` ends the phase. */
const endLines = {
  inputs: /^building /,
  plan: /^\S web /,
  push: /^\w+: (?:waiting|starting|ready|done)/,
};
/** Each request queries the database, so the requests begin only with such a line. */
const webStarts = /^web: (?!waiting)|-web-\d+ +Starting/;
/** Longer than the pause between two passes of the leader's archive job. */
const quietSeconds = 4;

export class Edits {
  readonly #cluster: LifeSizeCluster;
  readonly #meter: Meter;
  #version = 0;
  #variable = 0;

  constructor(cluster: LifeSizeCluster, meter: Meter) {
    this.#cluster = cluster;
    this.#meter = meter;
  }

  /** The flags that name the project's Compose files. */
  get files(): readonly string[] {
    return ['-f', 'compose.yaml', '-f', this.#cluster.path('edits.yaml')];
  }

  /** The site's page after the last edit. */
  get page(): string {
    return `version ${this.#version} v${this.#variable}`;
  }

  async write(change: Change): Promise<void> {
    if (change === 'variable') this.#variable += 1;
    else this.#version += 1;
    await this.#cluster.write({ change: { web: { version: this.#version } } });
    const built = change === 'rebuild' ? { build: { context: '.', no_cache: true } } : {};
    const web = { ...built, environment: { VERSION: `v${this.#variable}` } };
    const services = { web, migrate: built, worker: built };
    await writeFile(this.#cluster.path('edits.yaml'), JSON.stringify({ services }));
  }

  /** No line of the client marks the end of a build, so a wrapper of `docker` writes to a file. */
  async wrapDocker(): Promise<void> {
    const folder = this.#cluster.path('wrapper');
    const built = this.#cluster.path('built');
    const script = `#!/bin/sh\nPATH=\${PATH#*:}\n[ "$1" = build ] || exec docker "$@"\ndocker "$@" && echo >>${built}\n`;
    await mkdir(folder);
    await writeFile(built, '');
    await writeFile(`${folder}/docker`, script, { mode: 0o755 });
  }

  /** @param site its address, or a range of addresses as curl takes it */
  async deploy(change: Change, way: Way, command: readonly string[], site: string): Promise<Marks> {
    const cluster = this.#cluster;
    const meter = this.#meter;
    await this.write(change);
    const home = change === 'rebuild' ? await mkdtemp(cluster.path('home-')) : cluster.path('.');
    await meter.sync();
    using started = new DisposableStack();
    meter.roots.set('client', 0);
    const start = meter.sample();
    const sample = () => difference(start, meter.sample());
    const marks: Marks = {};
    const watcher = watch(cluster.path('built'), () => (marks.build = sample()));
    started.defer(() => watcher.close());
    const client = started.adopt(this.#spawn(way, command, home), ({ stdin }) => stdin.end());
    meter.roots.set('client', client.pid);
    const lines: string[] = [];
    using visits = new DisposableStack();
    let answer: Promise<Counters | undefined>;
    for await (const line of createInterface(client.stdout)) {
      lines.push(`${(performance.now() / 1000 - start['time']).toFixed(2).padStart(7)} ${line}`);
      for (const [phase, pattern] of Object.entries(endLines))
        if (pattern.test(line)) marks[phase] ??= sample();
      if (webStarts.test(line))
        answer ??= visit(cluster, { site, page: this.page }, visits).then(sample, () => undefined);
      if (line.startsWith('exit code ')) break;
    }
    const output = `${lines.join('\n')}\n`;
    if (process.env['SHOAL_BENCH_LINES']) process.stdout.write(output);
    expect(output).toMatch(/exit code 0\n$/);
    marks.answer = await answer;
    if (!marks.answer) throw new Error(`no request has seen the new version:\n${output}`);
    visits.dispose();
    marks.rest = sample();
    if (command[0] === 'shoal' && change !== 'variable') marks.archives = await lastBusy(sample);
    await meter.sync();
    return { ...marks, all: { ...sample(), time: (marks.archives ?? marks.rest)['time'] } };
  }

  /** The shell outlives the command, and so keeps its counters. */
  #spawn({ host, env }: Way, command: readonly string[], home: string) {
    const cluster = this.#cluster;
    const shell = ['sh', '-c', '"$@" </dev/null 2>&1; echo "exit code $?"; read -r _', 'sh'];
    return spawn('nsenter', [`--net=${host.engine.netns}`, ...shell, ...command], {
      cwd: cluster.path('project'),
      env: {
        ...process.env,
        ...cluster.environment,
        PATH: `${cluster.path('wrapper')}:${cluster.environment['PATH']}`,
        HOME: home,
        DOCKER_CONFIG: cluster.path('.docker'),
        DOCKER_HOST: `unix://${host.engine.socketPath}`,
        ...env,
      },
    });
  }
}

/** Waits until the nodes' daemons and engines move little data, and returns the sample from which that held. */
async function lastBusy(sample: () => Counters): Promise<Counters> {
  let busy = sample();
  for (let last = busy; last['time'] - busy['time'] < quietSeconds;) {
    await sleep(500);
    const now = sample();
    if (total(difference(last, now), /^(?:read|written) n\d/) > 3) busy = now;
    last = now;
  }
  return busy;
}
