// Stops, starts and restarts a stack in the same steps as `shoal compose`.
import type { ServiceCondition } from '../../proto/http/conditions.ts';
import type { ClusterSummary } from '../../proto/http/cluster-summary.ts';
import type { Service, Task } from '../../proto/http/docker-objects.ts';
import type { Stack } from '../../proto/http/stacks.ts';
import {
  hasExited,
  hasReached,
  inWaves,
  isKeptStopped,
  startedSpec,
  startSeconds,
  stoppedSpec,
} from '../../proto/http/stop-start.ts';
import { isJob } from '../model/health.ts';
import { isInProgress } from '../model/stacks.ts';
import { ApiError, type Client, filters } from './client.ts';

export type StackVerb = 'stop' | 'start' | 'restart';
type Services = Stack['Services'];

interface Run {
  readonly client: Client;
  readonly signal: AbortSignal;
  readonly onWait: (serviceNames: readonly string[]) => void;
  /** Called for a node that cannot confirm a stop. */
  readonly onNodeDown: (hostname: string) => void;
}

const pollMs = 500;
const attemptsMax = 10;

/** Resolves once the containers have ended, or work again. Leaves out the jobs, because a new spec would run them. */
export async function changeStack(run: Run, name: string, verb: StackVerb): Promise<void> {
  const stack = await read<Stack>(run, `/shoal/stacks/${encodeURIComponent(name)}`);
  if (stack.Contents === undefined) throw new Error('the managers need Shoal 0.4.0');
  if (isInProgress(stack.Release)) throw new Error('a release is in progress');
  const jobs = (await read<ClusterSummary>(run, '/shoal/summary')).Services.filter(isJob);
  const services = stack.Services.filter(({ ID }) => !jobs.some((job) => job.ID === ID));
  const dependencies = new Map(
    stack.Services.map(({ Name, DependsOn = [] }) => [
      Name,
      Object.fromEntries(DependsOn.map((other) => [other, true])),
    ]),
  );
  const waves = inWaves(dependencies, services);
  if (verb === 'stop') {
    for (const wave of waves.toReversed()) await stop(run, wave);
    return;
  }
  const exited = new Set((await conditionsOf(run)).filter(hasExited).map(({ ID }) => ID));
  for (const wave of waves) {
    run.signal.throwIfAborted();
    try {
      await stop(
        run,
        wave.filter(({ ID }) => verb === 'restart' || exited.has(ID)),
        (id) => edit(run, id, startedSpec),
      );
    } finally {
      await start(run, wave);
    }
    await awaitStart(run, wave, 'up');
  }
  await awaitStart(run, services, 'ready');
}

/** @param stopped is called for each service once its containers have ended, so that it need not wait for the others */
async function stop(
  run: Run,
  services: Services,
  stopped?: (id: string) => Promise<void>,
): Promise<void> {
  if (services.length === 0) return;
  run.signal.throwIfAborted();
  for (const { ID } of services) await edit(run, ID, stoppedSpec);
  const pending = new Set(services.map(({ ID }) => ID));
  await waitFor(run, async () => {
    const path = `/tasks?${filters({ service: [...pending] })}`;
    const tasks = (await read<readonly Task[]>(run, path)).filter(
      ({ Status, DesiredState }) =>
        !isKeptStopped({ state: Status.State, desiredState: DesiredState }),
    );
    if (tasks.length === 0) return [];
    for (const id of pending) {
      if (tasks.some(({ ServiceID }) => ServiceID === id)) continue;
      await stopped?.(id);
      pending.delete(id);
    }
    const down = (await read<ClusterSummary>(run, '/shoal/summary')).Nodes.filter(
      ({ ID, State }) => State === 'down' && tasks.some(({ NodeID }) => NodeID === ID),
    );
    for (const { Hostname } of down) run.onNodeDown(Hostname);
    const stopping = tasks.filter(({ NodeID }) => !down.some(({ ID }) => ID === NodeID));
    return services.filter(({ ID }) => stopping.some(({ ServiceID }) => ServiceID === ID));
  });
}

/** Tries every service, also after an abort or another service's error. */
async function start(run: Run, services: Services): Promise<void> {
  const edits = services.map(({ ID }) => edit(run, ID, startedSpec));
  await Promise.allSettled(edits);
  await Promise.all(edits);
}

async function awaitStart(run: Run, services: Services, goal: 'up' | 'ready'): Promise<void> {
  const untilMs = Date.now() + 1000 * startSeconds;
  await waitFor(run, async () => {
    const conditions = await conditionsOf(run);
    return services.filter(({ ID, Name }) => {
      const condition = conditions.find((one) => one.ID === ID);
      if (condition === undefined) throw new Error(`${Name} was removed`);
      if (hasReached(condition, goal)) return false;
      if (condition.State === 'failed')
        throw new Error(`${Name} has failed, and its page says why`);
      if (Date.now() >= untilMs) throw new Error(`${Name} is not ready in time`);
      return true;
    });
  });
}

async function waitFor(run: Run, remaining: () => Promise<Services>): Promise<void> {
  for (let left = await remaining(); left.length > 0; left = await remaining()) {
    run.onWait(left.map(({ Name }) => Name));
    await pause();
  }
}

function conditionsOf(run: Run): Promise<readonly ServiceCondition[]> {
  return read(run, '/shoal/conditions');
}

function read<Body>({ client, signal }: Run, path: string): Promise<Body> {
  return withRetries(() => {
    signal.throwIfAborted();
    return client.get<Body>(path, signal);
  });
}

function edit({ client }: Run, id: string, change: typeof startedSpec): Promise<void> {
  return withRetries(async () => {
    const { Spec, Version } = await client.getExact<Service>(`/services/${id}`);
    const spec = change(Spec);
    if (spec) await client.post(`/services/${id}/update?version=${Version.Index}`, spec);
  });
}

/** Retries after a concurrent update, a lost connection or an election. */
async function withRetries<Result>(call: () => Promise<Result>): Promise<Result> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await call();
    } catch (error) {
      const isTransient =
        error instanceof ApiError &&
        (error.code === 'outOfSequence' || error.status === 0 || error.status > 501);
      if (!isTransient || attempt === attemptsMax) throw error;
      await pause();
    }
  }
}

function pause(): Promise<void> {
  return new Promise((resolve) => {
    setTimeout(resolve, pollMs);
  });
}
