// Shows that input which Docker takes, or which an editor saved, reaches the store and comes back unchanged.
import { expect, test } from 'vitest';

import { jsonInteger, nextCount } from '../../../../common/pure/text/wide-integer.ts';
import { ApiRig } from '../../../lib/api/api-rig.ts';

const service = (task: string, container = ''): string =>
  `{"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"web:1"${container}}${task}}}`;

async function create(raw: string | Uint8Array) {
  const { api } = new ApiRig();
  const created = await api.ask('POST', '/services/create', { raw });
  return { created, shown: await api.ask('GET', '/services/web') };
}

test.each(['9007199254740991', '9007199254740992', '17982371681057137', '18446744073709551615'])(
  'the counter %s is read back digit for digit',
  async (digits) => {
    const task = `,"ForceUpdate":${digits},"RestartPolicy":{"MaxAttempts":${digits}}`;
    const { shown } = await create(service(task));
    expect(shown.text).toContain(`"ForceUpdate":${digits},`);
    expect(shown.text).toContain(`"MaxAttempts":${digits}}`);
  },
);

test('a ulimit keeps 63 bits', async () => {
  const ulimits = '"Ulimits":[{"Name":"core","Hard":9223372036854775807,"Soft":9007199254740993}]';
  expect((await create(service('', `,${ulimits}`))).shown.text).toContain(ulimits);
});

test.each([
  [',"ForceUpdate":18446744073709551616', 'of 64 bits, found number 18446744073709551616'],
  [',"ForceUpdate":-17982371681057137', 'of 64 bits, found number -17982371681057137'],
  [',"ForceUpdate":{"rawJSON":"17982371681057137"}', 'expected unsigned integer, found object'],
  [',"Placement":17982371681057137', 'expected object, found number 17982371681057137'],
])('%s is refused', async (task, words) => {
  const { created } = await create(service(task));
  expect(created).toMatchObject({ status: 400, text: expect.stringContaining(words) });
});

test('a forced update counts on exactly, and never to 0', () => {
  const counts = [undefined, 4, Number.MAX_SAFE_INTEGER, jsonInteger(0, '17982371681057137')];
  expect(JSON.stringify([...counts, jsonInteger(0, '18446744073709551615')].map(nextCount))).toBe(
    '[1,5,9007199254740992,17982371681057138,1]',
  );
});

test('a body with a BOM is read', async () => {
  const text = `\uFEFF${service('', ',"Env":["A=ä"]')}\r\n`;
  const { shown } = await create(Buffer.from(text));
  expect(shown.text).toContain('"Env":["A=ä"]');
});
