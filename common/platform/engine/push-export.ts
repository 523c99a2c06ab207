// An engine exports single layers only when it pushes to a registry that claims to have the others.
import type { ExportedImage, LayerSink } from '../../ports/engine-images.ts';
import { isShoalError, ShoalError } from '../../pure/errors.ts';
import {
  type Exported,
  exportLayers,
  type ExportPass,
} from '../../run/image-archive/layer-export.ts';
import { fieldsOf } from '../../run/image-archive/layer-transfer.ts';
import { sha256 } from './layer-digest.ts';
import { listenForPushes, type Push, type PushListener } from './push-listener.ts';

const repository = 'shoal-export';
/** Time for the engine to reach the listener, and to remove the tag. */
const callMs = 10_000;
/** The tag of a killed process goes at this age. */
const staleMs = 3_600_000;

/** Sends a request to an engine, and streams the response. */
export type EngineRequest = (
  request: {
    readonly method: 'GET' | 'POST' | 'DELETE';
    readonly path: string;
    readonly headers?: Readonly<Record<string, string>>;
    readonly body?: unknown;
  },
  signal: AbortSignal,
) => Promise<AsyncIterable<Uint8Array>>;

/** Like `exportLayers`. Undefined if the engine cannot push the image to this process, as from a virtual machine. */
export async function exportByPush(
  engine: EngineRequest,
  image: ExportedImage,
  sink: LayerSink | undefined,
  signal: AbortSignal,
): Promise<Exported | undefined> {
  // The removal of its only tag would remove the image.
  if (!image.isTagged) return undefined;
  using listener = await listenForPushes().catch(() => undefined);
  if (listener === undefined) return undefined;
  const send: Send = async (request, until = AbortSignal.timeout(callMs)) => {
    const chunks: Uint8Array[] = [];
    try {
      for await (const chunk of await engine(request, until))
        if (request.method === 'GET') chunks.push(chunk);
    } catch {
      // The listener shows whether a request has had its effect.
    }
    return Buffer.concat(chunks).toString();
  };
  // On another machine, that port may be a stranger's, who must not get the image.
  await send({ method: 'POST', path: '/auth', body: listener.login });
  if (!listener.isReached) return undefined;
  const name = `${listener.login.serveraddress}/${repository}`;
  const tag = Date.now();
  const tidied = removeStaleTags(send);
  try {
    await send({ method: 'POST', path: `/images/${image.id}/tag?repo=${name}&tag=${tag}` }, signal);
    const path = `/images/${name}/push?tag=${tag}`;
    const pass = pushPass({ send, listener, path, imageId: image.id }, signal);
    return (await exportLayers({ pass, digest: sha256 }, [image], sink))(image);
  } catch (error) {
    if (isShoalError(error, 'corrupt')) return undefined;
    throw error;
  } finally {
    await Promise.all([tidied, send({ method: 'DELETE', path: `/images/${name}:${tag}?force=1` })]);
  }
}

type Send = (request: Parameters<EngineRequest>[0], until?: AbortSignal) => Promise<string>;

function pushPass(
  parts: { send: Send; listener: PushListener; path: string; imageId: string },
  signal: AbortSignal,
): ExportPass {
  const { send, listener, path, imageId } = parts;
  const login = Buffer.from(JSON.stringify(listener.login)).toBase64({ alphabet: 'base64url' });
  return async (visitor) => {
    const failed = new AbortController();
    const push: Push = { imageId, visitor, manifests: [], taken: new Set(), failed };
    listener.push = push;
    const until = AbortSignal.any([signal, failed.signal]);
    await send({ method: 'POST', path, headers: { 'x-registry-auth': login } }, until);
    signal.throwIfAborted();
    const cause: unknown = failed.signal.reason;
    if (isShoalError(cause)) throw cause;
    if (cause !== undefined) throw new ShoalError('corrupt', 'the push broke off', { cause });
    return push.manifests.map(fieldsOf).map((manifest) => ({
      config: manifest.child('config')?.text('digest') ?? '',
      layers: manifest.children('layers').map((one) => ({
        mediaType: one.text('mediaType'),
        digest: one.text('digest'),
        size: one.count('size'),
      })),
    }));
  };
}

async function removeStaleTags(send: Send): Promise<void> {
  const filters = encodeURIComponent(JSON.stringify({ reference: [`*/${repository}`] }));
  const listed = await send({ method: 'GET', path: `/images/json?filters=${filters}` });
  for (const [tag, atMs] of listed.matchAll(/127\.0\.0\.1:\d+\/shoal-export:(\d+)/g))
    if (Date.now() - Number(atMs) > staleMs)
      await send({ method: 'DELETE', path: `/images/${tag}` });
}
