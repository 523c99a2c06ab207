// Parses Docker's log stream as the dashboard receives it: in chunks that end anywhere.
import { expect, test } from 'vitest';

import { LogParser } from '../../../dashboard/model/log-parser.ts';

const time = '2026-01-02T03:04:05.000000006Z';
const prefix = `${time} com.docker.swarm.node.id=n1,com.docker.swarm.service.id=s1,com.docker.swarm.task.id=t1,zone=a `;

function frame(source, text) {
  const header = Buffer.from([source, 0, 0, 0, 0, 0, 0, 0]);
  header.writeUInt32BE(Buffer.byteLength(text), 4);
  return Buffer.concat([header, Buffer.from(text)]);
}

const byteByByte = (parser, bytes) =>
  [...bytes].flatMap((byte) => parser.push(Uint8Array.of(byte)));

test('frames may be split anywhere', () => {
  const bytes = Buffer.concat([
    frame(1, `${prefix}grüße\n`),
    frame(2, `${prefix}\n`),
    frame(3, 'Error grabbing logs: gone\n'),
  ]);
  expect(byteByByte(new LogParser(true), bytes)).toEqual([
    { time, taskId: 't1', isError: false, text: 'grüße' },
    { time, taskId: 't1', isError: true, text: '' },
    { time: '', taskId: '', isError: true, text: 'Error grabbing logs: gone' },
  ]);
});

test('a TTY has lines without frames', () => {
  const lines = byteByByte(new LogParser(false), Buffer.from(`${prefix}é\r\n${prefix}b\r\n`));
  expect(lines.map(({ text }) => text)).toEqual(['é', 'b']);
});

test.each([
  ['\u001b[31mred\u001b[0m\tplain', 'red\tplain'],
  ['a\rb\u202ec\0', 'a\ufffdb\ufffdc\ufffd'],
  [`${prefix.replace('t1', 'other')}x`, `${prefix.replace('t1', 'other')}x`],
  ['x'.repeat(100_000), `${'x'.repeat(4000)}…`],
])('the text of a line cannot change its look or its origin (%#)', (written, text) => {
  const lines = new LogParser(true).push(frame(1, `${prefix}${written}\n`));
  expect(lines).toEqual([{ time, taskId: 't1', isError: false, text }]);
});
