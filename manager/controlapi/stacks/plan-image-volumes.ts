// What a plan says about the volumes that only an image declares.
import { containerPathOf } from '../../../common/pure/image-volumes.ts';
import { imageVolumesOf, unkeptPathsOf } from '../../volumes/rules/slots.ts';
import type { StoreView } from '../../store/view.ts';
import type { PlanDraft } from './draft.ts';
import type { ServicePlan } from './plan-service.ts';
import type { ImageVolume } from '../../../proto/gen/objects.ts';

/** Names the data that new tasks keep, and asks before they start without it. */
export function checkImageVolumes(
  draft: PlanDraft,
  stored: StoreView,
  services: readonly ServicePlan[],
): void {
  for (const { name, spec, before } of services.filter(({ restarts }) => restarts)) {
    const kept = imageVolumesOf(stored, spec).map(({ target }) => target);
    if (kept.length > 0) {
      const Message = `each replica keeps its own data in ${kept.join(', ')}, a VOLUME of its image; if that data may be lost, declare the path disposable in x-shoal.mounts`;
      draft.warnings.push({ Service: name, Message });
    }
    const had = imageVolumesOf(stored, before?.current.spec ?? { ...spec, task: undefined });
    for (const { target, name: volume } of had) {
      const next = spec.task?.container?.mounts.find((m) => containerPathOf(m.target) === target);
      if (next === undefined || next.source === '' || next.source === volume) continue;
      const Text = `${name} gets ${next.source} at ${target}, in place of ${volume}, whose data is kept but not copied. To copy it, first scale the service to 0 and use "shoal volume export" and "import".`;
      draft.questions.push({ ID: `mount/${name}/${target}`, Text });
    }
    if (before !== undefined && before.current.spec.mode?.mode?.kind !== spec.mode?.mode?.kind)
      askAboutMode(draft, name, had);
    const unkept = before && unkeptPathsOf(stored, before);
    if (unkept === undefined) continue;
    const Text = `${name} loses its data in ${unkept.paths}, a VOLUME of its image. To keep it, first upgrade all managers and the service's nodes.`;
    draft.questions.push({ ID: `image-volume/${name}`, Text });
  }
}

function askAboutMode(draft: PlanDraft, service: string, had: readonly ImageVolume[]): void {
  for (const { target, name } of had) {
    const Text = `In its new mode, ${service} starts without its data in ${target}, a VOLUME of its image. That data stays in ${name}.`;
    draft.questions.push({ ID: `mode-volume/${service}/${target}`, Text });
  }
}
