import type { ImageAnswer } from '../../proto/ports/stack-api.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { newPlatform, type Platform } from '../../proto/gen/specs.ts';
import { JsonFields } from '../../common/pure/text/json-fields.ts';
import type { Call } from './call.ts';
import { decodeJson } from './engine-calls.ts';
import type { RegistryLookups } from './registry-lookups.ts';
import { isRegistryRefusal } from '../../common/pure/images/registry-auth.ts';

/** The minor API version that introduced `/distribution`. */
const distributionSinceMinor = 30;

/** Asks an image's registry for its digest and platforms, through this node's engine. */
export async function lookUpImage(
  registries: RegistryLookups,
  call: Call,
  { image, registryAuth }: { readonly image: string; readonly registryAuth: string },
  isPull = false,
): Promise<ImageAnswer> {
  const request = {
    ...call.request,
    method: 'GET',
    path: `/distribution/${image}/json`,
    query: new URLSearchParams(),
    headers: new Map(registryAuth === '' ? [] : [['x-registry-auth', registryAuth]]),
  };
  try {
    const minor = Math.max(call.minor, distributionSinceMinor);
    const answer = await registries.ask({ ...call, minor, request }, image, isPull);
    const body = new JsonFields(decodeJson(answer));
    const digest = body.child('Descriptor')?.text('digest') ?? '';
    if (answer.status === 200 && digest !== '')
      return { kind: 'found', digest, platforms: platformsOf(body) };
    const why = body.text('message').replaceAll(/\s+/g, ' ').trim();
    if (!isRegistryRefusal(answer.status, why)) return unpinned(image, why);
    return {
      kind: 'missing',
      message: `the image ${image} cannot be pulled (${why})`,
      missingImage: image,
    };
  } catch (error) {
    call.context.signal.throwIfAborted();
    if (!isShoalError(error)) throw error;
    return unpinned(image, error.message);
  }
}

function unpinned(image: string, why: string): ImageAnswer {
  return {
    kind: 'unpinned',
    message: `the image ${image} cannot be looked up (${why})`,
    missingImage: image,
  };
}

/**
 * Attestations have the platform `unknown`. A node that runs 32-bit ARM images reports another name, such as `armv7l`. Like the Docker
 * client, this then allows every architecture, but not if that would put the image on x86 nodes that cannot run it.
 */
export function platformsOf(body: JsonFields): Platform[] {
  const all = body
    .children('Platforms')
    .map((one) => newPlatform({ os: one.text('os'), architecture: one.text('architecture') }))
    .filter(({ os }) => os !== 'unknown');
  const arm = all.some(({ architecture }) => architecture === 'amd64') ? [''] : ['armv7l', 'arm64'];
  return all.flatMap((one) =>
    one.architecture === 'arm' ? arm.map((architecture) => ({ ...one, architecture })) : one,
  );
}
