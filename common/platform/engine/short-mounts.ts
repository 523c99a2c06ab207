import type { ContainerCreateBody, MountBody } from '../../ports/engine-api.ts';
import { isOlder } from '../../pure/docker/engine-versions.ts';

/**
 * Moves the mounts that the engine would not honour in `Mounts` to the fields behind `docker run -v`
 * and `--tmpfs`. Engines before API 1.42 ignore `CreateMountpoint`, and none takes a tmpfs owner.
 */
export function withShortMounts(body: ContainerCreateBody, version: string): ContainerCreateBody {
  const all = body.HostConfig?.Mounts ?? [];
  const binds = isOlder(version, '1.42') ? all.filter(needsShortBind) : [];
  const tmpfs = all.filter(({ TmpfsOptions }) => TmpfsOptions?.Options !== undefined);
  if (binds.length + tmpfs.length === 0) return body;
  const HostConfig = {
    ...body.HostConfig,
    Mounts: all.filter((mount) => !binds.includes(mount) && !tmpfs.includes(mount)),
    Binds: binds.map(bindText),
    Tmpfs: Object.fromEntries(tmpfs.map((mount) => [mount.Target, tmpfsText(mount)])),
  };
  return { ...body, HostConfig };
}

/** The short form cannot express a colon or a mount that is not recursive, and takes a relative source for a volume. */
function needsShortBind({ BindOptions, Source = '', Target }: MountBody): boolean {
  const { CreateMountpoint = false, NonRecursive = false } = BindOptions ?? {};
  return (
    CreateMountpoint && !NonRecursive && Source.startsWith('/') && !(Source + Target).includes(':')
  );
}

function bindText({ Source, Target, ReadOnly, BindOptions }: MountBody): string {
  const options = [ReadOnly === true ? 'ro' : 'rw', BindOptions?.Propagation ?? []].flat();
  return `${Source}:${Target}:${options.join(',')}`;
}

function tmpfsText({ ReadOnly, TmpfsOptions }: MountBody): string {
  const { SizeBytes, Mode, Options = [] } = TmpfsOptions ?? {};
  return [
    ReadOnly === true ? 'ro' : 'rw',
    ...(SizeBytes === undefined ? [] : [`size=${SizeBytes}`]),
    ...(Mode === undefined ? [] : [`mode=${Mode.toString(8)}`]),
    ...Options.map((parts) => parts.join('=')),
  ].join(',');
}
