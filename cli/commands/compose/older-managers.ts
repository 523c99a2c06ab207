// The steps of a command, taken by the CLI itself while a manager runs 0.4.0.
import { HookLabel } from '../../../common/pure/labels.ts';
import type { ServiceSpec } from '../../../proto/http/docker-specs.ts';
import type { Sparse } from '../../../proto/http/sparse.ts';
import {
  hasExited,
  isKeptStopped,
  startedSpec,
  stoppedSpec,
} from '../../../proto/http/stop-start.ts';
import { printable } from '../../render/text.ts';
import { readService, type TaskView } from '../../render/views.ts';
import { CliError, type CommandContext } from '../context.ts';
import { adviseOnOutage } from '../outage.ts';
import { listTasks } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';
import { awaitStop } from './await-stop.ts';
import { editService } from './deployed.ts';
import type { StackService } from './find-stack.ts';

/**
 * Leaves jobs alone. Ends when the services have only tasks whose container is stopped and kept.
 * `stopped` is called for each service as soon as that is so for it.
 * @throws CliError if a `pre_stop` command has failed in this stop
 */
export async function stopServices(
  context: CommandContext,
  services: readonly StackService[],
  {
    timeout,
    stopped,
  }: { readonly timeout?: number; readonly stopped?: (id: string) => Promise<void> },
  signal: AbortSignal,
): Promise<void> {
  const pending = new Set<string>();
  const hooked = new Map<string, string>();
  for (const { ID, Name } of services) {
    const edit = (Spec: Sparse<ServiceSpec>): object | undefined => {
      if (readService({ Spec }).mode.endsWith('job')) return undefined;
      pending.add(ID);
      const spec = stoppedSpec(Spec, timeout);
      if (spec && Spec?.Labels?.[HookLabel.pre_stop]) hooked.set(ID, Name);
      return spec;
    };
    await editService(context, ID, edit, signal);
  }
  const errors = new Map<string, string>();
  const remaining = async (): Promise<readonly TaskView[]> => {
    const tasks =
      pending.size > 0 ? await listTasks(context, { service: [...pending] }, signal) : [];
    for (const { id, serviceId, error } of tasks.filter(isKeptStopped))
      if (error !== '' && hooked.has(serviceId))
        errors.set(id, printable(`${hooked.get(serviceId)}: ${error}`));
    const live = tasks.filter((task) => !isKeptStopped(task));
    for (const id of pending.difference(new Set(live.map(({ serviceId }) => serviceId)))) {
      await stopped?.(id);
      pending.delete(id);
    }
    return live;
  };
  await awaitStop(context, remaining, signal);
  const faults = [...errors.values()];
  if (faults.length > 0)
    throw new CliError(
      `${faults.join('\n')}\nThe command has ended early: see "shoal compose ps -a".`,
    );
}

export async function startServices(
  context: CommandContext,
  services: readonly StackService[],
  options: { readonly timeout?: number; readonly restarts: boolean },
  signal: AbortSignal,
): Promise<void> {
  const conditions = await callRoute(context, 'GET /shoal/conditions', { query: {} }, signal);
  const ended = new Set(conditions.filter(hasExited).map(({ ID }) => ID));
  const stopFirst = services.filter(({ ID }) => options.restarts || ended.has(ID));
  // Ctrl-C during a restart must not leave a service stopped.
  const start = (id: string): Promise<void> =>
    editService(context, id, startedSpec, new AbortController().signal);
  try {
    await stopServices(context, stopFirst, { ...options, stopped: start }, signal);
  } finally {
    await startAll(services, start);
  }
}

/** Tries every service, also after another's error, such as its removal by a release. */
async function startAll(
  services: readonly StackService[],
  start: (id: string) => Promise<void>,
): Promise<void> {
  const errors: unknown[] = [];
  for (const { ID } of services) await start(ID).catch((error: unknown) => errors.push(error));
  if (errors.length > 0)
    adviseOnOutage('A service may still be stopped: run "shoal compose start".')(errors[0]);
}
