import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { splitImageReference } from '../../common/pure/images/image-reference.ts';
import type { Log } from '../../common/ports/log.ts';
import {
  newPlacement,
  type Platform,
  type ServiceSpec,
  type TaskSpec,
} from '../../proto/gen/specs.ts';
import { JsonFields } from '../../common/pure/text/json-fields.ts';
import type { Call } from './call.ts';
import { decodeJson } from './engine-calls.ts';
import { booleanParameter } from './query.ts';
import type { RegistryLookups } from './registry-lookups.ts';
import { lookUpImage, platformsOf } from './release-images.ts';

/**
 * From this minor API version on, clients resolve the image digest themselves, unless the user
 * turned that off.
 */
const clientPinsSinceMinor = 30;

export interface PinnedSpec {
  readonly spec: ServiceSpec;
  readonly warnings: readonly string[];
}

/** True if the client asks the server to do the lookup that the Docker CLI does for `--image`. */
export function resolvesImage({ request }: Call): boolean {
  return booleanParameter(request.query, 'resolveImage');
}

/** Pins a service's image to a digest, for old clients that leave this to the server, and for those that ask with `resolveImage`. */
export class ImagePinning {
  readonly #registries: RegistryLookups;
  readonly #log: Log;

  constructor(registries: RegistryLookups, log: Log) {
    this.#registries = registries;
    this.#log = log;
  }

  /**
   * Returns `spec` with its image pinned to a digest. If the registry lookup fails, returns it
   * unchanged with a warning, as swarm mode does.
   */
  async pin(call: Call, spec: ServiceSpec): Promise<PinnedSpec> {
    const container = spec.task?.container;
    // A stack token's tag may be one that it has pushed, or one for which it must not use the cluster's login.
    const isWanted =
      !call.context.scope && (call.minor < clientPinsSinceMinor || resolvesImage(call));
    if (!isWanted || spec.task === undefined || container === undefined)
      return { spec, warnings: [] };
    if (resolvesImage(call) && /^[\w.:/[\]-]+@sha256:[\da-f]{64}$/.test(container.image)) {
      // A pushed image is in no registry, and gets its platform at admission.
      const answer = await lookUpImage(this.#registries, call, container);
      const task = withPlatforms(spec.task, answer.kind === 'found' ? answer.platforms : []);
      return { spec: { ...spec, task }, warnings: [] };
    }
    // An image with a digest is pinned already, and admission refuses a malformed one.
    if (!/^[\w.:/[\]-]+$/.test(container.image)) return { spec, warnings: [] };
    try {
      const { image, platforms } = await this.#pinned(
        call,
        container.image,
        container.registryAuth,
      );
      const task = resolvesImage(call) ? withPlatforms(spec.task, platforms) : spec.task;
      return {
        spec: { ...spec, task: { ...task, container: { ...container, image } } },
        warnings: [],
      };
    } catch (error) {
      call.context.signal.throwIfAborted();
      if (!isShoalError(error)) throw error;
      this.#log.at('warn', 'image cannot be looked up on its registry', { error });
      return { spec, warnings: [unpinned(container.image)] };
    }
  }

  async #pinned(
    call: Call,
    image: string,
    registryAuth: string,
  ): Promise<{ readonly image: string; readonly platforms: readonly Platform[] }> {
    const { name, tag } = splitImageReference(image);
    const headers = registryAuth === '' ? [] : [['x-registry-auth', registryAuth] as const];
    const request = {
      ...call.request,
      method: 'GET',
      path: `/distribution/${name}:${tag}/json`,
      query: new URLSearchParams(),
      headers: new Map(headers),
    };
    const lookup = { ...call, minor: clientPinsSinceMinor, request };
    const answer = await this.#registries.ask(lookup, image);
    const body = new JsonFields(decodeJson(answer));
    const digest = answer.status === 200 ? (body.child('Descriptor')?.text('digest') ?? '') : '';
    if (digest !== '') return { image: `${name}:${tag}@${digest}`, platforms: platformsOf(body) };
    throw new ShoalError('engineRefused', body.text('message'));
  }
}

/** Replaces the old image's platforms, if the new one's are known. */
function withPlatforms(task: TaskSpec, platforms: readonly Platform[]): TaskSpec {
  if (platforms.length === 0) return task;
  return { ...task, placement: newPlacement({ ...task.placement, platforms }) };
}

function unpinned(image: string): string {
  return `image ${image} could not be accessed on a registry to record\nits digest. Each node will access ${image} independently,\npossibly leading to different nodes running different\nversions of the image.\n`;
}
