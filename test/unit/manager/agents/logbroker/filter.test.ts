// Filters logs by text and end time, with nodes that know the filter and with nodes that do not.
import { afterEach, beforeEach, expect, test } from 'vitest';

import { decodeUtf8 } from '../../../../../common/pure/utf8.ts';
import { liveDelayMs } from '../../../../../manager/agents/logbroker/line-merge.ts';
import { containerOf, LogRig } from '../../../../lib/worker/log-rig.ts';

let rig: LogRig;
/** The lines that each node has sent to the manager. */
let sent: Record<string, string[]>;

/** Records a node's lines. A node of 0.2.0 drops the fields of the filter when it decodes an order. */
function reconnect(node, isOld) {
  rig.at(node).disconnect();
  rig.at(node).connect((channel) => ({
    unary(method, request, options) {
      sent[node].push(...request.lines.map(({ text }) => decodeUtf8(text).trimEnd()));
      return channel.unary(method, request, options);
    },
    async *serverStream(method, request, options) {
      for await (const message of channel.serverStream(method, request, options)) {
        const value = { ...message.order?.value, text: '', until: '' };
        yield isOld && message.order?.kind === 'start'
          ? { ...message, order: { kind: 'start', value } }
          : message;
      }
    },
  }));
}

async function write(...texts) {
  for (const text of texts)
    for (const [node, task] of [
      ['one', 'new'],
      ['two', 'old'],
    ]) {
      await rig.clock.advance(1);
      rig.at(node).engine.write(containerOf(task), text);
    }
}

beforeEach(async () => {
  rig = new LogRig();
  sent = { one: [], two: [] };
  reconnect('one', false);
  reconnect('two', true);
  await rig.task('new', 'one');
  await rig.task('old', 'two');
});

afterEach(async () => {
  await rig[Symbol.asyncDispose]();
});

test('old and new nodes give the same matches, and a new node sends nothing else', async () => {
  const matches = ['ÄRGER a.*', '\u001b[31märger\u001b[0m A.* again'];
  await write('ärger abc', ...matches);
  const until = new Date(rig.clock.wallMs()).toISOString().replace('Z', '000000Z');
  await write('ärger a.* too late', 'later', 'latest');
  const client = await rig.read({ filter: { text: 'Ärger a.*', until } });
  expect(client.texts).toEqual(matches.flatMap((text) => [`new ${text}`, `old ${text}`]));
  expect(client).toMatchObject({ ended: 'end', missing: [] });
  expect([sent.one, sent.two.length]).toEqual([matches, 6]);
  // The new node stops at the first line after the end.
  expect(rig.at('one').engine.containers()[0].log.linesRead).toBe(4);
  expect(rig.at('one').openStreams).toBe(0);
});

test('a followed log is filtered at once, also if its last line does not match', async () => {
  await write('hit 1', 'miss');
  const client = await rig.read({ follow: true, filter: { text: 'hit', until: '' } });
  await write('miss', 'hit 2');
  await rig.clock.advance(2 * liveDelayMs);
  expect(client.texts).toEqual(['new hit 1', 'old hit 1', 'new hit 2', 'old hit 2']);
});

test.each([
  [2, false, [2, 3]],
  [5, false, [1, 2, 3]],
  [1, true, [3, 4]],
  [0, true, [4]],
])('a tail of %i counts matches (follow: %s)', async (tail, follow, hits) => {
  await write('hit 1', 'hit 2', 'miss', 'hit 3', 'miss', 'miss');
  const client = await rig.read({ tail, follow, filter: { text: 'hit', until: '' } });
  await write('hit 4');
  await rig.clock.advance(2 * liveDelayMs);
  expect(client.texts).toEqual(hits.flatMap((hit) => [`new hit ${hit}`, `old hit ${hit}`]));
  expect(await rig.read({ tail, filter: { text: 'none', until: '' } })).toMatchObject({
    texts: [],
    ended: 'end',
  });
});
