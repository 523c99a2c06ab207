import type { ClusterApi } from '../../proto/ports/cluster-api.ts';
import { hasCredentials } from '../../common/pure/images/registry-auth.ts';
import type { Call } from './call.ts';
import type { EngineAnswer } from './engine-calls.ts';
import type { ApiParts } from './parts.ts';
import { encodeText } from './reply.ts';

const authHeader = 'x-registry-auth';

/** What a manager adds to a digest lookup: the cluster's pushed images and registry logins. */
export class ClusterLookups {
  readonly #parts: Pick<ApiParts, 'control'>;

  constructor(parts: Pick<ApiParts, 'control'>) {
    this.#parts = parts;
  }

  /** The `/distribution` response for a pushed image, with its id as the digest; undefined for other images. */
  async pushed({ context }: Call, image: string): Promise<EngineAnswer | undefined> {
    const version = await this.#cluster()?.images.resolve(context, image);
    if (version === undefined) return undefined;
    const { imageId: digest, sizeBytes: size, platform } = version;
    const body = {
      Descriptor: { mediaType: 'application/vnd.docker.container.image.v1+json', digest, size },
      Platforms: [{ architecture: platform?.architecture, os: platform?.os }],
    };
    const headers = new Map([['content-type', 'application/json']]);
    return { status: 200, headers, body: encodeText(JSON.stringify(body)) };
  }

  /** Adds the cluster's login for the image's registry, unless the client sent its own. */
  withLogin(call: Call, image: string): Call {
    const { request } = call;
    if (hasCredentials(request.headers.get(authHeader) ?? '')) return call;
    const auth = this.#cluster()?.logins.authFor(image) ?? '';
    if (auth === '') return call;
    const headers = new Map(request.headers).set(authHeader, auth);
    return { ...call, request: { ...request, headers } };
  }

  #cluster(): ClusterApi | undefined {
    const { control } = this.#parts;
    return control.facts().controlAvailable ? control.cluster() : undefined;
  }
}
