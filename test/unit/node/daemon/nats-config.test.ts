// Shows how the daemon reads its NATS options, and that no error quotes a secret.
import { expect, test } from 'vitest';

import { parseDaemonConfig } from '../../../../node/daemon/config.ts';

test('servers are a list of URLs, with or without scheme and port', () => {
  const { nats } = parseDaemonConfig([], { SHOAL_NATS_URL: 'one, nats://two:5/ ,tls://[::1]:6' });
  expect(nats).toMatchObject({
    servers: [
      { host: 'one', port: 4222 },
      { host: 'two', port: 5 },
      { host: '::1', port: 6 },
    ],
    requiresTls: true,
    prefix: 'shoal',
    jetStream: 'auto',
  });
});

test.each([
  ['--nats-user ann', '--nats-user needs --nats-url'],
  ['--nats-url ws://ann:sesame@one', '--nats-url: URL 1 has an unsupported scheme'],
  ['--nats-url one,ann:sesame@two:99999', '--nats-url: URL 2 is not valid'],
  ['--nats-url one,', '--nats-url: URL 2 is not valid'],
  ['--nats-url ann:1/sesame@one', 'percent-encode a password'],
  ['--nats-url ann:sesame%@one', 'write %25'],
  ['--nats-url sesame@one --nats-creds file', 'several logins (token, creds)'],
  ['--nats-url one --nats-user ann', 'give --nats-user together with --nats-password-file'],
  ['--nats-url one --nats-password=sesame', 'unknown option --nats-password;'],
  ['--nats-url one --nats-cert file', 'give both --nats-cert and --nats-key'],
  ['--nats-url one --nats-prefix a.>', 'is not a subject token'],
  ['--nats-url one --nats-jetstream yes', 'give auto, on or off'],
])('%s is refused', (line, message) => {
  const parse = () => parseDaemonConfig(line.split(' '), {});
  expect(parse).toThrow(message);
  expect(parse).not.toThrow('sesame');
});
