import { expect, test } from 'vitest';

import { DaemonError } from '../../../../cli/commands/context.ts';
import { ImageSender } from '../../../../cli/commands/images/build/image-sender.ts';

const refuse = (status, text) => () => Promise.reject(new DaemonError(status, text));

test.each([
  ['has lost', refuse(404, 'No such image'), /app has gone from the local engine.*deploy again/],
  ['still has', async () => ({}), /reference does not exist/],
  ['cannot inspect', refuse(500, 'busy'), /reference does not exist/],
])('a failed export of an image that the engine %s', async (_, inspect, message) => {
  const engine = {
    call: async ({ path }) => (path.startsWith('/images/') ? await inspect() : {}),
    stream: refuse(500, 'reference does not exist'),
  };
  await using sender = new ImageSender({ context: { api: {} }, docker: {} });
  const image = { id: 'sha256:1', layers: [] };
  const push = { engine, image, tag: 'app', stack: 'shop', isAdmin: false };
  await expect(sender.push(push, new AbortController().signal)).rejects.toThrow(message);
});
