import { expect, test } from 'vitest';

import { isLinkable } from '../../../dashboard/model/http-routes.ts';

test.each([
  ['http://shop.test/', true],
  ['https://xn--bcher-kva.example.com:8443/api/v1', true],
  ['https://*.shop.test/', false],
  ['ftp://shop.test/', false],
  ['data:text/html,http://shop.test/', false],
  ['https://shop.test@other.test/', false],
  ['//shop.test/', false],
])('%s is a link: %s', (url, expected) => {
  expect(isLinkable(url)).toBe(expected);
});
