import { limits } from '../../../../common/pure/limits.ts';
import type { Mode } from '../../../../proto/http/docker-specs.ts';
import type { Sparse } from '../../../../proto/http/sparse.ts';
import { usageError } from '../../context.ts';
import { parseCount } from './quantities.ts';
import { type Draft, draft, given } from './template.ts';

export interface ModeFlags {
  /** `replicated` (the default), `global`, `replicated-job` or `global-job`. */
  readonly mode?: string;
  readonly replicas?: string;
  readonly maxConcurrent?: string;
}

/** The `Mode` of a new service. As in Docker's client, a replicated job runs all its tasks at once by default. */
export function buildMode(flags: ModeFlags): Draft {
  const { mode = 'replicated' } = flags;
  const { replicas, maxConcurrent } = parseCounts(flags, mode === 'replicated-job');
  if (mode === 'replicated') return { Replicated: draft({ Replicas: replicas }) };
  if (mode === 'replicated-job') {
    const counts = { MaxConcurrent: maxConcurrent ?? replicas, TotalCompletions: replicas };
    return { ReplicatedJob: draft(counts) };
  }
  if (replicas === undefined) return mode === 'global' ? { Global: {} } : { GlobalJob: {} };
  throw usageError(`--replicas conflicts with --mode ${mode}, which runs one task on each node`);
}

/** The `Mode` of a service with other counts, or undefined when the flags set none. */
export function editMode(mode: Sparse<Mode>, flags: ModeFlags): Draft | undefined {
  const job = mode?.ReplicatedJob ?? undefined;
  const { replicas, maxConcurrent } = parseCounts(flags, job !== undefined);
  if (replicas === undefined && maxConcurrent === undefined) return undefined;
  if (job !== undefined) {
    const counts = draft({ MaxConcurrent: maxConcurrent, TotalCompletions: replicas });
    return { ReplicatedJob: { ...job, ...counts } };
  }
  if (mode?.Replicated) return { Replicated: { Replicas: replicas } };
  throw usageError('--replicas can only be used with replicated services and jobs');
}

function parseCounts(
  flags: ModeFlags,
  isReplicatedJob: boolean,
): Record<'replicas' | 'maxConcurrent', number | undefined> {
  if (flags.maxConcurrent !== undefined && !isReplicatedJob)
    throw usageError('--max-concurrent can only be used with mode replicated-job');
  const count = (flag: string, text: string | undefined): number | undefined =>
    given(text, (digits) => parseCount(flag, digits, limits.serviceReplicas));
  return {
    replicas: count('--replicas', flags.replicas),
    maxConcurrent: count('--max-concurrent', flags.maxConcurrent),
  };
}
