import type {
  ContainerCreateBody,
  EngineApi,
  HostConfigBody,
  MountBody,
} from '../../../common/ports/engine-api.ts';
import { containerPathOf } from '../../../common/pure/volumes/image-volumes.ts';
import { taskLabels } from '../../../common/pure/docker/task-labels.ts';
import type { Assignment } from '../../../proto/gen/dispatcher.ts';

const modeFields: Readonly<Record<string, keyof HostConfigBody>> = {
  network: 'NetworkMode',
  ipc: 'IpcMode',
  pid: 'PidMode',
};

/** `body` with the namespaces and volumes of other containers. The assignment's shares name them by id. */
export async function withShares(
  body: ContainerCreateBody,
  { spec, identity }: Assignment,
  engine: Pick<EngineApi, 'inspectContainer'>,
  signal: AbortSignal,
): Promise<ContainerCreateBody> {
  const { shares = [] } = spec?.container ?? {};
  if (shares.length === 0) return body;
  const modes: Record<string, string> = {};
  const taken: MountBody[] = [];
  for (const { kind, mode, container, readOnly, isMounted } of shares) {
    const field = modeFields[kind];
    if (field !== undefined) modes[field] = mode || `container:${container}`;
    if (mode !== '' || isMounted) continue;
    const { Mounts = [], Labels } = await engine.inspectContainer(container, signal);
    // A VPN client rewrites this file, and must change the name server of the whole namespace with it.
    if (kind === 'network')
      taken.push(...Mounts.filter(({ Target }) => Target === '/etc/resolv.conf'));
    if (kind !== 'volumes') continue;
    // The managers have added a task's host paths. Its other bind mounts, such as secrets, end with it.
    const lent = Mounts.filter(({ Type }) => Type === 'volume' || !(taskLabels.taskId in Labels));
    taken.push(...lent.map((one) => ({ ...one, ReadOnly: readOnly || one.ReadOnly === true })));
  }
  // A later mount wins its path. As in the engine, the volumes of the task's own image come last in rank.
  const own = body.HostConfig?.Mounts ?? [];
  const isOfImage = ({ Target, ReadOnly }: MountBody): boolean =>
    !ReadOnly && identity?.keptPaths.includes(Target) === true;
  const ranked = [...own.filter(isOfImage), ...taken, ...own.filter((one) => !isOfImage(one))];
  const Mounts = [...new Map(ranked.map((one) => [containerPathOf(one.Target), one])).values()];
  return { ...body, HostConfig: { ...body.HostConfig, ...modes, Mounts } };
}
