// Searches a stack's logs through the HTTP API, over scripted log messages.
import { beforeEach, expect, test } from 'vitest';

import { searchLinesMax, searchMs } from '../../../../../node/httpapi/logs/log-search.ts';
import { ApiFixture } from '../../../../lib/api-fixture.ts';

let api: ApiFixture;
const origin = { serviceId: 's1', taskId: 't1', nodeId: 'n1' };
const search = (query = '') => api.ask('GET', `/shoal/stacks/shop/logs/search?${query}`);

function line(text, ms = 0) {
  const timestamp = new Date(ms).toISOString().replace('Z', '000000Z');
  return {
    kind: 'line',
    ...origin,
    source: 'stdout',
    timestamp,
    details: '',
    text: new TextEncoder().encode(text),
  };
}

beforeEach(() => {
  api = new ApiFixture();
  const Services = ['web', 'db'].map((Name, index) => ({
    Name,
    ID: `s${index + 1}`,
    ServiceName: `shop_${Name}`,
  }));
  api.control.api.stacks = { get: async () => ({ Name: 'shop', Services }) };
  api.control.api.keptLogNames = async () => ({ names: [], silent: [] });
  api.control.api.listTasks = async () => [{ meta: { id: 't1' }, slot: 3 }];
});

test('a search passes on its text, services and range, and names lines and missing logs', async () => {
  api.control.api.logMessages = [
    line('\u001b[1m<b>hit\u001b[0m\r\n'),
    { kind: 'nodeMissing', ...origin, nodeId: 'n2' },
    { kind: 'taskMissing', ...origin, reason: 'no such log' },
    { kind: 'gap', ...origin, reason: 'they have expired' },
  ];
  expect((await search('grep=hit&services=web&since=5&until=60.5')).json).toEqual({
    Lines: [
      {
        Time: '1970-01-01T00:00:00.000000000Z',
        Service: 'web',
        Slot: 3,
        TaskID: 't1',
        NodeID: 'n1',
        Stream: 'stdout',
        Text: '<b>hit',
      },
    ],
    Matches: 1,
    TimedOut: false,
    Missing: [{ NodeID: 'n2' }, { NodeID: 'n1', TaskID: 't1', Reason: 'no such log' }],
    Gaps: ['they have expired'],
  });
  expect(api.control.api.logsAsked).toMatchObject({
    selector: { refs: ['s1'] },
    options: {
      since: '5.000000000',
      tail: undefined,
      filter: { text: 'hit', until: '1970-01-01T00:01:00.500000000Z' },
    },
  });
});

test('the newest matches are kept, in whatever order they arrive', async () => {
  const lines = Array.from({ length: 2500 }, (_, ms) => line(String(ms), ms));
  api.control.api.logMessages = [...lines.slice(2000), ...lines.slice(0, 2000)];
  const { Lines, Matches } = (await search()).json;
  expect(Matches).toBe(2500);
  expect(Lines.map(({ Text }) => Number(Text))).toEqual([...lines.keys()].slice(-searchLinesMax));
});

test('a long line is cut around its match', async () => {
  api.control.api.logMessages = [line(`${'a'.repeat(9000)}HIT${'b'.repeat(5000)}`)];
  const [{ Text }] = (await search('grep=hit')).json.Lines;
  expect(Text).toMatch(/^…a+HITb+…$/);
  expect(Text).toHaveLength(2002);
});

test('a search that does not end returns what it has, and says so', async () => {
  api.control.api.logs = async function* ({ signal }) {
    yield [line('early')];
    await api.clock.sleep(10 * searchMs, signal);
  };
  const pending = search();
  await api.clock.settle();
  await api.clock.advance(searchMs);
  expect((await pending).json).toMatchObject({ Lines: [{ Text: 'early' }], TimedOut: true });
});

test.each([
  ['/search?until=noon', 400, 'until: "noon" is not a time'],
  ['/search?since=9&until=8', 400, 'ends before it begins'],
  [`/search?grep=${'x'.repeat(1001)}`, 400, 'over 1000 characters'],
  ['/search?services=mail', 404, 'it has web, db'],
  ['?stdout=1&follow=1&until=8', 400, 'cannot be followed until a time'],
])('bad input %# is refused with its cause', async (query, status, cause) => {
  const answer = await api.ask('GET', `/shoal/stacks/shop/logs${query}`);
  expect([answer.status, answer.json.message]).toEqual([status, expect.stringContaining(cause)]);
});

test('the stream of logs takes the same filter, also with an end in the far future', async () => {
  await api.ask('GET', '/shoal/stacks/shop/logs?stdout=1&grep=x&until=999999999999');
  expect(api.control.api.logsAsked.options.filter).toEqual({
    text: 'x',
    until: '9999-12-31T23:59:59.000000000Z',
  });
});

test.each([
  ['since=5', undefined],
  ['since=5&gaps=1', undefined],
  ['since=5&kept=1', true],
  ['grep=x', true],
])('the stream with %s reads kept logs: %s', async (query, readsKept) => {
  await api.ask('GET', `/shoal/stacks/shop/logs?stdout=1&${query}`);
  expect(api.control.api.logsAsked.options.readsKept).toBe(readsKept);
});

test('a search is limited to a release, which must be a number', async () => {
  await search('release=3');
  expect(api.control.api.logsAsked.selector.release).toBe(3);
  for (const release of ['0', 'latest', '1.5'])
    expect((await search(`release=${release}`)).status).toBe(400);
});
