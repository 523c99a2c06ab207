import { ComposeLabel, CronLabel } from '../../../common/pure/labels/labels.ts';
import type { JsonRecord } from '../../../common/pure/text/json.ts';
import type { ReleaseDependency } from '../../../proto/http/release-request.ts';
import type { ComposeRollout } from '../model.ts';
import type { Place } from './findings.ts';
import type { ServiceScope } from './scope.ts';
import { sharedNames } from './sharing.ts';

/** The engine restarts a container almost at once. The delay doubles in a crash loop. */
const restartDelayNs = 1e9;

const conditions: Readonly<Record<string, ReleaseDependency['Condition']>> = {
  service_healthy: 'healthy',
  service_completed_successfully: 'completed',
};

export interface Mode {
  readonly json: JsonRecord;
  readonly isJob: boolean;
  /** Undefined if the service runs on every node. */
  readonly replicas: number | undefined;
}

/** A service is a job if it says so, has a schedule, or another service waits for it to complete. */
export function translateMode(scope: ServiceScope, labels: ReadonlyMap<string, string>): Mode {
  const { model, name, service, place } = scope;
  const { mode = 'replicated', replicas = service.scale ?? 1 } = service.deploy ?? {};
  if (!/^(?:replicated|global)(?:-job)?$/.test(mode))
    place
      .at('deploy', 'mode')
      .refused('it must be replicated, global, replicated-job or global-job');
  const isAwaited = Object.values(model.services).some(
    (other) => conditions[other.depends_on?.[name]?.condition ?? ''] === 'completed',
  );
  const isJob = mode.endsWith('-job') || isAwaited || labels.has(CronLabel.schedule);
  if (mode.startsWith('global'))
    return { json: { [isJob ? 'GlobalJob' : 'Global']: {} }, isJob, replicas: undefined };
  const json = isJob
    ? { ReplicatedJob: { MaxConcurrent: replicas, TotalCompletions: replicas } }
    : { Replicated: { Replicas: replicas } };
  return { json, isJob, replicas };
}

export function translateDependencies({ model, service }: ServiceScope): ReleaseDependency[] {
  const shared = sharedNames(model, service);
  const started = { condition: 'service_started', required: true, restart: true };
  const implied = Object.fromEntries(shared.map((name) => [name, started]));
  // An optional dependency may belong to a profile that is not active.
  return Object.entries({ ...implied, ...service.depends_on })
    .filter(([name]) => Object.hasOwn(model.services, name))
    .map(([name, { condition, required = true, restart = false }]) => ({
      Service: name,
      Condition: conditions[condition] ?? 'started',
      Required: required,
      Restart: restart || shared.includes(name),
    }));
}

/** Translates `restart` and `deploy.restart_policy`, which wins. */
export function translateRestart({ service, place, labels }: ServiceScope, mode: Mode): JsonRecord {
  const policy = service.deploy?.restart_policy;
  const here = policy ? place.at('deploy', 'restart_policy') : place.at('restart');
  const [word = '', attempts] = (service.restart ?? '').split(':');
  const given = policy ? (policy.condition ?? 'any') : word;
  if (
    !/^(?:|no|none|false|any|always|unless-stopped|on-failure)$/.test(given) ||
    Number.isNaN(Number(attempts ?? 0))
  )
    here.refused('it must be no, always, unless-stopped or on-failure[:ATTEMPTS]');
  const isNever = ['no', 'none', 'false'].includes(given) || (given === '' && mode.isJob);
  if (isNever) {
    labels.set(ComposeLabel.replaceLost, 'true');
    return { Condition: 'none' };
  }
  return {
    Condition: mode.isJob || given === '' || given === 'on-failure' ? 'on-failure' : 'any',
    Delay: here.at('delay').nanoseconds(policy?.delay) ?? restartDelayNs,
    MaxAttempts: policy?.max_attempts ?? (attempts === undefined ? undefined : Number(attempts)),
    Window: here.at('window').nanoseconds(policy?.window),
  };
}

/** Translates `update_config` and `rollback_config`. `order` is the default. */
export function translateRollouts({ service, place }: ServiceScope, order: string): JsonRecord {
  const { update_config: update = {}, rollback_config: rollback = {} } = service.deploy ?? {};
  return {
    UpdateConfig: rollout(update, order, place.at('deploy', 'update_config')),
    RollbackConfig: rollout(rollback, update.order ?? order, place.at('deploy', 'rollback_config')),
  };
}

function rollout(given: ComposeRollout, order: string, place: Place): JsonRecord {
  if (given.failure_action === 'continue' || given.failure_action === 'pause')
    place.at('failure_action').changed('a failed release is rolled back whole');
  return {
    Parallelism: given.parallelism ?? 1,
    Delay: place.at('delay').nanoseconds(given.delay),
    // The release sees the pause, and rolls all of its services back.
    FailureAction: 'pause',
    Monitor: place.at('monitor').nanoseconds(given.monitor),
    MaxFailureRatio: given.max_failure_ratio,
    Order: given.order ?? order,
  };
}
