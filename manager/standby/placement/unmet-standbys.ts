import { standbyLabel } from '../../../common/pure/labels/labels.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { StoreView } from '../../store/view.ts';
import { failedPairing } from '../rules/begin.ts';
import { standbyGaps, wantedSizes } from '../rules/wanted.ts';
import { slotsUsing, volumeRow } from '../../volumes/rules/users.ts';
import { offerPairs, openGroups } from './pair-offer.ts';
import type { VolumeHold } from '../../volumes/rules/volume-hold.ts';

type Unmet = Pick<VolumeHold, 'volume' | 'reason' | 'remedy'>;

/** The volumes that lack what their label asks for, and those whose service could not follow a failover. */
export function unmetStandbys(view: StoreView): readonly Unmet[] {
  const sizes = wantedSizes(view);
  const unmet = openGroups(view, sizes).flatMap((names): Unmet[] => {
    const failed = names.find((name) => failedPairing(volumeRow(view, name)));
    const volume = failed ?? names.find((name) => sizes.has(name)) ?? '';
    const remedy = `fix that, and Shoal tries again; or remove the label ${standbyLabel}`;
    const offer = offerPairs(view, { names, sizes });
    if (typeof offer === 'string') return [{ volume, reason: offer, remedy }];
    const reason = `volume ${volume} did not get its standby: ${volumeRow(view, volume)?.operation?.error}`;
    return failed === undefined ? [] : [{ volume, reason, remedy }];
  });
  const paired = view.rows(Table.volumes).filter(({ home }) => home.standby !== undefined);
  const gaps = paired.flatMap(({ id: volume }) =>
    slotsUsing(view, volume)
      .flatMap(({ service }) => standbyGaps(view, service.current.spec, sizes))
      .slice(0, 1)
      .map((gap) => ({ volume, ...gap })),
  );
  return [...unmet, ...gaps];
}
