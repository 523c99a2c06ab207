import { expect } from 'vitest';

/**
 * Compares text with the golden file `test/testdata/<path>`; `vitest -u` rewrites it. Trailing
 * spaces are marked with `$`, because editors strip them.
 */
export async function expectGolden(text: string, path: string): Promise<void> {
  const marked = text.replaceAll(/ $/gm, ' $');
  await expect(marked).toMatchFileSnapshot(
    new URL(`../testdata/${path}`, import.meta.url).pathname,
  );
}
