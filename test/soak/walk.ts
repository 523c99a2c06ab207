import { execFile } from 'node:child_process';
import { appendFileSync, mkdirSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';

import { seededRandom } from '../../common/pure/random.ts';
import type { Task } from '../../proto/http/docker-objects.ts';
import { runCommand } from '../e2e/lib/clients.ts';
import { releaseMs } from '../walk/cluster.ts';
import type { Outcome, Page, Receipt, Session, WalkCluster } from '../walk/cluster.ts';
import { pruneIfAdvised, endWalk } from '../walk/ending.ts';
import type { StruckFault } from '../walk/faults.ts';
import { isKnownFailure } from '../walk/known-failures.ts';
import { describeStep, drawWalk, type Step, type WalkFault } from '../walk/plan.ts';
import { databasePort, stacks, type Project } from '../walk/project.ts';
import { User } from '../walk/user.ts';
import type { SoakCluster } from './cluster.ts';
import { drawFault, WalkFaults } from './walk-faults.ts';
import { writeFolder } from './walk-folder.ts';

/** About the time between two writes of a command. */
const writeMs = 400;
const isOfWalk = new RegExp(`^(?:${Object.values(stacks).join('|')})_|^orders-`);

type WalkHosts = Pick<SoakCluster, 'bed' | 'swarm' | 'registry' | 'program' | 'path'>;

/** A project that replaces the drawn one, and whose volumes begin with data. */
export interface FixedProject {
  readonly project: Project;
  /** Adapts a drawn step. */
  readonly stepOf: (step: Step) => Step;
  /** Adapts the text of `compose.yaml`. */
  readonly fileOf: (file: string) => string;
  /** Adapts the files beside it. */
  readonly filesOf: (files: Readonly<Record<string, string>>) => Record<string, string>;
  /** Creates the missing volumes with their data. */
  fill(say: (text: string) => void): Promise<void>;
  /** Says how the running stack's data differs from that. */
  differences(): Promise<readonly string[]>;
}

interface WalkOptions {
  readonly seed: number;
  readonly steps: number;
  readonly log: string;
  readonly signal: AbortSignal;
  readonly fixed?: FixedProject;
}

/** Takes the walk of `seed` on real hosts, and appends what happens to the file `log`. @throws with its violations */
export async function takeWalk(soak: WalkHosts, options: WalkOptions): Promise<void> {
  const { seed, steps, fixed } = options;
  const drawn = drawWalk(seededRandom(seed), { steps, fault: drawFault, project: fixed?.project });
  const walk = fixed
    ? { ...drawn, project: fixed.project, steps: drawn.steps.map(fixed.stepOf) }
    : drawn;
  const cluster = new RealWalkCluster(soak, options);
  const user = new User(cluster, walk);
  cluster.say(`walk ${seed}: ${JSON.stringify(walk.project)}`);
  try {
    await cluster.fill();
    for (const [index, step] of walk.steps.entries()) {
      const next = walk.steps.slice(index).find(({ action }) => action.kind.endsWith('Data'));
      if (next?.action.kind !== 'undoData') await pruneIfAdvised(cluster, user);
      cluster.say(describeStep(step));
      await user.take(step);
      if (step.action.kind === 'removeAll') await cluster.fill();
      await cluster.checkOneServer();
    }
    await endWalk(cluster, user, async () => {
      await soak.swarm.settled();
      await cluster.checkFilledData();
    });
    await cluster.removeImages();
  } finally {
    for (const clients of user.clients.values()) clients.end();
    await cluster.end();
  }
  if (cluster.violations.length > 0) throw new Error(cluster.violations.join('\n'));
}

/** The soak test's hosts, as the user of a walk sees them. */
class RealWalkCluster implements WalkCluster {
  readonly nodeNames: readonly string[];
  readonly repository: string;
  readonly violations: string[] = [];
  readonly #soak: WalkHosts;
  readonly #options: WalkOptions;
  readonly #faults: WalkFaults;
  readonly #ended = new AbortController();
  #turn = 0;
  /** Two servers have run on one database, so nothing that follows says anything. */
  #isDamaged = false;

  constructor(soak: WalkHosts, options: WalkOptions) {
    this.#soak = soak;
    this.#options = options;
    this.#faults = new WalkFaults(soak.bed.hosts, soak.swarm.managers);
    this.nodeNames = soak.bed.hosts.map(({ name }) => name);
    this.repository = soak.path('backups');
    mkdirSync(this.repository, { recursive: true });
  }

  say(text: string): void {
    appendFileSync(this.#options.log, text.replace(/^/gm, `${new Date().toISOString()} `) + '\n');
  }

  nowMs(): number {
    return performance.now();
  }

  sleep(durationMs: number): Promise<void> {
    const signal = AbortSignal.any([this.#options.signal, this.#ended.signal]);
    return sleep(durationMs, undefined, { signal });
  }

  spawn(name: string, job: () => Promise<void>): void {
    job().catch(
      (error: unknown) =>
        (error as Error).name === 'AbortError' || this.violations.push(`${name}: ${String(error)}`),
    );
  }

  /** Without a terminal, a command prints its question and changes nothing. A yes repeats it with `--yes`. */
  async shoal(
    words: readonly string[],
    { file = '', files, answer, shown, vanishesAfter }: Session = {},
  ) {
    const { fixed } = this.#options;
    await writeFolder(this.#soak.path('walk'), this.#soak.registry, {
      file: file && (fixed?.fileOf(file) ?? file),
      files: files && (fixed?.filesOf(files) ?? files),
    });
    // A version that never listens would take the whole default timeout.
    const all =
      words[0] === 'deploy' && file.includes('"deaf"') ? [...words, '--timeout=2m'] : words;
    const limitMs = vanishesAfter === undefined ? releaseMs : 1000 + vanishesAfter * writeMs;
    const first = await this.#run(all, limitMs, shown);
    if (!/confirm with --|If you are sure, run/.test(first.text) || answer?.(first.errors) !== true)
      return first;
    const accepts = [...first.errors.matchAll(/\[--accept (\S+)]/g)].map(
      ([, id]) => `--accept=${id}`,
    );
    return await this.#run([...all, '--yes', ...accepts], limitMs, shown);
  }

  async get(path: string): Promise<unknown> {
    for (const host of this.#managers()) {
      const answer = await host.api('GET', path, undefined, 10_000).catch(() => undefined);
      if (answer?.status === 200) return JSON.parse(answer.text);
    }
    return undefined;
  }

  async visit(stack: string): Promise<Page | undefined> {
    const flags = ['-s', '-m', '10', '-w', '\n%{http_code}', '-H', `Host: ${stack}.test`];
    const text = await this.#outside('curl', ...flags, `http://${this.#nextAddress()}/`);
    const [, body, status] = /^(.*)\n(\d+)$/s.exec(text ?? '') ?? [];
    return status === undefined ? undefined : { status: Number(status), body };
  }

  async insert(stack: string, row: number): Promise<Receipt | undefined> {
    const target = `host=${this.#nextAddress()} port=${databasePort(stack)} user=postgres`;
    const query = `with new as (insert into inserted values (${row})) select json_build_array(
      (select coalesce(json_agg(id), '[]') from inserted), current_setting('walk.mount'), current_setting('walk.image'))`;
    const text = await this.#outside('timeout', '10', 'psql', target, '-qAtc', query);
    if (text === undefined) return undefined;
    const [rows, mount, image] = JSON.parse(text);
    const [, node = '', volume = ''] = /\/(n\d+)\/engine\/data\/volumes\/([^/]+)/.exec(mount) ?? [];
    return { rows, node, image, volume: isOfWalk.test(volume) ? volume : '' };
  }

  strike(fault: WalkFault): void {
    this.#faults.strike(fault, (line) => this.say(line));
  }

  faultsSince(sinceMs: number): readonly StruckFault[] {
    return this.#faults.since(sinceMs);
  }

  heal(): void {
    this.spawn('healing', () => this.#faults.heal());
  }

  async leftovers(): Promise<readonly string[]> {
    const left: string[] = [];
    for (const host of this.#soak.bed.hosts) {
      const containers = (await host.containers()).map(({ name }) => name);
      const volumes = (await host.dockerOfEngine('volume', 'ls', '-q')).stdout.split('\n');
      for (const [kind, names] of Object.entries({ container: containers, volume: volumes }))
        for (const name of names)
          if (isOfWalk.test(name)) left.push(`${kind} ${name} on ${host.name}`);
    }
    return left;
  }

  /** Waits for the faults to end, because an import that fails would leave the walk without its data. */
  async fill(): Promise<void> {
    const { fixed } = this.#options;
    if (fixed === undefined) return;
    while (this.#faults.since(this.nowMs()).length > 0) await this.sleep(1000);
    await this.#soak.swarm.settled();
    await fixed.fill((text) => this.say(text));
  }

  /** Checks invariant C1 for the data of `fill`, which every backup and checkpoint has. */
  async checkFilledData(): Promise<void> {
    const differences = await this.#options.fixed?.differences();
    for (const one of differences ?? []) this.fail('C1', 'generated data', one);
    if (differences?.length === 0) this.reached('the generated data was intact');
  }

  /** Removes the walk's builds from the cluster and from the engines that built them. The samples would count them as growth. */
  async removeImages(): Promise<void> {
    const tags = ((await this.get('/shoal/images')) ?? []).map(({ Tag }) => Tag);
    const built = tags.filter((tag) =>
      Object.values(stacks).some((one) => tag.startsWith(`${one}-`)),
    );
    for (const tag of new Set(built)) await this.shoal(['image', 'rm', tag]);
    const filters = Object.values(stacks).map((one) => `--filter=reference=${one}-*`);
    for (const host of this.#soak.swarm.managers) {
      const { stdout } = await host.dockerOfEngine('images', '-q', ...filters);
      if (stdout !== '') await host.dockerOfEngine('rmi', '-f', ...new Set(stdout.split('\n')));
    }
  }

  /** Checks invariant C10. */
  async checkOneServer(): Promise<void> {
    const tasks = ((await this.get('/tasks')) ?? []) as readonly Task[];
    const places = tasks
      .filter(
        ({ Status, Spec }) =>
          Status.State === 'running' && /\/(?:postgres|store):/.test(Spec.ContainerSpec.Image),
      )
      .flatMap(
        ({ NodeID, Spec }) =>
          Spec.ContainerSpec.Mounts?.map(({ Source }) => `${Source} on ${NodeID}`) ?? [],
      );
    const twice = places.find((one, index) => places.indexOf(one) !== index);
    if (twice === undefined) return;
    this.fail('C10', twice.startsWith('orders-') ? 'in two stacks' : 'in one stack', twice);
    this.#isDamaged = true;
  }

  fail(invariant: string, cause: string, detail: string): void {
    const isKnown = this.#isDamaged || isKnownFailure({ invariant, cause });
    const text = `${invariant} (${cause}): ${detail}`;
    this.say(`${isKnown ? 'known failure' : 'VIOLATION'} ${text}`);
    if (!isKnown) this.violations.push(text);
  }

  count(name: string): void {
    this.say(name);
  }

  reached(event: string): void {
    this.say(`reached: ${event}`);
  }

  async end(): Promise<void> {
    this.#ended.abort();
    await this.#faults.heal();
  }

  #managers() {
    return this.#soak.swarm.managers.filter((host) => this.#faults.answers(host));
  }

  #nextAddress(): string {
    const hosts = this.#soak.bed.hosts.filter((host) => this.#faults.answers(host));
    return (hosts[(this.#turn += 1) % hosts.length] ?? this.#soak.bed.host(1)).address;
  }

  async #outside(...command: readonly string[]): Promise<string | undefined> {
    const { code, stdout } = await runCommand([...this.#soak.bed.outside, ...command], {});
    return code === 0 ? stdout.trim() : undefined;
  }

  #run(
    words: readonly string[],
    limitMs: number,
    shown: Session['shown'],
  ): Promise<Outcome & { errors: string }> {
    const { program, swarm } = this.#soak;
    const [manager = swarm.managers[0]] = this.#managers();
    const env = {
      PATH: process.env['PATH'],
      HOME: this.#soak.path('.'),
      SHOAL_HOST: `unix://${manager.node.socketPath}`,
      DOCKER_HOST: `unix://${manager.engine.socketPath}`,
    };
    const options = {
      cwd: this.#soak.path('walk'),
      env,
      signal: this.#options.signal,
      timeout: limitMs,
      killSignal: 'SIGKILL',
    } as const;
    this.say(`$ shoal ${words.join(' ')}`);
    return new Promise((resolve) => {
      const child = execFile(program, words, options, (_, out, errors) => {
        const code = child.exitCode ?? undefined;
        this.say(code === undefined ? 'vanishes' : `exit code ${code}`);
        resolve({
          code,
          text: out + errors,
          errors,
          isStuck: code === undefined && limitMs === releaseMs,
        });
      });
      for (const input of [child.stdout, child.stderr])
        createInterface({ input }).on('line', (line) => {
          this.say(line);
          shown?.(`${line}\n`);
        });
      child.stdin?.end();
    });
  }
}
