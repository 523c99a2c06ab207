import { decodeBase64 } from '../../common/pure/text/base64.ts';
import { toPem } from '../ca/pem.ts';

export interface PemBlock {
  readonly label: string;
  /** Undefined when the block's content is not base64. */
  readonly der: Uint8Array | undefined;
}

/** Finds the PEM blocks of a text. Text between the blocks, a byte order mark, indentation and line endings make no difference. */
export function pemBlocks(text: string): PemBlock[] {
  return text
    .split('-----BEGIN ')
    .slice(1)
    .map((block) => {
      const [label = '', content = '', end] = block.split('-----', 3);
      const isClosed = end === `END ${label}`;
      return { label, der: isClosed ? decodeBase64(content.replaceAll(/\s/g, '')) : undefined };
    });
}

/** Returns each certificate of a text as clean PEM, or undefined if one of them is cut short or is not base64. */
export function certificatePems(text: string): string[] | undefined {
  const pems: string[] = [];
  for (const { label, der } of pemBlocks(text)) {
    if (label !== 'CERTIFICATE') continue;
    if (der === undefined) return undefined;
    pems.push(toPem(label, der));
  }
  return pems;
}

export function keyPemOf(pkcs8: Uint8Array): string {
  return toPem('PRIVATE KEY', pkcs8);
}
