// Lets the vetoes of a node's engine refuse its lookups in the registry.
import type { EngineImages } from '../../../common/ports/engine-images.ts';
import type { FakeEngineHttp } from '../../lib/api-fixture.ts';
import type { FakeEngine } from '../../lib/fakes/engine/fake-engine.ts';
import { override } from '../planted/override.ts';

export function vetoedImages(engine: FakeEngine, images: EngineImages): EngineImages {
  return override(images, {
    lookUp: (image, ...rest) =>
      engine.refusal('lookup', image) ? Promise.resolve(undefined) : images.lookUp(image, ...rest),
  });
}

export function vetoedHttp(engine: FakeEngine, http: FakeEngineHttp): FakeEngineHttp {
  return override(http, {
    request: (request, signal) => {
      const image = /\/distribution\/(.+)\/json/.exec(request.path)?.[1];
      const refusal = image && engine.refusal('lookup', image);
      if (!refusal) return http.request(request, signal);
      const body = Buffer.from(JSON.stringify({ message: refusal.message }));
      return Promise.resolve({ status: 404, headers: new Map(), body });
    },
  });
}
