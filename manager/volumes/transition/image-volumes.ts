// What a plan says about the volumes that only an image declares.
import { containerPathOf } from '../../../common/pure/image-volumes.ts';
import { imageVolumesOf, unkeptPathsOf } from '../rules/slots.ts';
import type { Finding, Transition } from './transition.ts';
import type { ImageVolume } from '../../../proto/gen/objects.ts';

/** Names the data that new tasks keep, and asks before they start without it. */
export function* imageVolumes({ view, services }: Transition): Iterable<Finding> {
  for (const { name, spec, before } of services.filter(({ restarts }) => restarts)) {
    const kept = imageVolumesOf(view, spec).map(({ target }) => target);
    if (kept.length > 0) {
      const text = `each replica keeps its own data in ${kept.join(', ')}, a VOLUME of its image; if that data may be lost, declare the path disposable in x-shoal.mounts`;
      yield { effect: 'warn', service: name, text };
    }
    const had = imageVolumesOf(view, before?.current.spec ?? { ...spec, task: undefined });
    for (const { target, name: volume } of had) {
      const next = spec.task?.container?.mounts.find((m) => containerPathOf(m.target) === target);
      if (next === undefined || next.source === '' || next.source === volume) continue;
      const text = `${name} gets ${next.source} at ${target}, in place of ${volume}, whose data is kept but not copied. To copy it, first scale the service to 0 and use "shoal volume export" and "import".`;
      yield { effect: 'ask', service: name, id: `mount/${name}/${target}`, text };
    }
    if (before !== undefined && before.current.spec.mode?.mode?.kind !== spec.mode?.mode?.kind)
      yield* askAboutMode(name, had);
    const unkept = before && unkeptPathsOf(view, before);
    if (unkept === undefined) continue;
    const text = `${name} loses its data in ${unkept.paths}, a VOLUME of its image. To keep it, first upgrade all managers and the service's nodes.`;
    yield { effect: 'ask', service: name, id: `image-volume/${name}`, text };
  }
}

function* askAboutMode(service: string, had: readonly ImageVolume[]): Iterable<Finding> {
  for (const { target, name } of had) {
    const text = `In its new mode, ${service} starts without its data in ${target}, a VOLUME of its image. That data stays in ${name}.`;
    yield { effect: 'ask', service, id: `mode-volume/${service}/${target}`, text };
  }
}
