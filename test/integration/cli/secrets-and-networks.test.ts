/** Shows what the real command sends and prints for secrets, configs, networks and the service flags that name them. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { afterEach, beforeEach, describe, expect, test } from 'vitest';

import { serviceJson } from '../../lib/cli/cli-objects.ts';
import { FakeDaemon } from '../../lib/fakes/fake-daemon.ts';
import { runShoal, type Outcome } from './lib/run.ts';

let daemon: FakeDaemon;

const time = '2020-01-02T03:04:05Z';
const named = (ID: string, Name: string, more: object = {}): object => ({
  ID,
  CreatedAt: time,
  UpdatedAt: time,
  Spec: { Name, ...more },
});
const back = { Id: 'n'.repeat(25), Name: 'back', Driver: 'overlay', Scope: 'swarm' };

beforeEach(async () => {
  daemon = await FakeDaemon.start();
  daemon
    .answer('GET /secrets', { json: [named('s10', 'db10'), named('s2', 'db2')] })
    .answer('GET /configs', { json: [named('c1', 'site')] })
    .answer('GET /networks', { json: [back] })
    .answer('GET /networks/back', { json: back })
    .answer('GET /networks/front', { json: { Id: 'n2', Name: 'front' } });
});

afterEach(async () => {
  await daemon[Symbol.asyncDispose]();
});

function shoal(line: string, input: Uint8Array | string = ''): Promise<Outcome> {
  return runShoal(daemon.host, line.split(' '), input);
}

async function fileWith(content: Uint8Array | string): Promise<string> {
  const path = join(daemon.folder, 'file');
  await writeFile(path, content);
  return path;
}

describe('secrets and configs', () => {
  test('create sends the bytes of a file or of standard input unchanged', async () => {
    const bytes = Buffer.from([0xef, 0xbb, 0xbf, 0, 0xff, 0x0d, 0x0a]);
    daemon
      .answer('POST /secrets/create', { status: 201, json: { ID: 's1' } })
      .answer('POST /configs/create', { status: 201, json: { ID: 'c1' } });
    expect(await shoal('secret create -l a=1 db -', bytes)).toEqual({
      code: 0,
      out: 's1\n',
      err: '',
    });
    expect((await shoal(`config create site ${await fileWith(bytes)}`)).out).toBe('c1\n');
    expect(daemon.requests.map(({ body }) => body)).toEqual([
      { Name: 'db', Labels: { a: '1' }, Data: bytes.toString('base64') },
      { Name: 'site', Labels: {}, Data: bytes.toString('base64') },
    ]);
  });

  test.each([
    ['secret create db hunter2', 'cannot read the secret from the file: no such file\n'],
    ['secret create db - hunter2', 'too many arguments'],
    ['secret create db -', 'cannot read the secret from standard input: it is empty\n'],
    ['secret create db /dev/zero', 'cannot read the secret from the file: it is larger than'],
    ['config create site /', 'cannot read the config from /: it is a directory\n'],
    ['service create --env-file none.env nginx', 'cannot read --env-file none.env: no such file\n'],
  ])('"%s" fails without a request and without printing a secret', async (line, message) => {
    const outcome = await shoal(line);
    expect(outcome).toEqual({ code: 2, out: '', err: expect.stringContaining(message) });
    expect(outcome.err).not.toContain('hunter2');
    expect(daemon.requests).toEqual([]);
  });

  test('ls sends the filters and sorts by name', async () => {
    expect((await shoal('secret ls -f label=a=1')).out).toMatch(
      /^ID {8}NAME {6}DRIVER {4}CREATED +UPDATED\ns2 {8}db2 +\d+ years ago +\d+ years ago\ns10 /,
    );
    expect(daemon.requests[0]?.query).toEqual({ filters: '{"label":{"a=1":true}}' });
    expect((await shoal('config ls -q')).out).toBe('c1\n');
  });

  test('config inspect --pretty prints the data, with control characters made visible', async () => {
    const Data = Buffer.from('a\r\n\tü\u001B[2J\n').toString('base64');
    daemon.answer('GET /configs/site', { json: named('c1', 'site', { Labels: { a: '1' }, Data }) });
    const { code, out, err } = await shoal('config inspect --pretty site gone');
    expect({ code, err }).toEqual({ code: 1, err: 'no such config: gone\n' });
    expect(out).toContain('Name:\t\tsite\nLabels:\n - a=1\nCreated at:\t2020-01-02T03:04:05');
    expect(out).toContain('\nData:\na\n\tü\\u001b[2J\n');
  });

  test('rm continues after a secret that is in use', async () => {
    daemon
      .answer('DELETE /secrets/a', { status: 400, json: { message: 'in use' } })
      .answer('DELETE /secrets/b', { status: 204 });
    const err = 'Error response from daemon: in use\n';
    expect(await shoal('secret rm a b')).toEqual({ code: 1, out: 'b\n', err });
  });
});

describe('networks', () => {
  test('create makes an overlay network by default, and ls shows it', async () => {
    daemon.answer('POST /networks/create', { status: 201, json: { Id: 'n1', Warning: 'odd' } });
    const flags = '--subnet 10.1.0.0/24 --label a=1 -o b=2 --internal --attachable';
    const outcome = await shoal(`network create ${flags} back`);
    expect(outcome).toEqual({ code: 0, out: 'n1\n', err: 'WARNING: odd\n' });
    expect(daemon.requests[0]?.body).toMatchObject({
      Name: 'back',
      Driver: 'overlay',
      IPAM: { Config: [{ Subnet: '10.1.0.0/24' }] },
      Labels: { a: '1' },
      Options: { b: '2' },
      Internal: true,
      Attachable: true,
      Ingress: false,
    });
    expect((await shoal('network ls')).out).toBe(
      'NETWORK ID     NAME      DRIVER    SCOPE\nnnnnnnnnnnnn   back      overlay   swarm\n',
    );
  });

  test('prune removes nothing unless it is confirmed or forced', async () => {
    daemon.answer('POST /networks/prune', { json: { NetworksDeleted: ['back'] } });
    expect(await shoal('network prune')).toMatchObject({ code: 1, out: '' });
    expect(daemon.seen('POST /networks/prune')).toEqual([]);
    expect((await shoal('network prune', 'y\n')).out).toBe('Deleted Networks:\nback\n');
    expect(await shoal('network prune -f --filter label=a')).toMatchObject({ code: 0, err: '' });
    expect(daemon.seen('POST /networks/prune')[1]?.query).toEqual({
      filters: '{"label":{"a":true}}',
    });
  });
});

describe('service flags', () => {
  const file = (Name: string): object => ({ Name, UID: '0', GID: '0', Mode: 0o444 });
  const web = serviceJson({
    id: 'w1',
    name: 'web',
    spec: {
      TaskTemplate: {
        ContainerSpec: {
          Env: ['A=old', 'KEPT=1'],
          Secrets: [{ File: file('db'), SecretID: 's2', SecretName: 'db2' }],
          Configs: [{ File: file('/site'), ConfigID: 'c1', ConfigName: 'site' }],
        },
        Networks: [{ Target: back.Id, Aliases: ['www'] }],
      },
    },
  });

  test('create resolves names to ids, and --env overrides --env-file', async () => {
    daemon.answer('POST /services/create', { json: { ID: 'w1' } });
    const env = `-e A=flag --env-file ${await fileWith('A=file\r\nGREETING\r\nUNSET\r\n')}`;
    const names = '--secret db2 --config source=site,target=/site --network name=back,alias=www';
    const outcome = await shoal(`service create -d ${env} ${names} --endpoint-mode dnsrr nginx`);
    expect(outcome).toEqual({ code: 0, out: 'w1\n', err: '' });
    expect(daemon.seen('POST /services/create')[0]?.body).toMatchObject({
      TaskTemplate: {
        ContainerSpec: {
          Env: ['A=flag', 'GREETING=hello'],
          Secrets: [{ File: file('db2'), SecretID: 's2', SecretName: 'db2' }],
          Configs: [{ File: file('/site'), ConfigID: 'c1', ConfigName: 'site' }],
        },
        Networks: [{ Target: back.Id, Aliases: ['www'] }],
      },
      EndpointSpec: { Mode: 'dnsrr' },
    });
  });

  test('update replaces a secret under its target, and moves to another network', async () => {
    daemon
      .answer('GET /services/web', { json: web })
      .answer('POST /services/w1/update', { json: {} });
    const flags = [
      '--secret-add source=db10,target=db --secret-rm db2 --config-rm c1',
      '--network-add front --network-rm back --endpoint-mode dnsrr --env-file -',
    ];
    expect((await shoal(`service update -d ${flags.join(' ')} web`, 'A=new\n')).err).toBe('');
    expect(daemon.seen('POST /services/w1/update')[0]?.body).toMatchObject({
      TaskTemplate: {
        ContainerSpec: {
          Env: ['A=new', 'KEPT=1'],
          Secrets: [{ File: file('db'), SecretID: 's10', SecretName: 'db10' }],
          Configs: [],
        },
        Networks: [{ Target: 'n2' }],
      },
      EndpointSpec: { Mode: 'dnsrr' },
    });
  });

  test.each([
    ['--secret-add db', 'secret not found: db\n'],
    ['--network-rm gone', 'network gone not found\n'],
    ['--network-add back', `service is already attached to network ${back.Id}\n`],
  ])('update %s changes nothing', async (flag, err) => {
    daemon.answer('GET /services/web', { json: web });
    expect(await shoal(`service update ${flag} web`)).toEqual({ code: 1, out: '', err });
    expect(daemon.seen('POST /services/w1/update')).toEqual([]);
  });

  test('inspect --pretty shows configs, secrets and the names of networks', async () => {
    daemon
      .answer('GET /services/web', { json: web })
      .answer(`GET /networks/${back.Id}`, { json: back });
    expect((await shoal('service inspect --pretty web')).out).toContain(
      'Configs:\n Target:\t/site\n  Source:\tsite\nSecrets:\n Target:\tdb\n  Source:\tdb2\nNetworks: back\n',
    );
  });

  test('their values are completed with names from the daemon', async () => {
    expect((await shoal('__complete service create --secret db1')).out).toBe('db10\t\n');
    expect((await shoal('__complete network rm ')).out).toBe('back\toverlay\n');
  });
});

test('init and join send the data path', async () => {
  daemon
    .answer('POST /swarm/init', { json: 'n1' })
    .answer('POST /swarm/join', {})
    .answer('GET /info', { json: {} });
  await shoal('init --data-path-addr eth1 --data-path-port 7789');
  await shoal('join --token t --data-path-addr eth2 manager');
  expect(daemon.requests.filter(({ method }) => method === 'POST')).toMatchObject([
    { body: { DataPathAddr: 'eth1', DataPathPort: 7789 } },
    { body: { DataPathAddr: 'eth2' } },
  ]);
});
