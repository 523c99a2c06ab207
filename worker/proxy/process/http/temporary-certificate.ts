// Encodes one fixed X.509 certificate (RFC 5280, section 4.1), so that the proxy need not load the managers' X.509 library.
import { newProxyCertificate, type ProxyCertificate } from '../../../../proto/gen/node.ts';

const Tag = {
  integer: 0x02,
  bitString: 0x03,
  oid: 0x06,
  utf8String: 0x0c,
  utcTime: 0x17,
  generalizedTime: 0x18,
  sequence: 0x30,
  set: 0x31,
  version: 0xa0,
} as const;
const ecdsaWithSha256 = '2a8648ce3d040302';
const commonName = '550403';

/** Generates a self-signed certificate that names no host and does not expire. Only a client that verifies nothing accepts it. */
export function temporaryCertificate(): ProxyCertificate {
  const crypto = process.getBuiltinModule('node:crypto');
  const { publicKey, privateKey } = crypto.generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const algorithm = der(Tag.sequence, der(Tag.oid, Buffer.from(ecdsaWithSha256, 'hex')));
  const attribute = der(
    Tag.sequence,
    der(Tag.oid, Buffer.from(commonName, 'hex')),
    der(Tag.utf8String, Buffer.from('Shoal temporary certificate')),
  );
  const name = der(Tag.sequence, der(Tag.set, attribute));
  const validity = der(
    Tag.sequence,
    der(Tag.utcTime, Buffer.from('000101000000Z')),
    der(Tag.generalizedTime, Buffer.from('99991231235959Z')),
  );
  const version3 = der(Tag.version, der(Tag.integer, Buffer.of(2)));
  // The leading byte keeps the number positive and its encoding minimal.
  const serial = der(Tag.integer, Buffer.of(1), crypto.randomBytes(15));
  const key = publicKey.export({ type: 'spki', format: 'der' });
  const content = der(Tag.sequence, version3, serial, algorithm, name, validity, name, key);
  const signature = der(Tag.bitString, Buffer.of(0), crypto.sign('sha256', content, privateKey));
  return newProxyCertificate({
    chainPem: new crypto.X509Certificate(
      der(Tag.sequence, content, algorithm, signature),
    ).toString(),
    keyPem: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
  });
}

/** Encodes a DER value of less than 64 KiB. */
function der(tag: number, ...parts: Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  const { length } = content;
  const digits = length < 0x100 ? [length] : [length >> 8, length & 0xff];
  const prefix = length < 0x80 ? [] : [0x80 + digits.length];
  return Buffer.concat([Buffer.of(tag, ...prefix, ...digits), content]);
}
