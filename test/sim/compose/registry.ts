import type { EngineImages } from '../../../common/ports/engine-images.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { FakeEngineHttp } from '../../lib/api-fixture.ts';
import type { FakeEngine } from '../../lib/fakes/engine/fake-engine.ts';
import { familiarReference } from '../../lib/fakes/engine/program.ts';
import type { Defect } from '../../walk/project.ts';
import { override } from '../planted/override.ts';
import { composeImages, digestOf } from './images.ts';

interface Build {
  readonly tag: string;
  readonly digest: string;
  readonly defect?: Defect | undefined;
}

/** The registry of a walk's images. Its tags can move, but a pull without a digest always gets a tag's first image. */
export class Registry {
  /** Called for each lookup that no API request has made. */
  askedInBackground: (reference: string) => void = () => undefined;
  /** While false, a request's lookup first returns a bad tag to its last good image, so that only updates meet bad images. */
  servesBadImages = false;
  readonly #engines: readonly FakeEngine[];
  /** Oldest first. */
  readonly #builds: Build[] = composeImages.map(({ reference: tag }) => ({
    tag,
    digest: digestOf(tag),
  }));

  constructor(engines: readonly FakeEngine[]) {
    this.#engines = engines;
  }

  publish(tag: string, defect?: Defect, database?: string): void {
    const digest = digestOf(`${tag} ${this.#builds.length}`);
    const reference = `${tag.split(':')[0]}@${digest}`;
    const first = composeImages.find((one) => one.reference === tag);
    this.#builds.push({ tag, digest, defect });
    for (const engine of this.#engines)
      engine.addImage({ ...first, reference, repoDigests: [reference], database });
  }

  /** Finds an image by its digest, or else by its tag. Undefined for a built one. */
  find(reference: string): Build | undefined {
    const [tag, digest] = familiarReference(reference).split('@');
    return this.#builds.findLast((one) => (digest ? one.digest === digest : one.tag === tag));
  }

  defectOf(image: string): Defect | undefined {
    return image.includes('@') ? this.find(image)?.defect : undefined;
  }

  /** Adds the registry to a node's port for images. The vetoes of its engine can refuse a lookup. */
  imagesOf(engine: FakeEngine, images: EngineImages): EngineImages {
    return override(images, {
      lookUp: async (reference) => {
        // A plan's lookup through a worker fails like the manager's own, until the image runs.
        if (this.#isSilent(reference) && !this.#runs(reference))
          throw new ShoalError('unavailable', 'i/o timeout');
        this.askedInBackground(reference);
        const refusal = engine.refusal('lookup', reference);
        const build = this.find(reference);
        if (refusal || !build) return { refusal: refusal?.message ?? 'manifest unknown' };
        return { digest: build.digest, architectures: [] };
      },
      // Each publication also brings a version, which the schedule must mention and never apply.
      listTags: async (reference) => {
        const refusal = engine.refusal('lookup', reference);
        if (refusal) throw new ShoalError('unavailable', refusal.message);
        return this.#builds.filter(({ tag }) => tag === reference).map((_, at) => `${at + 1}`);
      },
      describeBuild: async (reference, signal) => {
        const { RepoDigests, Database } = await engine.inspectImage(reference, signal);
        const database = Database ?? (RepoDigests[0]?.startsWith('store@') ? 'Redis 7.4' : '');
        return { created: '', database, fingerprint: RepoDigests.join() };
      },
    });
  }

  /** The engine's HTTP API, through which requests look images up. */
  httpOf(engine: FakeEngine): FakeEngineHttp {
    const http = new FakeEngineHttp();
    return override(http, {
      request: (request, signal) => {
        const [path, tag] = /\/distribution\/(.+)\/json/.exec(request.path) ?? [];
        if (path) http.json(path, ...this.#respond(engine, tag));
        return http.request(request, signal);
      },
    });
  }

  /** The leader has to pin this image after its deploy. Later, the error would refuse every update. */
  #isSilent(tag: string): boolean {
    return tag === 'worker:1' && this.#builds.length === composeImages.length;
  }

  #runs(tag: string): boolean {
    return this.#engines.some((one) => one.containers().some(({ body }) => body.Image === tag));
  }

  #respond(engine: FakeEngine, tag: string): [body: object, status: number] {
    const refusal = engine.refusal('lookup', tag);
    const builds = this.#builds;
    if (refusal || !this.find(tag))
      return [{ message: refusal?.message ?? 'manifest unknown' }, 404];
    if (this.#isSilent(tag)) return [{ message: 'i/o timeout' }, 500];
    if (this.find(tag).defect && !this.servesBadImages)
      builds.push(builds.findLast((one) => one.tag === tag && !one.defect));
    return [{ Descriptor: { digest: this.find(tag).digest }, Platforms: [] }, 200];
  }
}
