import { describe, expect, it } from 'vitest';
import { parseRoutes } from '../../../../../manager/specs/routes/route-labels.ts';
import { parseUserList } from '../../../../../manager/specs/routes/user-list.ts';
import { newRouteGuards } from '../../../../../proto/gen/specs.ts';

function parse(labels: Record<string, string>) {
  const entries = Object.entries({ host: '*.shop.test,shop.test', ...labels });
  return parseRoutes(new Map(entries.map(([name, value]) => [`shoal.http.${name}`, value])))[0];
}

describe('the guard labels', () => {
  it('ignore case, spaces and a carriage return', () => {
    const route = parse({
      allow: '\uFEFF10.0.0.0/8, 2001:DB8::1\r',
      auth: 'Secret: Users\r',
      'rate-limit': '5 / 10M\r',
      'connection-limit': ' 20\r',
      'max-body': '1.5M\r',
      'redirect-from': 'Old.test.\r',
    });
    expect(route?.hosts).toEqual(['*.shop.test', 'shop.test', 'old.test']);
    expect(route?.guards).toEqual(
      newRouteGuards({
        allow: ['10.0.0.0/8', '2001:DB8::1'],
        authSecret: 'Users',
        rateRequests: 5,
        ratePeriodMs: 600_000,
        connections: 20,
        maxBodyBytes: 1_572_864,
        redirectFrom: ['old.test'],
        redirectTo: 'shop.test',
      }),
    );
  });

  it.each(
    Object.entries({
      allow: ['', ',', '10.0.0.0/33', 'office'],
      auth: ['', 'secret:', 'users'],
      'rate-limit': ['', '100', '0/s', '1/0s', '1/25h', '1/w', '1/1.5s'],
      'connection-limit': ['', '0', '1.5', '50001'],
      'max-body': ['', '0', '-1', 'big'],
      'redirect-from': ['', 'shop.test', '*.old.test', 'http://old.test'],
    }).flatMap(([name, values]) => values.map((value) => [name, value])),
  )('refuse %s=%s', (name, value) => {
    expect(() => parse({ [name]: value })).toThrow(`for label shoal.http.${name}:`);
  });

  it('do not repeat a password that was put into the label', () => {
    expect(() => parse({ auth: 'ann:hunter2' })).toThrow(/^(?!.*hunter2)/);
  });
});

describe('a list of users', () => {
  const md5 = '$apr1$r31.abcd$m/.azUA5ZOhcyHAF.LP4C/';

  it('reads as people save it', () => {
    const text = `\uFEFF# staff\r\nann:${md5}:Ann Lee\r\n\r\n bob : a:b c \r\n`;
    expect(parseUserList(new TextEncoder().encode(text))).toEqual([
      { name: 'ann', password: md5 },
      { name: 'bob', password: 'a:b c' },
    ]);
  });

  it.each(['rqXexS6ZhobKB', 'rqXexS6ZhobK', 'pa$$word!', '!secret', '*x*', 'a'.repeat(32)])(
    'takes %j as a password',
    (password) => {
      expect(parseUserList(new TextEncoder().encode(`a:${password}`))).toEqual([
        { name: 'a', password },
      ]);
    },
  );

  it.each([
    ['DES', 'rqXexS6ZhobKA'],
    ['DES with a comment', 'rqXexS6ZhobKA:Ann Lee'],
    ['extended DES', '_J9..CCCCXBrJUJV154M'],
    ['htdigest', `staff:${'0a'.repeat(16)}`],
    ['Sun MD5', '$md5,rounds=5000$GUBv0xjJ$$mSwgIswdjlTY0YxV7HBVm0'],
    ['Dovecot', `{SHA256.HEX}${'0a'.repeat(32)}`],
    ['Django', 'pbkdf2_sha256$600000$salt$aGFzaA=='],
    ['bcrypt in base64', btoa(`$2a$14$${'a'.repeat(53)}`)],
    ['a hash in quotes', `"${md5}"`],
    ['a hash in the third field', `x:${md5}`],
    ['a locked hash', `!${md5}`],
    ['a locked account', '!'],
    ['a locked account with a comment', '*:Ann Lee'],
  ])('does not take %s as a password', (_, stored) => {
    expect(parseUserList(new TextEncoder().encode(`a:${stored}`))).toContain(
      'line 1 has a damaged or unsupp',
    );
  });

  it.each([
    ['# nobody', 'it has no user'],
    ['a:b\nhunter2', 'line 2 is not user:password'],
    ['ann:', 'line 1 is not user:password'],
    ['a:b\na:c', 'line 2 repeats a user'],
    [`a:${md5.slice(0, -1)}`, 'line 1 has a damaged or unsupported hash'],
    ['a:$6$salt$hash', 'line 1 has a damaged or unsupported hash'],
    [`a:${md5.split('$').join('$$')}`, 'line 1 has doubled dollar signs'],
    [`a:$2y$15$${'a'.repeat(53)}`, 'line 1 has a bcrypt cost above 14'],
  ])('refuses %j', (text, reason) => {
    expect(parseUserList(new TextEncoder().encode(text))).toContain(reason);
  });
});

it.each(['\uFEFFme:grüß\r\n', 'me:grüß'])('the stored list %j is read as UTF-16', (text) => {
  for (const data of [Buffer.from(text, 'utf16le'), Buffer.from(text, 'utf16le').swap16()])
    expect(parseUserList(data)).toMatchObject([{ name: 'me', password: 'grüß' }]);
});
