// Filters logs by text and end time.
import { afterEach, beforeEach, expect, test } from 'vitest';

import { decodeUtf8 } from '../../../../common/pure/text/utf8.ts';
import { liveDelayMs } from '../../../../manager/logs/broker/line-merge.ts';
import { containerOf, LogRig } from '../../../lib/worker/log-rig.ts';

let rig: LogRig;
/** The lines that each node has sent to the manager. */
let sent: Record<string, string[]>;

/** Records a node's lines. */
function reconnect(node) {
  rig.at(node).disconnect();
  rig.at(node).connect((channel) => ({
    unary(method, request, options) {
      sent[node].push(...request.lines.map(({ text }) => decodeUtf8(text).trimEnd()));
      return channel.unary(method, request, options);
    },
    serverStream: channel.serverStream.bind(channel),
  }));
}

async function write(...texts) {
  for (const text of texts)
    for (const [node, task] of [
      ['one', 'a'],
      ['two', 'b'],
    ]) {
      await rig.clock.advance(1);
      rig.at(node).engine.write(containerOf(task), text);
    }
}

beforeEach(async () => {
  rig = new LogRig();
  sent = { one: [], two: [] };
  reconnect('one');
  reconnect('two');
  await rig.task('a', 'one');
  await rig.task('b', 'two');
});

afterEach(async () => {
  await rig[Symbol.asyncDispose]();
});

test('the nodes send only the matches', async () => {
  const matches = ['ÄRGER a.*', '\u001b[31märger\u001b[0m A.* again'];
  await write('ärger abc', ...matches);
  const until = new Date(rig.clock.wallMs()).toISOString().replace('Z', '000000Z');
  await write('ärger a.* too late', 'later', 'latest');
  const client = await rig.read({ filter: { text: 'Ärger a.*', until } });
  expect(client.texts).toEqual(matches.flatMap((text) => [`a ${text}`, `b ${text}`]));
  expect(client).toMatchObject({ ended: 'end', missing: [] });
  expect([sent.one, sent.two]).toEqual([matches, matches]);
  // A node stops at the first line after the end.
  expect(rig.at('one').engine.containers()[0].log.linesRead).toBe(4);
  expect(rig.at('one').openStreams).toBe(0);
});

test('a followed log is filtered at once, also if its last line does not match', async () => {
  await write('hit 1', 'miss');
  const client = await rig.read({ follow: true, filter: { text: 'hit', until: '' } });
  await write('miss', 'hit 2');
  await rig.clock.advance(2 * liveDelayMs);
  expect(client.texts).toEqual(['a hit 1', 'b hit 1', 'a hit 2', 'b hit 2']);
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
  expect(client.texts).toEqual(hits.flatMap((hit) => [`a hit ${hit}`, `b hit ${hit}`]));
  expect(await rig.read({ tail, filter: { text: 'none', until: '' } })).toMatchObject({
    texts: [],
    ended: 'end',
  });
});
