// Reads what a node has seen of a task's ports and of its health check's program.
import { PortProtocol, type PortConfig, type ServiceSpec } from '../../../proto/gen/specs.ts';
import type { TaskRow } from '../../store/rows.ts';
import { EarlyCheck } from '../../../proto/gen/objects.ts';

interface Unreadiness {
  readonly cause: 'not-listening' | 'no-check-program' | 'starting' | 'held';
  /** A clause about the task. */
  readonly text: string;
  /** The task fails its update and its release. */
  readonly isLasting: boolean;
}

export const obstacleCauses: ReadonlyMap<string, Unreadiness['cause']> = new Map([
  ['port', 'not-listening'],
  ['check-program', 'no-check-program'],
  ['route', 'starting'],
  ['hook', 'starting'],
  ['share', 'held'],
]);

/** Why the task's container is not ready, or was not when it was shut down. */
export function unreadinessOf({ readiness }: TaskRow): Unreadiness | undefined {
  if (readiness === undefined || readiness.obstacle === '') return undefined;
  const cause = obstacleCauses.get(readiness.obstacle) ?? 'starting';
  return { cause, text: readiness.detail, isLasting: readiness.isLasting };
}

/** True if the task has become ready by an early health check, and fails that check now. The engine has yet to decide. */
export function hasRelapsed({ readiness }: TaskRow): boolean {
  return readiness?.earlyCheck === EarlyCheck.earlyFailing;
}

export const relapseText = 'its health check has passed at first, but fails now';

/** The container's ports behind the published TCP ports. */
export function publishedTargets(spec: ServiceSpec): readonly number[] {
  return targetsOf(tcpPorts(spec));
}

/** Those of the `publishedTargets` of `spec` that take over a port on which the task `old` has listened. */
export function servedTargets(old: TaskRow, spec: ServiceSpec): readonly number[] {
  const open = new Set(old.readiness?.openPorts.map(({ port }) => port));
  const served = tcpPorts(old.revision.spec).filter(({ targetPort }) => open.has(targetPort));
  const published = new Set(served.map(({ publishedPort }) => publishedPort).filter(Boolean));
  return targetsOf(
    tcpPorts(spec).filter((port) => open.has(port.targetPort) || published.has(port.publishedPort)),
  );
}

/** True if a published port leads to another port of the containers, which the old tasks do not serve. */
export function retargetsPort(before: ServiceSpec, after: ServiceSpec): boolean {
  const old = tcpPorts(before).filter(({ publishedPort }) => publishedPort > 0);
  return tcpPorts(after).some(({ publishedPort, targetPort }) =>
    old.some((one) => one.publishedPort === publishedPort && one.targetPort !== targetPort),
  );
}

function tcpPorts({ endpoint }: ServiceSpec): readonly PortConfig[] {
  return endpoint?.ports.filter(({ protocol }) => protocol === PortProtocol.tcp) ?? [];
}

function targetsOf(ports: readonly PortConfig[]): readonly number[] {
  return [...new Set(ports.map(({ targetPort }) => targetPort))];
}
