/** Shows which options the daemon takes, where their values come from, and that each wrong one is named with its fix. */
import { describe, expect, test } from 'vitest';

import { isShoalError } from '../../../../common/pure/errors.ts';
import { daemonHelp, isHelpRequested, parseDaemonConfig } from '../../../../node/daemon/config.ts';

function messageOf(argv: readonly string[], env: Record<string, string> = {}): string {
  try {
    parseDaemonConfig(argv, env, 'box');
  } catch (error) {
    if (isShoalError(error, 'invalidArgument')) return error.message;
    throw error;
  }
  return 'accepted';
}

describe('parseDaemonConfig', () => {
  test('defaults need neither flags nor variables', () => {
    expect(parseDaemonConfig([], {}, 'box')).toEqual({
      dataRoot: '/var/lib/shoal',
      warnings: [],
      remoteApi: { names: [] },
      hostSocket: '/var/run/shoal.sock',
      engineSocket: '/var/run/docker.sock',
      hostname: 'box',
      advertise: '',
      defaultAdvertise: '',
      defaultEncryption: 'auto',
      managersAt: [],
      metricsAddr: { host: '127.0.0.1', port: 9323 },
      isMetricsAddrGiven: false,
      logLevel: 'info',
    });
  });

  test('variables from a file with a BOM, CRLF and spaces read like clean ones', () => {
    const clean = {
      SHOAL_DATA_ROOT: '/d',
      SHOAL_HOST: 'unix:///h.sock',
      SHOAL_GROUP: '',
      SHOAL_HOSTNAME: 'n1',
      SHOAL_API_ADDR: '127.0.0.1:2376',
      SHOAL_API_CERT: '/cert.pem',
      SHOAL_API_KEY: '/key.pem',
      SHOAL_NATS_URL: 'nats://127.0.0.1',
      SHOAL_NATS_CA: '/ca.pem',
    };
    const saved = Object.entries(clean).map(([name, value]) => [name, `\uFEFF${value} \r`]);
    expect(
      parseDaemonConfig([], { ...Object.fromEntries(saved), SHOAL_NATS_TOKEN: 't \r' }, 'box'),
    ).toEqual(parseDaemonConfig([], { ...clean, SHOAL_NATS_TOKEN: 't ' }, 'box'));
  });

  test.each([
    ['"/d"', 'SHOAL_DATA_ROOT includes its quotes; remove them'],
    ['~/d', 'SHOAL_DATA_ROOT "~/d" was not expanded by a shell; give an absolute path'],
    ['/d\r/e', 'SHOAL_DATA_ROOT contains the invisible character U+000D; remove it'],
  ])('the data root %j is refused', (SHOAL_DATA_ROOT, message) => {
    expect(messageOf([], { SHOAL_DATA_ROOT })).toBe(message);
  });

  test('each option is taken as a flag with a blank, a flag with "=" and a variable', () => {
    const expected = {
      dataRoot: '/d',
      warnings: [],
      remoteApi: { names: [] },
      hostSocket: '/h.sock',
      engineSocket: '/e.sock',
      hostname: 'n1',
      advertise: 'eth0:2400',
      defaultAdvertise: 'wg0',
      defaultEncryption: 'off',
      managersAt: ['10.0.0.1:2377', '[2001:db8::1]:2377'],
      metricsAddr: { host: '::1', port: 0 },
      isMetricsAddrGiven: true,
      group: 'staff',
      logLevel: 'debug',
    };
    const values = {
      'data-root': '/d',
      host: 'unix:///h.sock',
      engine: 'unix:///e.sock',
      group: 'staff',
      hostname: 'n1',
      'advertise-addr': 'eth0:2400',
      'default-advertise-addr': 'wg0',
      'default-encryption': 'off',
      managers: '10.0.0.1:2377, [2001:db8::1]:2377',
      'metrics-addr': '[::1]:0',
      'log-level': 'debug',
    };
    const pairs = Object.entries(values);
    const variables = Object.fromEntries(
      pairs.map(([name, value]) => [`SHOAL_${name.replaceAll('-', '_').toUpperCase()}`, value]),
    );
    const blank = pairs.flatMap(([name, value]) => [`--${name}`, value]);
    const equals = pairs.map(([name, value]) => `--${name}=${value}`);
    expect(parseDaemonConfig(blank, {}, 'box')).toEqual(expected);
    expect(parseDaemonConfig(equals, {}, 'box')).toEqual(expected);
    expect(parseDaemonConfig([], variables, 'box')).toEqual(expected);
  });

  test('a flag wins over its variable, and an empty variable counts as not set', () => {
    const env = { SHOAL_HOSTNAME: 'from-env', SHOAL_LOG_LEVEL: '' };
    const config = parseDaemonConfig(['--hostname', 'from-flag'], env, 'box');
    expect(config.hostname).toBe('from-flag');
    expect(config.logLevel).toBe('info');
  });

  test('a relative data root becomes absolute', () => {
    expect(parseDaemonConfig(['--data-root', 'state'], {}, 'box').dataRoot).toBe(
      `${process.cwd()}/state`,
    );
  });

  test('the result is frozen', () => {
    const config = parseDaemonConfig([], {}, 'box');
    expect(Object.isFrozen(config) && Object.isFrozen(config.metricsAddr)).toBe(true);
  });

  test.each([
    [['--data-root', ''], '--data-root is not a folder; give a path such as /var/lib/shoal'],
    [
      ['--host', 'tcp://0.0.0.0:1'],
      '--host "tcp://0.0.0.0:1" is not a unix socket; give unix:///path/to/socket',
    ],
    [
      ['--engine', 'unix://run/x'],
      '--engine "unix://run/x" has no absolute path; give three slashes: unix:///path/to/socket',
    ],
    [
      ['--host', `unix:///${'x'.repeat(107)}`],
      '--host has a path longer than 107 bytes; give a shorter one',
    ],
    [
      ['--hostname', 'a b'],
      '--hostname "a b" is not a host name; give letters, digits, "-", "_" and ".", at most 253 characters',
    ],
    ...['10.0.0.300', '0.0.0.0', '10.0.0.1:65535', '[::1', 'unix:///x', 'manager.example.org'].map(
      (text): [string[], string] => [
        ['--advertise-addr', text],
        `--advertise-addr "${text}" is not a valid advertise address; give an IP address or an interface, and a port below 65535 if it is not 2377, such as 10.0.0.1 or eth0`,
      ],
    ),
    [
      ['--managers', '10.0.0.1:2377,10.0.0.2'],
      '--managers "10.0.0.2" is not an address with a port; give those of managers, such as 10.0.0.1:2377,10.0.0.2:2377',
    ],
    [
      ['--managers', Array.from({ length: 65 }, () => '10.0.0.1:2377').join()],
      '--managers names too many managers; give up to 64',
    ],
    [
      ['--metrics-addr', '127.0.0.1'],
      '--metrics-addr "127.0.0.1" is not an address with a port up to 65535; give ADDR:PORT such as 127.0.0.1:9323 or [::1]:9323',
    ],
    [
      ['--metrics-addr', 'x:65536'],
      '--metrics-addr "x:65536" is not an address with a port up to 65535; give ADDR:PORT such as 127.0.0.1:9323 or [::1]:9323',
    ],
    [
      ['--log-level', 'loud'],
      '--log-level "loud" is not a log level; give one of error, warn, info, debug',
    ],
    [['--host'], '--host has no value; write --host unix://PATH'],
    [['--data-root', '--host'], '--data-root has no value; write --data-root DIR'],
    [['--hostname', 'a', '--hostname=b'], '--hostname is given twice; give it once'],
    [
      ['--toString'],
      'unknown option --toString; known are --data-root, --host, --group, --engine, --hostname, --advertise-addr, --default-advertise-addr, --default-encryption, --managers, --address-program, --metrics-addr, --api-addr, --api-names, --api-cert, --api-key, --nats-url, --nats-user, --nats-password-file, --nats-token-file, --nats-creds, --nats-nkey, --nats-ca, --nats-cert, --nats-key, --nats-prefix, --nats-jetstream, --log-level',
    ],
    [
      ['start'],
      'unexpected argument "start"; the daemon takes options only: known are --data-root, --host, --group, --engine, --hostname, --advertise-addr, --default-advertise-addr, --default-encryption, --managers, --address-program, --metrics-addr, --api-addr, --api-names, --api-cert, --api-key, --nats-url, --nats-user, --nats-password-file, --nats-token-file, --nats-creds, --nats-nkey, --nats-ca, --nats-cert, --nats-key, --nats-prefix, --nats-jetstream, --log-level',
    ],
  ])('%j is refused with the flag and the fix', (argv, message) => {
    expect(messageOf(argv)).toBe(message);
  });

  test('a wrong variable is named as the variable', () => {
    expect(messageOf([], { SHOAL_LOG_LEVEL: 'x' })).toBe(
      'SHOAL_LOG_LEVEL "x" is not a log level; give one of error, warn, info, debug',
    );
  });
});

test('help names every flag, variable and default', () => {
  for (const word of [
    '--data-root DIR',
    'SHOAL_METRICS_ADDR (default 127.0.0.1:9323)',
    '--log-level',
  ]) {
    expect(daemonHelp).toContain(word);
  }
  expect(isHelpRequested(['--host', 'x', '-h'])).toBe(true);
  expect(isHelpRequested(['--host'])).toBe(false);
});
