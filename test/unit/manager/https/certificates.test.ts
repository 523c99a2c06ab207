// Certificates of routes, from the label to the nodes, without an ACME server.
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { describe, expect, test } from 'vitest';

import { directoryOf } from '../../../../manager/https/acme-settings.ts';
import { newSecretSpec } from '../../../../proto/gen/specs.ts';
import { context } from '../../../lib/manager/control-rig.ts';
import { HttpsRig, tlsService, until } from '../../../lib/manager/https-rig.ts';
import { selfSignedPem } from '../../../lib/worker/route-certificates.ts';
import { certificateUnusedMs } from '../../../../manager/https/schedule.ts';

const dayMs = 86_400_000;
const directory = 'https://ca.test/dir';
const shop = await selfSignedPem(['shop.test']);
const other = await selfSignedPem(['*.other.test']);

function addSecret(rig, name, text) {
  const data = new TextEncoder().encode(text);
  return rig.api.files.secret.create(context, { spec: newSecretSpec({ name }), data });
}

async function problems(rig) {
  const [route] = await rig.api.routes.list(context);
  return route.Problems.filter((problem) => problem.startsWith('certificate'));
}

describe('shoal.http.tls=internal', () => {
  test('gives every node, also a later one, certificates under the printed root', async () => {
    await using rig = new HttpsRig();
    await rig.lead();
    await expect(rig.api.routes.internalRoot(context)).rejects.toThrow('no internal CA yet');
    await rig.create('shop', 'shop.test,*.apps.test', 'internal');
    await rig.served('shop.test');
    rig.addNode('n3');
    for (const host of ['shop.test', 'a.apps.test']) {
      const leaf = new X509Certificate(await rig.served(host));
      const root = new X509Certificate(await rig.api.routes.internalRoot(context));
      expect([leaf.verify(root.publicKey), leaf.ca, root.ca]).toEqual([true, false, true]);
      expect(leaf.checkHost(host)).toBeDefined();
      const { keyPem } = rig.node('n3').table.certificateFor(host);
      expect(leaf.checkPrivateKey(createPrivateKey(keyPem))).toBe(true);
    }
    expect(await problems(rig)).toEqual([]);
  });

  test('renews after two thirds of the lifetime, and deletes with the route', async () => {
    await using rig = new HttpsRig();
    await rig.create('shop', 'shop.test', 'internal');
    await rig.lead();
    const first = await rig.served('shop.test');
    const { ExpiresAt, NextAttemptAt } = rig.status('shop.test');
    expect((Date.parse(ExpiresAt) - Date.parse(NextAttemptAt)) / dayMs).toBeCloseTo(30, 1);
    const samples = await [...rig.collectors][0]();
    expect(samples.map(({ spec, labels, value }) => [spec.name, labels.domain, value])).toEqual([
      ['shoal_http_certificate_problem', 'shop.test', 0],
      [
        'shoal_http_certificate_expiry_timestamp_seconds',
        'shop.test',
        Date.parse(ExpiresAt) / 1000,
      ],
    ]);
    await rig.lead(61 * dayMs);
    await rig.served('shop.test', first);
    await rig.api.removeService(context, 'shop');
    await until(() => rig.rowIds.join() === 'internal-ca');
    await until(() => rig.node('n2').table.certificateFor('shop.test') === undefined);
  });

  test('delivers more certificates than fit one message', async () => {
    await using rig = new HttpsRig();
    const hosts = Array.from({ length: 70 }, (_, index) => `h${index}.test`);
    await rig.create('shop', hosts.join(), 'internal');
    await rig.lead();
    await until(() => rig.rowIds.length === 71);
    const { table } = rig.addNode('n3');
    await until(() => table.certificateFor('h0.test'));
    expect(hosts.filter((host) => table.certificateFor(host) === undefined)).toEqual([]);
  });

  test('shows no key in the API, the timeline or the log', async () => {
    await using rig = new HttpsRig();
    await rig.create('shop', 'shop.test', 'internal');
    await rig.lead();
    await rig.served('shop.test');
    const keyLine = rig.node('n1').table.certificateFor('shop.test').keyPem.split('\n')[2];
    const { store } = rig.proposer.fixture;
    const shown = JSON.stringify([
      await rig.api.routes.list(context),
      store.timeline(),
      rig.log.lines,
    ]);
    expect(shown).toContain('certificate issued: shop.test');
    expect(shown).not.toMatch(/PRIVATE|pkcs8/i);
    expect(shown).not.toContain(keyLine);
  });
});

