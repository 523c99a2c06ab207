// Changing the services of either cluster, and waiting for their tasks.
import type { Service, Task } from '../../../proto/http/docker-objects.ts';
import type { ServiceSpec } from '../../../proto/http/docker-specs.ts';
import { printable } from '../../render/text.ts';
import { CliError, type DaemonApi } from '../context.ts';
import { apiPath, retryEdit, unlessNotFound } from '../resources.ts';
import { waitUntil } from '../waiter.ts';
import { hostnameOf, isRunning, list, mayRun, type Import } from './cluster.ts';
import { joined } from './findings.ts';
import type { MovedService } from './record.ts';
import { stopped } from './specs.ts';
import { readVolumes } from './survey.ts';

/** A service is up once the same tasks have run for this long. */
const steadyMs = 5000;

export type Side = 'swarm' | 'shoal';

function apiOf(run: Import, side: Side): DaemonApi {
  return side === 'swarm' ? run.swarm : run.api;
}

/** Polls until `look` has nothing left to wait for. @throws CliError with its last answer after the run's timeout */
export function until(
  run: Import,
  look: (isResumed: boolean) => Promise<string | undefined>,
  signal: AbortSignal,
): Promise<void> {
  const { timeoutMs } = run;
  return waitUntil(
    run,
    { whyNot: look, timeoutMs, prefix: `after ${timeoutMs / 1000} s, ` },
    signal,
  );
}

/** Waits for a cluster that may have restarted while the import waited for the other one. */
function untilOtherAnswers(run: Import, side: Side, signal: AbortSignal): Promise<void> {
  const api = side === 'swarm' ? run.api : run.swarm;
  return until(run, () => list(api, 'nodes', {}, signal).then(() => undefined), signal);
}

/** Replaces a service's spec with what `change` returns, unless that is undefined. */
export async function update(
  api: DaemonApi,
  ref: string,
  change: (service: Service) => ServiceSpec | undefined,
  signal: AbortSignal,
): Promise<void> {
  await retryEdit(async () => {
    const service = (await api.call(
      { method: 'GET', path: apiPath('services', ref) },
      signal,
    )) as Service;
    const body = change(service);
    if (body === undefined) return;
    const query = { version: String(service.Version.Index), registryAuthFrom: 'spec' };
    await api.call(
      { method: 'POST', path: apiPath('services', service.ID, 'update'), query, body },
      signal,
    );
  });
}

export async function remove(api: DaemonApi, path: string, signal: AbortSignal): Promise<void> {
  await unlessNotFound(api.call({ method: 'DELETE', path, query: { force: 'true' } }, signal));
}

export async function tasksOf(
  api: DaemonApi,
  service: readonly string[],
  signal: AbortSignal,
): Promise<readonly Task[]> {
  return service.length === 0 ? [] : await list(api, 'tasks', { service }, signal);
}

/** Waits until the nodes have reported the end of every task of the services with these ids. */
export async function untilStopped(
  run: Import,
  side: Side,
  ids: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const api = apiOf(run, side);
  const look = async (): Promise<string | undefined> => {
    const live = (await tasksOf(api, ids, signal)).filter(mayRun);
    if (live.length === 0) return undefined;
    const nodes = await list(api, 'nodes', {}, signal);
    const names = live.map(({ NodeID }) => hostnameOf(nodes.find(({ ID }) => ID === NodeID)));
    return `tasks on ${joined(names)} have not stopped`;
  };
  await until(run, look, signal);
  await untilOtherAnswers(run, side, signal);
}

/** Waits until the engines themselves show that only Shoal's tasks mount these volumes. */
export async function untilReleased(
  run: Import,
  names: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const look = async (): Promise<string | undefined> => {
    for (const { Name, Copies } of await readVolumes(run, signal))
      for (const { Node, Container, Unreachable } of names.includes(Name) ? Copies : []) {
        if (Unreachable !== undefined)
          return `${Node} cannot be asked about volume ${Name}: ${Unreachable}`;
        if (Container !== undefined)
          return `container ${Container} on ${Node} still mounts volume ${Name}`;
      }
    return undefined;
  };
  if (names.length > 0) await until(run, look, signal);
}

