import { capitalize } from '../../common/pure/text/phrases.ts';
import type { NodeSummary, ServiceSummary } from '../../proto/http/cluster-summary.ts';
import { type Problem, problemKinds } from '../../proto/http/problems.ts';
import type { TimelineEntry } from '../../proto/http/timeline.ts';
import type { ShownService } from './cluster.ts';

export type Tone = 'good' | 'busy' | 'warn' | 'bad' | 'idle';

export interface Health {
  readonly tone: Tone;
  readonly label: string;
}

const updates: Readonly<Record<string, Health>> = {
  updating: { tone: 'busy', label: 'Updating' },
  rollback_started: { tone: 'busy', label: 'Rolling back' },
  paused: { tone: 'bad', label: 'Update paused' },
  rollback_paused: { tone: 'bad', label: 'Rollback paused' },
};

const runs: Readonly<Record<string, Health>> = {
  active: { tone: 'busy', label: 'Running' },
  complete: { tone: 'good', label: 'Complete' },
};

const taskTones: Readonly<Record<string, Tone>> = {
  running: 'good',
  pending: 'warn',
  failed: 'bad',
  rejected: 'bad',
  orphaned: 'bad',
  complete: 'idle',
  shutdown: 'idle',
  remove: 'idle',
};

export function isJob({ Mode }: ServiceSummary): boolean {
  return Mode.endsWith(' job');
}

export function isDone({ Condition }: ServiceSummary): boolean {
  return Condition?.State === 'done';
}

/** Old and new tasks run side by side during a canary or a start-first update, so the count can exceed the wanted one. */
export function runningText(service: ServiceSummary): string {
  const { Running, Desired } = service;
  if (isJob(service) || isDone(service)) return `${Running} running`;
  if (Running <= Desired) return `${Running} of ${Desired} running`;
  const extra = Running - Desired;
  return `${Running} running (${Desired} wanted, ${extra} ${rolloutHealth(service) ? 'extra during the update' : 'stopping'})`;
}

/** Undefined unless an update or rollback is unfinished. */
export function rolloutHealth({ Update }: ServiceSummary): Health | undefined {
  return updates[Update?.State ?? ''];
}

export function problemHealth({ Severity, Maintenance }: Problem): Health {
  if (Maintenance) return { tone: 'idle', label: 'Maintenance' };
  return { tone: Severity === 'critical' ? 'bad' : 'warn', label: capitalize(Severity) };
}

/** The kinds whose names use Shoal's own terms. */
const plainKinds: Partial<Record<Problem['Kind'], string>> = {
  'volume-home-unavailable': 'volume on an unavailable node',
  'volume-needs-adoption': 'volume copy not chosen',
  'volume-writes-held': 'volume writes paused',
  'node-disputed': 'node claimed by two machines',
  'group-split': 'linked services on different nodes',
  'global-service-empty': 'global service without a node',
  'job-undone': 'job undone by a restore',
};

export function kindWords({ Kind }: Problem): string {
  return plainKinds[Kind] ?? Kind.replaceAll('-', ' ');
}

/** The kind of the service's problem, or else what the service is doing. */
export function serviceHealth(service: ShownService): Health {
  const { Running, IsStopped, problem } = service;
  if (problem?.Maintenance) return problemHealth(problem);
  if (problem !== undefined) {
    const words = kindWords(problem).replace(/^(?:service|job) /, '');
    return { ...problemHealth(problem), label: capitalize(words) };
  }
  if (IsStopped !== true) return activityOf(service);
  return Running > 0 ? { tone: 'busy', label: 'Stopping' } : { tone: 'idle', label: 'Stopped' };
}

function activityOf(service: ServiceSummary): Health {
  const { Running, Desired, LastRun, Condition } = service;
  if (isJob(service)) return runs[LastRun ?? ''] ?? { tone: 'idle', label: 'Scheduled' };
  if (isDone(service)) return { tone: 'good', label: 'Complete' };
  const rollout = rolloutHealth(service);
  if (rollout !== undefined) return rollout;
  if (service.IsAsleep === true) return { tone: 'good', label: 'Asleep' };
  if (Condition?.State === 'failed') return { tone: 'bad', label: 'Failed' };
  // Only time ends `monitoring`, so no event would refresh the page.
  if (Condition?.State !== 'ready' && Condition?.Cause !== 'monitoring')
    return { tone: 'busy', label: 'Starting' };
  if (Running > Desired) return { tone: 'busy', label: 'Stopping' };
  return Desired === 0 ? { tone: 'idle', label: 'Stopped' } : { tone: 'good', label: 'Healthy' };
}

/** A stopped service is neither healthy nor missing. */
export function countHealthy(services: readonly ShownService[]): [healthy: number, total: number] {
  const wanted = services.filter((one) => isJob(one) || one.Desired > 0 || one.IsAsleep);
  const up = wanted.filter((one) => isJob(one) || isDone(one) || one.Running >= one.Desired);
  return [up.filter(({ problem }) => problem === undefined).length, wanted.length];
}

export function nodeHealth({ State, Manager, Availability }: NodeSummary): Health {
  if (State !== 'ready')
    return { tone: State === 'down' ? 'bad' : 'warn', label: capitalize(State) };
  if (Manager === 'unreachable') return { tone: 'bad', label: 'Unreachable' };
  if (Availability === 'active') return { tone: 'good', label: 'Ready' };
  return { tone: 'idle', label: Availability === 'drain' ? 'Drained' : 'Paused' };
}

export function taskHealth(state: string): Health {
  return { tone: taskTones[state] ?? 'busy', label: capitalize(state) };
}

const failureCode = /-(?:failed|rejected|out-of-memory|vanished)$|^rollout-(?:pause|revert)$/;

/** Undefined for an entry that reports no failure. */
export function entryTone({ Code, Problem: problem }: TimelineEntry): Tone | undefined {
  if (Code === 'problem-began' && problem)
    return problemKinds[problem.Kind] === 'critical' ? 'bad' : 'warn';
  return failureCode.test(Code) ? 'bad' : undefined;
}
