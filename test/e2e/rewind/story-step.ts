import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';

import { inEach, type Shop } from './shop.ts';

/** The commands of the guide's section, without the word `shoal`, for this shop and time. */
async function guideCommands({ name }: Shop, atMs: number): Promise<readonly string[]> {
  const guide = await readFile(`${import.meta.dirname}/../../../docs/guides/recovery.md`, 'utf8');
  const [, script = ''] = /## Getting rows back.*?```sh\n(.*?)\n```/s.exec(guide) ?? [];
  return script
    .replace('14:02 UTC', new Date(atMs).toISOString())
    .replaceAll(/(?<!-d )shop/g, name)
    .replaceAll('look', `look${name}`)
    .replaceAll('-U postgres', '-U shop')
    .replaceAll(/^shoal (deploy|stack rm)/gm, '$& --yes')
    .split('\n\n')
    .map((command) => command.replace(/^shoal /, ''));
}

export function storyStep(shops: readonly Shop[]): void {
  test("the guide's commands bring 69 deleted rows back, and later orders stay", async () => {
    await inEach(shops, async (shop) => {
      await shop.takeOrders(async () => {
        await expect.poll(() => shop.orders.length, { timeout: 60_000 }).toBeGreaterThan(100);
        const commands = await guideCommands(shop, Date.now());
        expect(commands.length).toBeLessThanOrEqual(4);
        await sleep(1000);
        const mistake = 'delete from orders where id between 20 and 88 returning id';
        expect((await shop.sql(mistake)).split('\n')).toHaveLength(69);

        let output = '';
        for (const command of commands) output += await shop.shoal(command);
        expect(output).toContain('INSERT 0 69');
      });
      await shop.expectOrdersUpTo(Date.now());
    });
  });
}
