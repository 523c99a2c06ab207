import { expect, test } from 'vitest';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { NodeStandbys } from '../../../../worker/standby/node-standbys.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

test('a node reports an image before the managers have named its pairs', async () => {
  const clock = new VirtualClock();
  const life = new AbortController();
  const copy = { name: 'data', copyId: 'pa' };
  const node = new NodeStandbys({
    clock,
    log: new KeptLog(),
    host: { copies: async () => [copy], support: async () => ({ error: 'no module' }) },
    volumes: { kept: async () => [], watch: async () => undefined },
    links: { error: () => '' },
    session: () => {
      throw new ShoalError('unavailable', 'no session');
    },
    reportChanged: () => undefined,
  });
  const running = node.run(life.signal);
  await clock.advance(100);
  expect(node.report.pairs).toMatchObject([{ ...copy, disk: '', isServing: false }]);
  life.abort();
  await Promise.allSettled([running]);
});
