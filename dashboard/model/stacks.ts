import { capitalize } from '../../common/pure/text/phrases.ts';
import { groupProblems } from '../../proto/http/problem-groups.ts';
import type { Problem } from '../../proto/http/problems.ts';
import type {
  ReleaseStateName,
  ReleaseSummary,
  ServiceProgress,
  StackSummary,
} from '../../proto/http/stacks.ts';
import type { Cluster, ShownService } from './cluster.ts';
import { type Health, isDone, isJob, problemHealth, type Tone } from './health.ts';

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

/** The causes of the problems of the stack and its services. */
export function causesOf({ Name, Services }: StackSummary, { problems }: Cluster): Problem[] {
  const isOwn = ({ Subject: { Type, ID } }: Problem): boolean =>
    Type === 'stack' ? ID === Name : Services.some((service) => service.ID === ID);
  return groupProblems(problems).flatMap(({ cause, effects }) =>
    [cause, ...effects].some(isOwn) ? cause : [],
  );
}

/** The problems that judge a change, while the service may work as before. */
const verdictKind = /^(?:update|rollback)-/;

/** Whether the stack works now, whatever has become of its latest release. */
export function stackHealth(stack: StackSummary, cluster: Cluster): Health {
  const all = servicesOf(stack, cluster);
  const services = all.filter((service) => !isJob(service) && !isDone(service));
  const down = services.filter(({ problem }) => problem && problemHealth(problem).tone === 'bad');
  if (down.length > 0)
    return { tone: 'bad', label: down.length < services.length ? 'Partly down' : 'Down' };
  const troubles = (services.length > 0 ? services : all).flatMap(({ problem }) =>
    problem && !verdictKind.test(problem.Kind) ? problemHealth(problem) : [],
  );
  if (troubles.some(({ tone }) => tone !== 'idle')) return { tone: 'warn', label: 'Degraded' };
  return troubles[0] ?? activityOf(stack, services);
}

function activityOf({ Offline }: StackSummary, services: readonly ShownService[]): Health {
  if (services.some(({ IsStopped, Running }) => IsStopped && Running > 0))
    return { tone: 'busy', label: 'Stopping' };
  if (services.some(({ Running, Desired }) => Running === 0 && Desired > 0))
    return { tone: 'busy', label: 'Starting' };
  if (Offline) return { tone: Offline === 'stopped' ? 'idle' : 'warn', label: capitalize(Offline) };
  const isUp = services.some(({ Running, IsAsleep }) => Running > 0 || IsAsleep);
  if (isUp) return { tone: 'good', label: 'Healthy' };
  // The list of stacks and that of services load one after the other.
  return { tone: 'idle', label: services.some(({ IsStopped }) => IsStopped) ? 'Stopped' : 'Idle' };
}
