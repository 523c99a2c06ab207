import { isTargetOf } from '../../../../common/pure/docker/share-targets.ts';
import type { ServiceSpec, Share } from '../../../../proto/gen/specs.ts';
import { deployedStack } from '../../rules/deployed.ts';
import { sharesOf, sharingServices } from '../../../specs/services/shares.ts';
import type { StoreView } from '../../../store/view.ts';
import { activeRelease, partsOf } from '../../rules/stack.ts';

/** The names of the services that run in the network namespace of `spec`, or will once its release has written them. */
export function networkGuests(view: StoreView, spec: ServiceSpec): ReadonlySet<string> {
  const release = activeRelease(deployedStack(view, spec));
  const others = [
    ...sharingServices(view).map(({ current }) => current.spec),
    ...(release ? partsOf(view, release).flatMap((part) => part.spec.service ?? []) : []),
  ];
  const joins = (share: Share): boolean => share.kind === 'network' && isTargetOf(share, spec);
  return new Set(
    others.filter((one) => !one.oneOff && sharesOf(one).some(joins)).map(({ name }) => name),
  );
}
