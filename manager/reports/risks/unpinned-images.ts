import { unpinnedText } from '../../images/rules/image-pin.ts';
import { serviceSubject } from '../problems/finding.ts';
import type { RiskFinding, RiskSources } from './finding.ts';

/** Services whose image the leader has failed to pin. */
export function unpinnedImageRisks({ view }: RiskSources): readonly RiskFinding[] {
  return view.services().flatMap((service) => {
    const text = unpinnedText(view, service.current.spec);
    if (text === undefined) return [];
    return {
      kind: 'image-unpinned',
      subject: serviceSubject(service),
      instance: service.id,
      cause: `service ${service.current.spec.name}: ${text}`,
      remedy:
        'fix the cause, and the cluster pins the running image; or run "shoal deploy --pull", which restarts the service with the newest one',
    };
  });
}
