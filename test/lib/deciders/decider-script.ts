import { readFileSync } from 'node:fs';
import { expectGolden } from '../golden.ts';
import { DeciderWorld } from './decider-world.ts';

/**
 * Runs a script of commands against the deciders and a real store, and compares the output with the
 * script's. `vitest -u` rewrites the expected output.
 *
 * Each paragraph has comments (`# ...`), one command per line, `----`, and the output. In
 * `name=value`, write `_` for a space. The commands are defined in `DeciderWorld`.
 */
export async function runScript(path: string): Promise<void> {
  const text = readFileSync(new URL(`../../testdata/${path}`, import.meta.url), 'utf8');
  const world = new DeciderWorld();
  const rendered = text
    .trimEnd()
    .split(/\n\n+/)
    .map((paragraph) => renderParagraph(world, paragraph));
  await expectGolden(`${rendered.join('\n\n')}\n`, path);
}

function renderParagraph(world: DeciderWorld, paragraph: string): string {
  const [head = ''] = paragraph.split('\n----');
  const commands = head.split('\n').filter((line) => line !== '' && !line.startsWith('#'));
  if (commands.length === 0) return head;
  const output = commands.flatMap((command) => world.run(command));
  return [head, '----', ...(output.length === 0 ? ['ok'] : output)].join('\n');
}
