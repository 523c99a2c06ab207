// Deploys one changed line of the life-size project, and samples the counters at the end of each phase.
import { spawn } from 'node:child_process';
import { watch } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';

import type { LifeSizeCluster } from '../../integration/life-size/cluster.ts';
import { stacks } from '../../walk/project.ts';
import { type Counters, difference, type Meter, total } from './meter.ts';
import type { Way } from './ways.ts';

export const phases = ['inputs', 'build', 'plan', 'push', 'answer', 'rest', 'archives'] as const;

/** The counters since the start: at the end of each phase, and after a final sync. */
export type Marks = Partial<Record<(typeof phases)[number] | 'all', Counters>>;

/** The first such line of `shoal deploy` ends the phase. */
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

  constructor(cluster: LifeSizeCluster, meter: Meter) {
    this.#cluster = cluster;
    this.#meter = meter;
  }

  /** No line of the client marks the end of a build, so a wrapper of `docker` writes to a file. */
  async wrapDocker(): Promise<void> {
    const [folder, built] = [this.#cluster.path('wrapper'), this.#cluster.path('built')];
    const script = `#!/bin/sh\nPATH=\${PATH#*:}\n[ "$1" = build ] || exec docker "$@"\ndocker "$@" && echo >>${built}\n`;
    await mkdir(folder);
    await writeFile(built, '');
    await writeFile(`${folder}/docker`, script, { mode: 0o755 });
  }

  /** @param site its address, or a range of addresses as curl takes it */
  async deploy(way: Way, command: readonly string[], site: string): Promise<Marks> {
    const [cluster, meter] = [this.#cluster, this.#meter];
    await cluster.write({ change: { web: { version: (this.#version += 1) } } });
    await meter.sync();
    using started = new DisposableStack();
    meter.roots.set('client', 0);
    const start = meter.sample();
    const sample = () => difference(start, meter.sample());
    const marks: Marks = {};
    const watcher = watch(cluster.path('built'), () => (marks.build = sample()));
    started.defer(() => watcher.close());
    const client = started.adopt(this.#spawn(way, command), ({ stdin }) => stdin.end());
    meter.roots.set('client', client.pid);
    const lines: string[] = [];
    using visits = new DisposableStack();
    let answer: Promise<Counters | undefined>;
    for await (const line of createInterface(client.stdout)) {
      lines.push(`${(performance.now() / 1000 - start['time']).toFixed(2).padStart(7)} ${line}`);
      for (const [phase, pattern] of Object.entries(endLines))
        if (pattern.test(line)) marks[phase] ??= sample();
      if (webStarts.test(line)) answer ??= this.#visit(site, visits).then(sample, () => undefined);
      if (line.startsWith('exit code ')) break;
    }
    const output = `${lines.join('\n')}\n`;
    if (process.env['SHOAL_BENCH_LINES']) process.stdout.write(output);
    expect(output).toMatch(/exit code 0\n$/);
    marks.answer = await answer;
    if (!marks.answer) throw new Error(`no request has seen the new version:\n${output}`);
    visits.dispose();
    marks.rest = sample();
    if (command[0] === 'shoal') marks.archives = await lastBusy(sample);
    await meter.sync();
    return { ...marks, all: { ...sample(), time: (marks.archives ?? marks.rest)['time'] } };
  }

  /** The shell outlives the command, and so keeps its counters. */
  #spawn({ host, env }: Way, command: readonly string[]) {
    const cluster = this.#cluster;
    const shell = ['sh', '-c', '"$@" </dev/null 2>&1; echo "exit code $?"; read -r _', 'sh'];
    return spawn('nsenter', [`--net=${host.engine.netns}`, ...shell, ...command], {
      cwd: cluster.path('project'),
      env: {
        ...process.env,
        ...cluster.environment,
        PATH: `${cluster.path('wrapper')}:${cluster.environment['PATH']}`,
        DOCKER_HOST: `unix://${host.engine.socketPath}`,
        ...env,
      },
    });
  }

  /** Resolves when the new version answers. The requests continue, because a release waits 30 s for visitors who have left. */
  async #visit(site: string, started: DisposableStack): Promise<void> {
    const curl = `curl -s -m 1 -w '\\n' --noproxy '*' -H 'Host: ${stacks.production}.test' '${site}'`;
    const script = `while echo; do ${curl}; sleep 0.1; done`;
    const [program, ...args] = [...this.#cluster.bed.outside, 'timeout', '600', 'sh', '-c', script];
    const visitor = started.adopt(spawn(program, args), (child) => child.kill());
    for await (const page of createInterface(visitor.stdout))
      if (page === `version ${this.#version}`) return;
    throw new Error('the new version never answered');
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
