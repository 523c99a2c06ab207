import { canonicalTag } from '../../../common/pure/images/image-reference.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { spareNeeds } from '../../images/placement/rules/spare-needs.ts';
import { pinnedImage } from '../../images/rules/image-pin.ts';
import { serviceSubject } from '../problems/finding.ts';
import type { RiskFinding, RiskSources } from './finding.ts';

/** Services whose image the leader has failed to bring to a second node. */
export function spareImageRisks({ view }: RiskSources): readonly RiskFinding[] {
  return view.services().flatMap((service) => {
    const { spec } = service.current;
    const row = view.row(Table.pulledImages, pinnedImage(view, spec));
    if (!row?.status.obstacle) return [];
    const holders = view.nodes().filter(({ id }) => row.status.holders.includes(id));
    if (spareNeeds(view, service).every(({ suits }) => holders.some(suits))) return [];
    return {
      kind: 'image-no-spare',
      subject: serviceSubject(service),
      instance: service.id,
      cause: `no node that could take over service ${spec.name} is known to have its image ${canonicalTag(row.id)}: ${row.status.obstacle}`,
      remedy:
        'fix the cause, and the cluster tries again, or run "docker pull" on such a node; if no registry has the image, run "shoal push --from NODE IMAGE" and deploy again',
    };
  });
}