/** Waits until the container of a slot in the swarm has run for a while. It may need its peers to become healthy. */
export async function untilSlotStarted(
  run: Import,
  { id, spec }: MovedService,
  slot: number,
  signal: AbortSignal,
): Promise<void> {
  let seen = { id: '', sinceMs: 0 };
  const look = async (): Promise<string | undefined> => {
    const task = (await tasksOf(run.swarm, [id], signal)).find(
      ({ Slot, DesiredState, Status }) =>
        Slot === slot &&
        DesiredState === 'running' &&
        ['starting', 'running'].includes(Status.State),
    );
    if (task?.ID !== seen.id) seen = { id: task?.ID ?? '', sinceMs: run.clock.nowMs() };
    const hasStarted =
      task !== undefined && (isRunning(task) || run.clock.nowMs() - seen.sinceMs >= steadyMs);
    return hasStarted ? undefined : `slot ${slot} of service ${spec.Name} has not started`;
  };
  await until(run, look, signal);
}

/** Waits until each service runs as many tasks as before, on the nodes of its data. */
export async function untilUp(
  run: Import,
  side: Side,
  services: readonly MovedService[],
  signal: AbortSignal,
): Promise<void> {
  const api = apiOf(run, side);
  const listed = await list(api, 'services', {}, signal);
  const idOf = ({ spec }: MovedService): string =>
    listed.find(({ Spec }) => Spec.Name === spec.Name)?.ID ?? spec.Name;
  let steady = { ids: '', sinceMs: run.clock.nowMs() };
  const look = async (isResumed: boolean): Promise<string | undefined> => {
    const tasks = await tasksOf(api, services.map(idOf), signal);
    const own = (service: MovedService): Task[] =>
      tasks.filter(({ ServiceID }) => ServiceID === idOf(service));
    for (const service of services.filter((one) => hasStrayed(one, side, own(one)))) {
      await update(api, idOf(service), ({ Spec }) => stopped(Spec, false), signal);
      throw new CliError(
        printable(
          `service ${service.spec.Name} was stopped, because a slot got another node than that of its volume: run the command again`,
        ),
      );
    }
    const settled = services.filter(({ running }) => running > 0).flatMap(own);
    const ids = joined(settled.filter(isRunning).map(({ ID }) => ID));
    if (isResumed || ids !== steady.ids) steady = { ids, sinceMs: run.clock.nowMs() };
    const [missing] = services.flatMap((service) => shortfall(service, side, own(service)) ?? []);
    return (
      missing ??
      (run.clock.nowMs() - steady.sinceMs < steadyMs ? 'tasks keep restarting' : undefined)
    );
  };
  await until({ ...run, timeoutMs: Math.max(run.timeoutMs, 2 * steadyMs) }, look, signal);
}

function hasStrayed(
  { hasSlotVolumes, places }: MovedService,
  side: Side,
  tasks: readonly Task[],
): boolean {
  const placed = tasks.filter(
    (task) => task.NodeID !== undefined && ['ready', 'running'].includes(task.DesiredState),
  );
  return (
    hasSlotVolumes && placed.some(({ Slot = 0, NodeID }) => places[Slot - 1]?.[side] !== NodeID)
  );
}

function shortfall(service: MovedService, side: Side, tasks: readonly Task[]): string | undefined {
  const running = tasks.filter(isRunning);
  const places = service.hasData ? service.places : [];
  const empty = places.find((place) => !running.some(({ NodeID }) => NodeID === place[side]));
  if (running.length >= service.running && empty === undefined) return undefined;
  const error = tasks.findLast(({ Status }) => Status.Err)?.Status.Err;
  const where = empty === undefined ? '' : `, and none on ${empty.hostname}`;
  return `service ${service.spec.Name} has ${running.length} of ${service.running} tasks running${where}${error ? `: ${error}` : ''}`;
}
