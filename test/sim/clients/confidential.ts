// The secret data and registry credentials of simulated users, and how to recognize them.

/**
 * A marker that starts every simulated secret, config and credential, so that leaks can be found.
 * Its length is a multiple of three, so its base64 form is also a prefix of theirs.
 */
const marker = 'CONFIDENTIAL';

/** The label of a secret or config from which a check derives the data that the user gave. */
export const serialLabel = 'serial';

/** The simulated registry credentials, encoded as the `X-Registry-Auth` header. */
export const registryAuth: string = btoa(JSON.stringify({ password: marker, username: 'user' }));

/**
 * The strings that reveal a leaked secret: the marker as text, base64, hex and a JSON byte array,
 * and the encoded registry credentials.
 */
const forms = [
  marker,
  btoa(marker),
  Buffer.from(marker).toString('hex'),
  JSON.stringify(new TextEncoder().encode(marker)).slice(1, -1),
  registryAuth,
];

export function fileData(name: string, serial: string): string {
  return `${marker} ${name} ${serial}`;
}

export function revealsSecret(content: string | Uint8Array): boolean {
  if (typeof content === 'string') return forms.some((form) => content.includes(form));
  const bytes = Buffer.from(content.buffer, content.byteOffset, content.length);
  return forms.some((form) => bytes.includes(form));
}
