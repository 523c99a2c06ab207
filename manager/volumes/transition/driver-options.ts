// An engine ignores a mount's driver and options if it already has a volume of that name.
import { optionsChecksum } from '../../../common/pure/volumes/volume-options.ts';
import { MountType, type Mount } from '../../../proto/gen/specs.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import { mountsOf } from '../../stacks/data/rules/data-record.ts';
import type { StoreView } from '../../store/view.ts';
import { copiesOf } from '../rules/copies.ts';
import { membersOf, type DataFinding, type Transition } from './transition.ts';

/** Refuses options that would not be applied. Shoal does not create the volume again, because other options may lead to other data. */
export function* changedDrivers(transition: Transition): Iterable<DataFinding> {
  const { view, kind } = transition;
  if (kind !== 'deploy' && kind !== 'update') return;
  for (const { name: service, spec, before } of membersOf(transition)) {
    for (const mount of mountsOf(spec).filter(definesVolume)) {
      const { source } = mount;
      const old = mountsOf(before?.current.spec).find((one) => one.source === source);
      if (old && driverOf(old) === driverOf(mount)) continue;
      if (!existsOtherwise(view, mount, old)) continue;
      const how =
        kind === 'deploy'
          ? `set "name: ${source}-2" for the volume, and deploy again`
          : `mount it under a new name, such as ${source}-2`;
      const text = `the volume ${source} exists with another driver or other options, and a volume cannot be changed: to apply them, ${how}`;
      yield { effect: 'refuse', service, text };
    }
  }
}

/** False for an external volume, which is mounted as it is. */
function definesVolume(mount: Mount): boolean {
  const { type, source, volumeDriver, volumeDriverOptions, volumeLabels } = mount;
  if (type !== MountType.volume || source === '') return false;
  return (
    volumeLabels.has(stackNamespaceLabel) || volumeDriver !== '' || volumeDriverOptions.size > 0
  );
}

/** A node reports the options of a local volume with a device. For any other volume, those of the `old` mount stand in. */
function existsOtherwise(view: StoreView, mount: Mount, old: Mount | undefined): boolean {
  const { source, volumeDriverOptions: options } = mount;
  const isKnownOtherwise = old !== undefined && definesVolume(old);
  const isPlain = ['', 'local'].includes(mount.volumeDriver) && !options.has('device');
  if (copiesOf(view, source).length > 0 && (!isPlain || isKnownOtherwise)) return true;
  const isTemplate = options.values().some((value) => value.includes('{{'));
  return view.nodes().some(({ status }) => {
    const { deviceVolumes = [], deviceOptions } = status.description?.volumes ?? {};
    const checksum = isTemplate ? undefined : deviceOptions?.get(source);
    if (checksum === undefined) return deviceVolumes.includes(source) && isKnownOtherwise;
    // A project may declare a volume without options, and leave its creation to a person.
    return checksum !== optionsChecksum(options) && (!isPlain || isKnownOtherwise);
  });
}

function driverOf({ volumeDriver, volumeDriverOptions }: Mount): string {
  return `${volumeDriver || 'local'} ${optionsChecksum(volumeDriverOptions)}`;
}
