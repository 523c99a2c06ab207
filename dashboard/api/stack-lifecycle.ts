// Stops, starts and restarts a stack with the same command as `shoal compose`.
import type { ServiceCondition } from '../../proto/http/conditions.ts';
import type { ClusterSummary } from '../../proto/http/cluster-summary.ts';
import type { Task } from '../../proto/http/docker-objects.ts';
import type { Stack } from '../../proto/http/stacks.ts';
import { hasReached, inWaves, isKeptStopped, startSeconds } from '../../proto/http/stop-start.ts';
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
  const path = `/shoal/stacks/${encodeURIComponent(name)}`;
  const stack = await read<Stack>(run, path);
  if (isInProgress(stack.Release)) throw new Error('a release is in progress');
  const jobs = (await read<ClusterSummary>(run, '/shoal/summary')).Services.filter(isJob);
  const services = stack.Services.filter(({ ID }) => !jobs.some((job) => job.ID === ID));
  const dependencies = new Map(
    stack.Services.map(({ Name, DependsOn = [] }) => [
      Name,
      Object.fromEntries(DependsOn.map((other) => [other, true])),
    ]),
  );
  const waves = inWaves(dependencies, services).map((wave) => wave.map(({ ID }) => ID));
  const request = { Verb: verb, Waves: verb === 'stop' ? waves.toReversed() : waves };
  const response = await run.client.post(`${path}/commands`, request);
  const begun = (await response.json()) as { readonly ID: string };
  await waitFor(run, async () => {
    const command = (await read<Stack>(run, path)).Commands.find(({ ID }) => ID === begun.ID);
    if (command?.Error) throw new Error(command.Error);
    return services.filter(({ ID }) => command?.Pending.includes(ID));
  });
  await (verb === 'stop' ? noteDownNodes(run, waves.flat()) : awaitStart(run, services));
}

async function noteDownNodes(run: Run, service: string[]): Promise<void> {
  const tasks = (await read<readonly Task[]>(run, `/tasks?${filters({ service })}`)).filter(
    ({ Status, DesiredState }) =>
      !isKeptStopped({ state: Status.State, desiredState: DesiredState }),
  );
  for (const { ID, State, Hostname } of (await read<ClusterSummary>(run, '/shoal/summary')).Nodes)
    if (State === 'down' && tasks.some(({ NodeID }) => NodeID === ID)) run.onNodeDown(Hostname);
}

async function awaitStart(run: Run, services: Services): Promise<void> {
  const untilMs = Date.now() + 1000 * startSeconds;
  await waitFor(run, async () => {
    const conditions = await conditionsOf(run);
    return services.filter(({ ID, Name }) => {
      const condition = conditions.find((one) => one.ID === ID);
      if (condition === undefined) throw new Error(`${Name} was removed`);
      if (hasReached(condition, 'ready')) return false;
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

/** Retries after a lost connection or an election. */
async function withRetries<Result>(call: () => Promise<Result>): Promise<Result> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await call();
    } catch (error) {
      const isTransient = error instanceof ApiError && (error.status === 0 || error.status > 501);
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
