// Tests user-supplied root certificates made with OpenSSL: which are refused and why, and that
// OpenSSL verifies the certificates issued under the accepted ones.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';

import type { GivenRoot } from '../../../../proto/ports/cluster-api.ts';
import { toPem } from '../../../../manager/ca/pem.ts';
import { CaRig } from '../../../lib/manager/ca-rig.ts';

const cwd = mkdtempSync(join(tmpdir(), 'shoal-root-'));
const p256 = '-newkey ec -pkeyopt ec_paramgen_curve:P-256';

afterAll(() => {
  rmSync(cwd, { recursive: true });
});

function openssl(line: string, input = ''): string {
  return execFileSync('openssl', line.split(' '), { cwd, input, stdio: 'pipe' }).toString();
}

function root(options = p256): GivenRoot {
  const certificatePem = openssl(
    `req -x509 -nodes -days 3650 -subj /O=Ex/CN=Root -keyout key ${options}`,
  );
  return { certificatePem, keyPem: readFileSync(join(cwd, 'key'), 'utf8') };
}

function verify(chainPem: string, rootPem: string): string {
  writeFileSync(join(cwd, 'root'), rootPem);
  writeFileSync(join(cwd, 'chain'), chainPem);
  return openssl('verify -purpose sslserver -CAfile root -untrusted chain chain');
}

const saved = (pem: string): string => `\uFEFF${pem.replaceAll('\n', ' \r\n  ')}`;

test.each([
  p256,
  '-newkey ec -pkeyopt ec_paramgen_curve:P-384 -addext subjectKeyIdentifier=0102 -addext authorityKeyIdentifier=none',
  '-newkey rsa:2048',
])(
  'a root of %s, saved with BOM and CRLF, signs under both roots and is rotated away',
  async (options) => {
    const rig = await CaRig.found();
    const node = await rig.join('manager');
    const given = root(options);
    rig.wallMs = Date.now();
    const keyPem = saved(openssl('pkey -traditional', given.keyPem));
    await rig.update({}, { root: { certificatePem: saved(given.certificatePem), keyPem } });
    const renewed = rig.report(await rig.renew(node));
    for (const trusted of [node.trustRootPem, given.certificatePem])
      expect(verify(renewed.certificatePem, trusted)).toContain('OK');
    rig.decide();
    expect(rig.lifecycle.trustRootPem).toBe(given.certificatePem);
    const [next] = await rig.rotateWith(renewed);
    expect(verify(next.certificatePem, given.certificatePem)).toContain('OK');
  },
);

test('a root that cannot be used is refused with the reason, and nothing changes', async () => {
  const rig = await CaRig.found();
  const good = root();
  writeFileSync(join(cwd, 'parent'), good.certificatePem + good.keyPem);
  writeFileSync(join(cwd, 'current'), toPem('PRIVATE KEY', rig.keys.rootKeyPkcs8));
  const cases: [GivenRoot, string][] = [
    [{ ...good, keyPem: '' }, 'external CAs are not supported'],
    [{ ...good, certificatePem: '' }, 'cert must also be provided'],
    [{ ...good, certificatePem: good.keyPem }, 'not a certificate in PEM format'],
    [{ ...good, certificatePem: good.certificatePem.replace('MI', 'xx') }, 'not a certificate'],
    [{ ...good, certificatePem: good.certificatePem.repeat(2) }, 'not a bundle'],
    [{ ...good, keyPem: good.keyPem.slice(0, 100) }, 'not a private key in PEM format'],
    [{ ...good, keyPem: openssl('pkey -aes128 -passout pass:abcd', good.keyPem) }, 'is encrypted'],
    [{ ...good, keyPem: root().keyPem }, 'does not match'],
    [root('-newkey rsa:1024'), 'at least 2048 bits'],
    [root('-newkey ed25519'), 'must be ECDSA'],
    [root(`${p256} -days 300`), 'valid for another year'],
    [root(`${p256} -addext subjectKeyIdentifier=0102`), 'self-signed root'],
    [root(`${p256} -CA parent`), 'self-signed root'],
    [root(`${p256} -addext basicConstraints=CA:FALSE`), 'not a CA certificate'],
    [root(`${p256} -addext keyUsage=digitalSignature`), 'not a CA certificate'],
    [root(`${p256} -addext basicConstraints=CA:TRUE,pathlen:0`), 'path length of 0'],
    [root(`${p256} -addext nameConstraints=permitted;DNS:example.org`), 'name constraints'],
    [root('-key current'), 'a new root needs a new key'],
  ];
  rig.wallMs = Date.now();
  for (const [given, reason] of cases)
    await expect(rig.update({}, { root: given })).rejects.toThrow(reason);
  expect(rig.proposer.requests).toEqual([]);
});
