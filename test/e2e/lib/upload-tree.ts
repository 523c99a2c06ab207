import { expect } from 'vitest';

import { callSocket } from '../../../deploy/quickstart/socket-http.ts';
import type { Host } from '../../integration/testbed/host.ts';
import { treeOf } from '../../lib/trees.ts';

/** Uploads a tree through the daemon of `host`, and returns its hash. */
export async function uploadTree(host: Host, ...tree: Parameters<typeof treeOf>): Promise<string> {
  const { hash, archive } = treeOf(...tree);
  const request = { method: 'POST', path: `/shoal/trees/${hash}/upload`, limitMs: 50_000 } as const;
  const { socketPath } = host.node;
  expect(await callSocket({ ...request, socketPath, body: Buffer.from(archive) })).toMatchObject({
    status: 204,
  });
  return hash;
}
