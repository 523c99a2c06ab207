import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { showsHost } from '../../../common/pure/volumes/volume-options.ts';
import { MountType, type Mount, type ServiceSpec } from '../../../proto/gen/specs.ts';

/** Why a rehearsal does not start the service, and the way out. Undefined unless it writes to a volume outside its node. */
export function whyNotRehearsed({ name, task }: ServiceSpec): string | undefined {
  const mount = task?.container?.mounts.find((one) => !one.readOnly && isNetworkVolume(one));
  return (
    mount &&
    `a rehearsal does not start ${name}, because the original may write to its volume ${mount.source || mount.target} too: to start it without that volume, run "shoal service update --mount-rm ${shellQuote(mount.target)} ${name}"`
  );
}

function isNetworkVolume({ type, volumeDriver, volumeDriverOptions: options }: Mount): boolean {
  if (type !== MountType.volume) return false;
  if (!['', 'local'].includes(volumeDriver)) return true;
  return (
    options.has('device') &&
    options.get('type') !== 'tmpfs' &&
    !showsHost(Object.fromEntries(options))
  );
}
