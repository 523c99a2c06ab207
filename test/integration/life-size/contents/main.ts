// Generates contents that compress about as real ones do: main.ts packages|uploads|lines PATH COUNT MEGABYTES SEED
import { createCipheriv, createHash } from 'node:crypto';
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { seededRandom } from '../../../../common/pure/random.ts';

const [kind, path] = process.argv.slice(2);
const [count, megabytes, seed] = process.argv.slice(4).map(Number);
const random = seededRandom(seed);
const key = createHash('md5').update(`${kind} ${seed}`).digest();
const cipher = createCipheriv('aes-128-ctr', key, key);
const fraction = () => (random.u32() + 1) / 2 ** 32;
/** Draws an index below `length` by Zipf's law. */
const rank = (length: number) => Math.floor(length ** fraction()) - 1;

const letters = 'etaoinsrlcdumphfgbvywkxjqz';
const words = Array.from({ length: 8000 }, () =>
  Array.from({ length: 2 + random.below(8) }, () => letters[rank(letters.length)]).join(''),
);
const phrases = Array.from({ length: 200_000 }, () =>
  Buffer.from(`${Array.from({ length: 4 }, () => words[rank(words.length)]).join(' ')} `),
);

/** Like source code, it shrinks to about a quarter with gzip. */
function text(length: number): Buffer {
  const bytes = Buffer.allocUnsafe(length);
  for (let at = 0; at < length;) at += phrases[rank(phrases.length)].copy(bytes, at);
  return bytes;
}

/** Like a picture, it does not shrink. */
function noise(length: number): Buffer {
  return cipher.update(Buffer.alloc(length));
}

/** Log-normal sizes that add up to `megabytes`: most are small, and a few are large. */
function drawSizes(sigma: number): number[] {
  const normal = () => Math.sqrt(-2 * Math.log(fraction())) * Math.cos(2 * Math.PI * fraction());
  const weights = Array.from({ length: count }, () => Math.exp(sigma * normal()));
  const scale = (megabytes * 1e6) / weights.reduce((sum, one) => sum + one);
  return weights.map((weight) => Math.ceil(weight * scale));
}

function writeTree(sigma: number, pictureShare: number, folderOf: (index: number) => string): void {
  for (const [index, size] of drawSizes(sigma).entries()) {
    const isPicture = fraction() < pictureShare;
    const name = `${noise(8).toString('hex')}.${isPicture ? 'jpg' : 'txt'}`;
    const file = join(path, folderOf(index), name);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, isPicture ? noise(size) : text(size));
  }
}

function writeLines(): void {
  const sizes = drawSizes(0.5);
  while (sizes.length > 0) {
    const lines = sizes.splice(-10_000).map((size) => text(size + 1).fill('\n', size));
    appendFileSync(path, Buffer.concat(lines));
  }
}

if (kind === 'packages') writeTree(2, 0.12, (index) => `${words[index >> 5]}/${words[index % 4]}`);
else if (kind === 'uploads') writeTree(1.3, 0.85, (index) => `${index % 5}/${index % 12}`);
else writeLines();
