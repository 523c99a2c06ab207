import { expect, test } from 'vitest';

import {
  formatResolvConf,
  noDnsSettings,
  overrideDns,
  parseResolvConf,
} from '../../../../../common/pure/net/resolv-conf.ts';

const host =
  '\uFEFFnameserver ::1\r\nsearch a b\r\ndomain c # d\r\noptions edns0\r\n options\trotate\r\n';

test.each([
  [{}, 'nameserver ::1\nsearch c\noptions edns0 rotate ndots:0\n'],
  [{ search: ['.'], options: ['ndots:2'] }, 'nameserver ::1\noptions ndots:2\n'],
  [
    { search: ['x\nnameserver y'] },
    'nameserver ::1\nsearch x nameserver y\noptions edns0 rotate ndots:0\n',
  ],
])("a container's settings %j replace those of the host, list by list", (own, text) => {
  const settings = overrideDns(parseResolvConf(host), { ...noDnsSettings, ...own });
  expect(formatResolvConf(settings)).toBe(text);
});
