import type { Random } from '../../../common/pure/random.ts';
import { latestRun } from '../../../manager/specs/services/job.ts';
import { isActiveRun } from '../../../manager/store/job.ts';
import type { ServiceRow } from '../../../manager/store/rows.ts';
import { HttpClient } from './http-client.ts';
import { oneOf } from '../runner/options.ts';
import type { World } from '../world.ts';

interface JobBody {
  readonly Name: string;
}

/** A user who deploys two jobs and two cron jobs, updates them and runs them by hand. */
export class JobClient {
  readonly #world: World;
  readonly #http: HttpClient;
  readonly #random: Random;
  readonly #bodies: readonly JobBody[];

  constructor(world: World) {
    const random = world.random.fork('jobs');
    this.#world = world;
    this.#http = new HttpClient(world, 'jobs');
    this.#random = random;
    const replicated = (total: number): object => ({
      ReplicatedJob: { MaxConcurrent: 1 + random.below(2), TotalCompletions: total },
    });
    const everyMinute = (): object => ({
      'shoal.cron.schedule': '* * * * *',
      'shoal.cron.overlap': oneOf(random, ['skip', 'replace', 'allow']),
    });
    this.#bodies = [
      jobBody('tick', replicated(oneOf(random, [2, 8])), 'done:1', everyMinute()),
      jobBody('sweep', { GlobalJob: {} }, oneOf(random, ['done:1', 'crash:1']), everyMinute()),
      jobBody('batch', replicated(4), oneOf(random, ['done:1', 'done:1', 'dies:1'])),
      jobBody('prune', { GlobalJob: {} }, 'done:1'),
    ];
  }

  async run(_startMs: number, untilMs: number): Promise<void> {
    const world = this.#world;
    if (world.options.faults.length > 0)
      world.spawn('leader kill', () => this.#killLeaderWhenDue(untilMs));
    for (const body of this.#bodies) await this.#post('/services/create', body);
    while (world.clock.nowMs() < untilMs) {
      await this.#act(oneOf(this.#random, this.#bodies));
      await world.sleep(this.#random.unit() * 15_000);
    }
  }

  /**
   * Checks invariant J2: once the faults are healed, every run ends and every schedule fires again.
   * Then the jobs are removed.
   */
  async finish(limitMs: number): Promise<void> {
    const world = this.#world;
    const deadlineMs = world.clock.nowMs() + limitMs;
    const marks = new Map<string, number>();
    const isPending = (service: ServiceRow): boolean => {
      const mark = marks.get(service.id) ?? latestRun(service)?.iteration ?? -1;
      marks.set(service.id, mark);
      const { runs = [], nextRunAtMs = 0 } = service.job ?? {};
      if (nextRunAtMs > 0 && runs.every(({ iteration }) => iteration <= mark)) return true;
      return runs.some((run) => run.iteration <= mark && isActiveRun(run));
    };
    for (;;) {
      const pending = this.#jobs()?.filter(isPending);
      if (pending?.length === 0) break;
      if (world.clock.nowMs() > deadlineMs) {
        world.fail(
          'J2',
          `jobs do not advance: ${pending?.map((job) => job.current.spec.name).join()}`,
        );
        return;
      }
      await world.sleep(1000);
    }
    while (this.#jobs()?.length !== 0 && world.clock.nowMs() < deadlineMs + limitMs) {
      for (const { id } of this.#jobs() ?? []) await this.#http.ask('DELETE', `/services/${id}`);
      await world.sleep(1000);
    }
  }

  #jobs(): readonly ServiceRow[] | undefined {
    return this.#world.manager?.view.services().filter(({ job }) => job !== undefined);
  }

  async #act(body: JobBody): Promise<void> {
    const found = await this.#http.ask('GET', `/services/${body.Name}`);
    if (found?.status === 404) await this.#post('/services/create', body);
    if (found?.status !== 200) return;
    const { Version } = found.json as { readonly Version: { readonly Index: number } };
    const target = oneOf(this.#random, [
      `/services/${body.Name}/update?version=${Version.Index}`,
      `/shoal/jobs/${body.Name}/run`,
      `/shoal/jobs/${body.Name}/run?replace=true`,
    ]);
    await this.#post(target, target.startsWith('/services') ? body : undefined);
  }

  async #post(target: string, body?: object): Promise<void> {
    const answer = await this.#http.ask('POST', target, body);
    const said = answer === undefined ? 'no answer' : `${answer.status} ${answer.text.trim()}`;
    this.#world.trace.add('jobs', `POST ${target} -> ${said.slice(0, 160)}`);
    if (answer?.status === 400) this.#world.fail('API', `POST ${target} answered ${said}`);
  }

  /** Kills the leader just before, during or just after the commit that starts a scheduled run. */
  async #killLeaderWhenDue(untilMs: number): Promise<void> {
    const world = this.#world;
    const random = world.random.fork('leader kill');
    while (world.clock.nowMs() < untilMs) {
      await world.sleep(1000);
      const { leader } = world;
      const dueMs = this.#jobs()?.find(({ job }) => job?.nextRunAtMs)?.job?.nextRunAtMs;
      if (leader?.daemon === undefined || dueMs === undefined) continue;
      const waitMs = dueMs - leader.daemon.clock.wallMs();
      if (waitMs < 0 || waitMs > 1000) continue;
      await world.sleep(Math.max(0, waitMs + oneOf(random, [-5, 0.5, 2, 10, 50])));
      if (world.clock.nowMs() >= untilMs || world.leader !== leader) continue;
      world.kill(leader);
      world.seen.add('the leader was killed as a schedule fired');
      await world.sleep(random.unit() * 20_000);
      world.ensureUp(leader);
    }
  }
}

function jobBody(Name: string, Mode: object, Image: string, Labels: object = {}): JobBody {
  const RestartPolicy = { Condition: 'on-failure', MaxAttempts: 2, Delay: 1e9 };
  const spec = { Name, Labels, Mode, TaskTemplate: { ContainerSpec: { Image }, RestartPolicy } };
  return spec;
}