describe('shoal.http.tls=secret:NAME', () => {
  const sec1 = createPrivateKey(shop.keyPem).export({ type: 'sec1', format: 'pem' });
  test.each([
    ['a clean file', shop.chainPem + shop.keyPem],
    ['a BOM and CRLF', `\uFEFF${shop.chainPem}${shop.keyPem}`.replaceAll('\n', '\r\n')],
    ['the key first, and comments', `Bag Attributes: é\n${shop.keyPem}\n\n${shop.chainPem}`],
    ['files joined without a line break', shop.chainPem.trim() + shop.keyPem.trim()],
    ['a key in the traditional format', shop.chainPem + String(sec1)],
  ])('reads %s', async (_, text) => {
    await using rig = new HttpsRig();
    await addSecret(rig, 'pem', text);
    await rig.create('shop', 'shop.test', 'secret:pem');
    expect(await rig.served('shop.test')).toBe(shop.chainPem);
    expect(rig.status('shop.test')).toMatchObject({ State: 'valid', Source: 'secret:pem' });
  });

  const locked = { format: 'pem', cipher: 'aes-128-cbc', passphrase: 'word' } as const;
  const lockedKey = (type: 'pkcs8' | 'sec1') =>
    createPrivateKey(shop.keyPem).export({ ...locked, type });
  const junk = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n';
  test.each([
    ['it has no certificate', 'hunter2'],
    ['it is binary or UTF-16; save it as UTF-8', Buffer.from(shop.chainPem, 'utf16le').toString()],
    ['it has no private key', shop.chainPem],
    ['it has several private keys', shop.chainPem + shop.keyPem + other.keyPem],
    ['the private key does not belong to the first certificate', shop.chainPem + other.keyPem],
    ['the private key is protected by a password', shop.chainPem + lockedKey('pkcs8')],
    ['the private key is protected by a password', shop.chainPem + lockedKey('sec1')],
    ['the private key is damaged', shop.chainPem + shop.keyPem.slice(0, 100)],
    ['a certificate is damaged', shop.keyPem + shop.chainPem.slice(0, 100)],
    ['the first certificate is damaged', junk + shop.keyPem],
    ['TLS cannot use the certificate', shop.chainPem + junk + shop.keyPem],
    ['it is larger than 65536 bytes', shop.chainPem.repeat(200)],
  ])('refuses a secret if %s', async (reason, text) => {
    await using rig = new HttpsRig();
    await addSecret(rig, 'pem', text);
    const message = `label shoal.http.tls: secret pem must hold a certificate chain and its private key in PEM, but ${reason}`;
    await expect(rig.create('shop', 'shop.test', 'secret:pem')).rejects.toThrow(message);
    await rig.create('shop', 'shop.test', 'off');
    await expect(rig.update('shop', 'shop.test', 'secret:pem')).rejects.toThrow(message);
  });

  test('keeps a secret from being removed until the route names another', async () => {
    await using rig = new HttpsRig();
    await expect(rig.create('shop', 'shop.test', 'secret:v1')).rejects.toThrow(
      'label shoal.http.tls: secret v1 not found',
    );
    await addSecret(rig, 'v1', shop.chainPem + shop.keyPem);
    await addSecret(rig, 'v2', other.chainPem + other.keyPem);
    await rig.create('shop', 'shop.test', 'secret:v1');
    const remove = () => rig.api.files.secret.remove(context, 'v1');
    await expect(remove()).rejects.toThrow("secret 'v1' is in use by the following service: shop");
    await rig.update('shop', 'shop.test,a.other.test', 'secret:v2');
    expect(await rig.served('shop.test', shop.chainPem)).toBe(other.chainPem);
    expect(await problems(rig)).toEqual([
      'certificate for shop.test: the certificate in the secret does not name this host',
    ]);
    await remove();
    const { meta } = await rig.api.getService(context, 'shop');
    const any = tlsService('shop', 'shop.test', 'off');
    await expect(
      rig.api.updateService(context, 'shop', meta.version, any, { rollback: true }),
    ).rejects.toThrow('label shoal.http.tls: secret v1 was removed');
  });

  test('is the only source of a certificate for the default route', async () => {
    await using rig = new HttpsRig();
    await addSecret(rig, 'pem', shop.chainPem + shop.keyPem);
    await rig.create('shop', 'shop.test,*', 'secret:pem');
    expect(await rig.served('*')).toBe(shop.chainPem);
    expect(await problems(rig)).toEqual([]);
    await rig.update('shop', 'shop.test,*', 'internal');
    expect(rig.status('*')).toBeUndefined();
  });

  test('is served after a change of the source until a certificate is issued', async () => {
    await using rig = new HttpsRig();
    await addSecret(rig, 'pem', shop.chainPem + shop.keyPem);
    await rig.create('shop', 'shop.test', 'secret:pem');
    await rig.update('shop', 'shop.test', 'internal');
    rig.addNode('n3');
    expect(await rig.served('shop.test')).toBe(shop.chainPem);
    await rig.lead();
    expect(await rig.served('shop.test', shop.chainPem)).not.toBe(shop.chainPem);
  });

  test('wins over another route of the host, and is reported once it has expired', async () => {
    await using rig = new HttpsRig();
    await addSecret(rig, 'pem', shop.chainPem + shop.keyPem);
    await rig.create('api', 'shop.test', 'internal', '/api');
    await rig.create('shop', 'shop.test', 'secret:pem');
    await rig.lead(2 * dayMs);
    expect(await rig.served('shop.test')).toBe(shop.chainPem);
    expect(await problems(rig)).toEqual(['certificate for shop.test: expired']);
  });
});

