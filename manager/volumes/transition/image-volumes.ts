// What a plan says about the volumes that only an image declares.
import { imageOf } from '../../images/rules/image-fetch.ts';
import { imageVolumesOf, unkeptPathsOf } from '../rules/slots.ts';
import { declaredPaths, type DataFinding, type Transition } from './transition.ts';

/** Names the data that new tasks keep, and asks before they start without it. */
export function* imageVolumes(transition: Transition): Iterable<DataFinding> {
  const { view, services } = transition;
  for (const { name, spec, before } of services.filter(({ restarts }) => restarts)) {
    const declared = declaredPaths(transition, spec);
    const kept = imageVolumesOf(view, spec)
      .map(({ target }) => target)
      .filter((path) => declared?.includes(path) !== false);
    const isSure =
      declared !== undefined || (before && imageOf(before.current.spec) === imageOf(spec));
    if (kept.length > 0) {
      const text = `each replica keeps its own data in ${kept.join(', ')}, ${isSure ? '' : 'if that is still '}a VOLUME of its image; if that data may be lost, declare the path disposable in x-shoal.mounts`;
      yield { effect: 'warn', service: name, text };
    }
    const unkept = before && unkeptPathsOf(view, before);
    if (unkept === undefined) continue;
    const text = `${name} loses its data in ${unkept.paths}, a VOLUME of its image. To keep it, wait until the service's nodes have connected and reported that volume.`;
    yield { effect: 'ask', service: name, id: `image-volume/${name}`, text };
  }
}
