// The mounts that `volumes_from` adds to a task. Its spec cannot list them all: only a node knows the volumes of an image.
import { containerPathOf } from '../../../common/pure/volumes/image-volumes.ts';
import { MountType, type Mount, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import { isOpenToOperators } from '../../specs/services/privileged.ts';
import { sharedServices } from '../../specs/services/shares.ts';
import type { StoreView } from '../../store/view.ts';
import { withImageMounts } from './slots.ts';

export interface BorrowedMount {
  readonly mount: Mount;
  readonly lender: ServiceSpec;
}

export function borrowsVolumes({ task }: ServiceSpec): boolean {
  return task?.container?.shares.some(({ kind }) => kind === 'volumes') === true;
}

/** Lists the mounts of other services at the paths where `spec` has none. A later service wins a path. */
export function borrowedMounts(view: StoreView, spec: ServiceSpec): readonly BorrowedMount[] {
  if (!borrowsVolumes(spec)) return [];
  const taken = new Set(pathsOf(spec));
  const seen = new Set([spec.name]);
  const found: BorrowedMount[] = [];
  const visit = (borrower: ServiceSpec, isReadOnly: boolean): void => {
    for (const { service, share } of sharedServices(view, borrower).toReversed()) {
      const lender = withImageMounts(view, service.current.spec);
      if (share.kind !== 'volumes' || seen.has(lender.name) || !mayBorrow(view, spec, lender))
        continue;
      seen.add(lender.name);
      for (const mount of lender.task?.container?.mounts.filter(isLent) ?? []) {
        if (taken.has(containerPathOf(mount.target))) continue;
        const readOnly = isReadOnly || share.readOnly || mount.readOnly;
        found.push({ mount: { ...mount, readOnly }, lender });
      }
      for (const path of pathsOf(lender)) taken.add(path);
      visit(lender, isReadOnly || share.readOnly);
    }
  };
  visit(spec, false);
  return found;
}

function pathsOf({ task }: ServiceSpec): string[] {
  const { mounts = [], trees = [] } = task?.container ?? {};
  return [...mounts, ...trees].map(({ target }) => containerPathOf(target));
}

/** The node finds the other volumes in the lender's container. */
export function isLent({ type, source }: Mount): boolean {
  return type !== MountType.tmpfs && source !== '' && !source.includes('{{');
}

function mayBorrow(view: StoreView, spec: ServiceSpec, lender: ServiceSpec): boolean {
  if (!spec.operatorShares) return true;
  return (
    isOpenToOperators(view, lender) &&
    spec.labels.get(stackNamespaceLabel) === lender.labels.get(stackNamespaceLabel)
  );
}