describe('shoal.http.tls=auto', () => {
  const failures = (rig, count) => until(() => rig.status('shop.test').Failures === count);
  const delayMs = (rig) => {
    const { FailedAt, NextAttemptAt } = rig.status('shop.test');
    return Date.parse(NextAttemptAt) - Date.parse(FailedAt);
  };
  const start = async () => {
    const rig = new HttpsRig();
    await rig.configure({ directory });
    await rig.create('shop', 'shop.test', 'auto');
    return rig;
  };
  /**
   * Waits for a certificate pass. The leader handles host names in service order, so it has then
   * checked all earlier ones.
   */
  const afterPass = async (rig, name) => {
    await rig.create(name, `${name}.test`, 'internal');
    await rig.served(`${name}.test`);
  };

  test('orders nothing until a CA is chosen, and says so', async () => {
    await using rig = new HttpsRig();
    await rig.create('shop', 'shop.test', 'auto');
    await rig.lead();
    await afterPass(rig, 'later');
    expect(rig.requests).toBe(0);
    expect(await problems(rig)).toEqual([expect.stringContaining('no ACME CA is chosen')]);
  });

  test('names --acme-ca if the directory is not trusted', async () => {
    await using rig = await start();
    rig.request = async () => {
      throw Object.assign(new Error('try --use-system-ca'), {
        code: 'DEPTH_ZERO_SELF_SIGNED_CERT',
      });
    };
    await rig.lead();
    await failures(rig, 1);
    expect(rig.status('shop.test').Error).toContain('shoal route config --acme-ca FILE');
    expect(rig.status('shop.test').Error).not.toContain('--use-system-ca');
  });

  test('stores its backoff for the next leader, and ends it on request', async () => {
    await using rig = await start();
    await rig.lead();
    await failures(rig, 1);
    expect(rig.status('shop.test')).toMatchObject({
      State: 'failed',
      Error: `cannot reach ${directory}: connection refused`,
    });
    expect(delayMs(rig)).toBe(120_000);
    await rig.configure({ directory });
    await rig.lead(60_000);
    await afterPass(rig, 'later');
    expect(rig.requests).toBe(1);
    await rig.lead(60_000);
    await failures(rig, 2);
    expect(delayMs(rig)).toBe(240_000);
    await rig.configure({ retry: true });
    await failures(rig, 1);
    expect(rig.requests).toBe(3);
  });

  test('keeps the backoff over a redeployment, and forgets the host after a day', async () => {
    await using rig = await start();
    await rig.lead();
    await failures(rig, 1);
    const marks = () => rig.proposer.requests.filter(({ reason }) => reason.includes('unused'));
    await rig.api.removeService(context, 'shop');
    await until(() => marks().length === 1);
    await rig.create('shop', 'shop.test', 'auto');
    await afterPass(rig, 'later');
    expect(rig.requests).toBe(1);
    await rig.api.removeService(context, 'shop');
    await until(() => marks().length === 2);
    await rig.lead(certificateUnusedMs);
    await until(() => !rig.rowIds.includes('host/shop.test'));
  });

  test.each([
    ['seconds', () => '10800'],
    ['a date', () => new Date(Date.now() + 10_800_000).toUTCString()],
  ])('waits as long as a rate limit asks in %s', async (_, retryAfter) => {
    await using rig = await start();
    const body = JSON.stringify({ type: 'urn:ietf:params:acme:error:rateLimited', detail: 'wait' });
    rig.request = async () => ({ status: 429, headers: { 'retry-after': retryAfter() }, body });
    await rig.lead();
    await failures(rig, 1);
    expect(rig.status('shop.test').Error).toBe(`${directory} answered 429: rateLimited: wait`);
    expect(delayMs(rig) / 3_600_000).toBeCloseTo(3, 1);
  });

  test.each(['<html>', 'null', '{"newAccount":"http://ca.test/a"}'])(
    'names the setting if the directory answers %s',
    async (body) => {
      await using rig = await start();
      rig.request = async () => ({ status: 200, headers: {}, body });
      await rig.lead();
      await failures(rig, 1);
      expect(rig.status('shop.test').Error).toContain('check the URL of the ACME directory');
      expect(rig.requests).toBe(1);
    },
  );

  test('serves the previous certificate while an order fails', async () => {
    await using rig = await start();
    await rig.update('shop', 'shop.test', 'internal');
    await rig.lead();
    const chain = await rig.served('shop.test');
    await rig.update('shop', 'shop.test', 'auto');
    await failures(rig, 1);
    expect(rig.status('shop.test')).toMatchObject({ State: 'valid', Issuer: 'internal' });
    expect(await rig.served('shop.test')).toBe(chain);
  });

  test('does not repeat an attempt whose failure it cannot store', async () => {
    await using rig = await start();
    rig.request = async () => {
      rig.proposer.answerOnce({ kind: 'dropped', reason: 'diskFull' });
      throw new Error('connection refused');
    };
    await rig.lead();
    await until(() => JSON.stringify(rig.log.lines).includes('cannot store'));
    await afterPass(rig, 'later');
    expect(rig.requests).toBe(1);
  });
});

