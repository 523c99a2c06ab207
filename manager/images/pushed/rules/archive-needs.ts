import { digestOf } from '../../../../common/pure/images/image-reference.ts';
import { asId } from '../../../../common/pure/ids.ts';
import type { Release } from '../../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../../proto/gen/specs.ts';
import { healthOf } from '../../../lifecycle/node-health.ts';
import type { ImageNeed } from '../../../orchestrator/update/image-needs.ts';
import type { NodeRow } from '../../../store/rows.ts';
import type { PartRow } from '../../../store/tables/stacks.ts';
import type { StoreView } from '../../../store/view.ts';
import { versionsWithId } from '../../../backups/cluster/rules/contents.ts';
import { isMember } from '../../../stacks/rules/stack.ts';

/** The share of a release's timeout that it waits for an archive. It then continues without one. */
const waitShare = 0.25;

/** The holder on which a release archives an image. The leader's plan prefers the same node, so that no third archive arises. */
export function firstArchiver(view: StoreView, imageId: string): NodeRow | undefined {
  const [version] = versionsWithId(view, imageId);
  return version?.holders
    .flatMap((id) => view.node(asId(id)) ?? [])
    .find((one) => healthOf(one) === 'healthy');
}

/** A running container protects a pushed image from a prune until it is archived. If the release starts none, a holder archives the image first. */
export function archiveNeeds(
  view: StoreView,
  { release, parts, spec }: { release: Release; parts: readonly PartRow[]; spec: ServiceSpec },
): readonly ImageNeed[] {
  const { image = '', pushedImage = false } = spec.task?.container ?? {};
  const keepsRunning = ({ spec: { service } }: PartRow): boolean => {
    const mode = service?.mode?.mode;
    const hasTasks =
      mode?.kind === 'replicated' ? mode.value.replicas > 0 : mode?.kind === 'global';
    return hasTasks && digestOf(service?.task?.container?.image ?? '') === digestOf(image);
  };
  if (!pushedImage || parts.filter(isMember).some(keepsRunning)) return [];
  const [version] = versionsWithId(view, digestOf(image));
  const node = firstArchiver(view, digestOf(image));
  if (version === undefined || node === undefined) return [];
  const archive = {
    sizeBytes: version.sizeBytes,
    waitMs: Math.ceil(release.timeoutMs * waitShare),
  };
  const key = `${release.id}/${node.id}/${image}`;
  return [{ key, nodeId: node.id, spec, isRequired: false, archive }];
}
