// The secret data and registry credentials of simulated users, and how to recognize them.

/** Starts every secret, config and credential. Its length is a multiple of three, so its base64 starts theirs. */
const marker = 'CONFIDENTIAL';

/** The label of a secret or config from which a check derives the data that the user gave. */
export const serialLabel = 'serial';

/** The value of `X-Registry-Auth`. */
export const registryAuth: string = btoa(JSON.stringify({ password: marker, username: 'user' }));

/** The marker as text, as base64, as hex and as the JSON of a byte array; and the credentials as they are sent. */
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
