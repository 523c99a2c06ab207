import type {
  ReleaseStateName,
  ReleaseSummary,
  ServiceProgress,
  StackSummary,
} from '../../proto/http/stacks.ts';
import type { Cluster, ShownService } from './cluster.ts';
import { capitalize, count } from './format.ts';
import { type Health, isJob, serviceHealth, type Tone } from './health.ts';

const verdicts: Readonly<Record<ReleaseStateName, Health>> = {
  running: { tone: 'busy', label: 'Releasing' },
  'rolling-back': { tone: 'busy', label: 'Rolling back' },
  succeeded: { tone: 'good', label: 'Succeeded' },
  failed: { tone: 'bad', label: 'Failed' },
  'rolled-back': { tone: 'warn', label: 'Rolled back' },
  'rollback-failed': { tone: 'bad', label: 'Rollback failed' },
};

const stepTones: Readonly<Record<ServiceProgress['State'], Tone>> = {
  waiting: 'idle',
  starting: 'busy',
  ready: 'good',
  done: 'good',
  failed: 'bad',
  restoring: 'busy',
  restored: 'good',
};

export function isInProgress(release: ReleaseSummary | undefined): boolean {
  return release?.State === 'running' || release?.State === 'rolling-back';
}

export function releaseHealth({ State }: ReleaseSummary): Health {
  return verdicts[State];
}

export function stepHealth({ State }: ServiceProgress): Health {
  return { tone: stepTones[State], label: capitalize(State) };
}

export function servicesOf({ Services }: StackSummary, cluster: Cluster): readonly ShownService[] {
  return Services.flatMap(({ ID }) => cluster.serviceById.get(ID) ?? []);
}

/** The release in progress, or else the state of the stack's services. */
export function stackHealth(stack: StackSummary, cluster: Cluster): Health {
  if (stack.Release && isInProgress(stack.Release)) return releaseHealth(stack.Release);
  const services = servicesOf(stack, cluster);
  const healths = services.map(serviceHealth);
  const troubled = healths.filter(({ tone }) => tone === 'bad' || tone === 'warn');
  if (troubled.length > 0) {
    const tone = troubled.some((health) => health.tone === 'bad') ? 'bad' : 'warn';
    return { tone, label: count(troubled.length, 'problem') };
  }
  const isUp = healths.some(({ tone }) => tone === 'good');
  const rest: Health = isUp ? { tone: 'good', label: 'Healthy' } : { tone: 'idle', label: 'Idle' };
  return healths.find(({ tone }) => tone === 'busy') ?? stoppedHealth(services) ?? rest;
}

function stoppedHealth(services: readonly ShownService[]): Health | undefined {
  const stopped = services.filter(({ IsStopped }) => IsStopped).length;
  if (stopped === 0) return undefined;
  return services.every((service) => service.IsStopped === true || isJob(service))
    ? { tone: 'idle', label: 'Stopped' }
    : { tone: 'warn', label: `${stopped} stopped` };
}