describe('the ACME settings', () => {
  test("choose Let's Encrypt only when its terms are accepted and no directory is set", async () => {
    await using rig = new HttpsRig();
    expect(directoryOf(await rig.configure({ contact: ' mailto:me@shop.test\r' }))).toBe('');
    expect(directoryOf(await rig.configure({ acceptsTerms: true }))).toContain('letsencrypt.org');
    const settings = await rig.configure({ directory });
    expect([directoryOf(settings), settings.contact]).toEqual([directory, 'me@shop.test']);
  });

  test('keep only the certificates of the trusted CA', async () => {
    await using rig = new HttpsRig();
    const trustedCaPem = `\uFEFF${shop.chainPem}${shop.keyPem}`.replaceAll('\n', '\r\n');
    expect(await rig.configure({ trustedCaPem })).toMatchObject({ trustedCaPem: shop.chainPem });
  });

  test.each([
    [{ directory: 'http://ca.test/dir' }, 'must be an https:// URL'],
    [{ directory: 'https://me:word@ca.test/dir' }, 'must be an https:// URL'],
    [{ contact: 'a@shop.test, b@shop.test' }, 'must be one e-mail address'],
    [{ trustedCaPem: shop.keyPem }, 'must be one or more certificates in PEM'],
  ])('refuse bad value %#', async (change, message) => {
    await using rig = new HttpsRig();
    await expect(rig.configure(change)).rejects.toThrow(message);
  });
});
