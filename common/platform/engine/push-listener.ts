// The part of a registry that takes one engine's pushes of one image. It listens on loopback, needs a password, and serves no content.
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';

import type { BlobVisitor } from '../../run/image-archive/layer-export.ts';
import { watched } from '../../run/image-archive/layer-transfer.ts';
import { sha256 } from './layer-digest.ts';

/** The state of one push. */
export interface Push {
  readonly imageId: string;
  readonly visitor: BlobVisitor;
  readonly manifests: Uint8Array[];
  readonly taken: Set<string>;
  /** Aborts with the visitor's error. */
  readonly failed: AbortController;
}

export interface PushListener extends Disposable {
  readonly login: Readonly<Record<'serveraddress' | 'username' | 'password', string>>;
  /** True once a request has had the password. */
  isReached: boolean;
  push?: Push;
}

export async function listenForPushes(): Promise<PushListener> {
  const server = process.getBuiltinModule('node:http').createServer({ requestTimeout: 0 });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const serveraddress = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const listener: PushListener = {
    login: { serveraddress, username: 'shoal', password: randomUUID() },
    isReached: false,
    [Symbol.dispose]: () => server.close().closeAllConnections(),
  };
  const secret = sha256(
    new TextEncoder().encode(`Basic ${btoa(`shoal:${listener.login.password}`)}`),
  );
  server.on('request', (request, response) => {
    const { push } = listener;
    response.setHeader('docker-distribution-api-version', 'registry/2.0');
    if (sha256(new TextEncoder().encode(request.headers.authorization ?? '')) !== secret) {
      response.writeHead(401, { 'www-authenticate': 'Basic realm="shoal"' }).end();
      return;
    }
    listener.isReached = true;
    reply(request, push).then(
      ([status, headers]) => response.writeHead(status, headers).end(),
      (error: unknown) => push?.failed.abort(error),
    );
  });
  return listener;
}

async function reply(
  request: IncomingMessage,
  push: Push | undefined,
): Promise<[number, OutgoingHttpHeaders?]> {
  const { method, headers } = request;
  const { pathname: location, searchParams } = new URL(request.url ?? '', 'http://listener');
  const [kind, name = ''] = location.split('/').slice(3);
  if (push === undefined || kind === undefined) return [200];
  if (kind === 'manifests') {
    if (method !== 'PUT') return [404];
    const manifest = Buffer.concat((await request.toArray()) as Uint8Array[]);
    push.manifests.push(manifest);
    return [201, { 'docker-content-digest': sha256(manifest) }];
  }
  if (method === 'HEAD') {
    // The classic store names an image by its config, and the containerd store says what it asks for.
    const isConfig = name === push.imageId || /\.v1\+json/.test(headers.accept ?? '');
    if (!push.taken.has(name) && push.visitor.wants(name, isConfig)) return [404];
    return [200, { 'content-length': 1, 'docker-content-digest': name }];
  }
  if (method === 'POST') return [202, { location: `${location}1`, 'docker-upload-uuid': 1 }];
  let size = 0;
  await push.visitor.take(watched(request, (bytes) => (size += bytes)));
  const digest = searchParams.get('digest');
  if (digest === null) return [202, { location, range: `0-${size - 1}`, 'docker-upload-uuid': 1 }];
  push.taken.add(digest);
  return [201, { 'docker-content-digest': digest }];
}
