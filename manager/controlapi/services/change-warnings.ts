// Warnings about an update or a rollback that does less, or more, than its author may expect.
import type { Mount, ServiceSpec } from '../../../proto/gen/specs.ts';
import { undoneGuardsText } from '../../specs/lost-guards.ts';
import { volumesOf } from '../access/operator-volumes.ts';

export function changeWarnings(
  before: ServiceSpec,
  spec: ServiceSpec,
  isRollback: boolean,
): readonly string[] {
  const undone = isRollback ? undoneGuardsText(before, spec) : undefined;
  return [
    ...keptVolumeOptions(before, spec),
    ...openedPorts(before, spec),
    ...(undone ? [undone] : []),
  ];
}

/** An engine ignores a mount's driver options if it already has a volume of that name. */
function keptVolumeOptions(before: ServiceSpec, spec: ServiceSpec): readonly string[] {
  const old = new Map(volumesOf(before).map((mount) => [mount.source, driverOf(mount)]));
  const changed = volumesOf(spec)
    .filter((mount) => old.has(mount.source) && old.get(mount.source) !== driverOf(mount))
    .map(({ source }) => source);
  return [...new Set(changed)].map(
    (name) =>
      `the driver or the options of volume ${name} have changed, but a node that already has the volume keeps it as it is: to apply them, give the volume a new name`,
  );
}

function driverOf({ volumeDriver, volumeDriverOptions }: Mount): string {
  const options = [...volumeDriverOptions].map(([key, value]) => `${key}=${value}`);
  return JSON.stringify([volumeDriver || 'local', options.toSorted()]);
}

/** `docker stack deploy` drops the address of a port such as `127.0.0.1:5432:5432`. */
function openedPorts(before: ServiceSpec, { endpoint }: ServiceSpec): readonly string[] {
  const bound = before.endpoint?.ports.filter(({ addresses }) => addresses.length > 0) ?? [];
  return bound
    .filter((old) =>
      endpoint?.ports.some(
        ({ publishedPort, targetPort, protocol, addresses }) =>
          addresses.length === 0 &&
          protocol === old.protocol &&
          publishedPort === old.publishedPort &&
          (publishedPort !== 0 || targetPort === old.targetPort),
      ),
    )
    .map(
      ({ publishedPort, targetPort, addresses }) =>
        `port ${publishedPort || targetPort} was open only on ${addresses.join(', ')}, and this change opens it on every address`,
    );
}
