import { listItems } from '../../../../common/pure/labels/host-options.ts';
import { HostOptionLabel } from '../../../../common/pure/labels/labels.ts';
import type { ServiceSpec } from '../../../../proto/http/docker-specs.ts';
import type { Sparse } from '../../../../proto/http/sparse.ts';
import { type Draft, draftIfAny, given } from './template.ts';

/** Flags that set `shoal.container.*` labels. The manager validates the values. */
export interface HostOptionFlags {
  /** False for `--no-privileged`. */
  readonly privileged?: boolean;
  readonly gpus?: string;
  readonly shmSize?: string;
  readonly pid?: string;
  readonly device?: readonly string[];
  readonly deviceAdd?: readonly string[];
  readonly deviceRm?: readonly string[];
}

/**
 * The container labels that the flags set, or undefined for none. They override service labels, so an empty value turns an option off.
 *
 * @param spec the service that is updated, if any
 */
export function hostOptionLabelsOf(
  flags: HostOptionFlags,
  spec?: Sparse<ServiceSpec>,
): Draft | undefined {
  return draftIfAny({
    [HostOptionLabel.privileged]: given(flags.privileged, String),
    [HostOptionLabel.devices]: editDevices(flags, spec),
    [HostOptionLabel.gpus]: flags.gpus,
    [HostOptionLabel.shmSize]: flags.shmSize,
    [HostOptionLabel.pid]: flags.pid,
  });
}

/** A device is identified by its path on the host: adding it again replaces it. */
function editDevices(flags: HostOptionFlags, spec: Sparse<ServiceSpec>): string | undefined {
  const added = flags.device ?? flags.deviceAdd ?? [];
  const removed = flags.deviceRm ?? [];
  if (added.length + removed.length === 0) return undefined;
  const name = HostOptionLabel.devices;
  const own = spec?.TaskTemplate?.ContainerSpec?.Labels;
  const devices = own?.[name] ?? spec?.Labels?.[name] ?? '';
  const dropped = new Set([...added, ...removed].map(hostPathOf));
  const kept = listItems(devices).filter((one) => !dropped.has(hostPathOf(one)));
  return [...kept, ...added].join(',');
}

/**
 * Returns the host path of a `--device` value. A CDI name has no path and may contain colons, so it
 * is returned unchanged.
 */
function hostPathOf(device: string): string {
  return device.startsWith('/') ? device.replace(/:.*/, '') : device;
}
