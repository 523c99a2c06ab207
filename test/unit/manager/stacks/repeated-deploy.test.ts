import { expect, test } from 'vitest';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

test('a deploy during its own release says how to follow it, and asks for no fix', async () => {
  const rig = new ReleasesRig();
  await rig.start({ web: { image: 'web:hang' } });
  rig.run(1000);
  const { Errors, Warnings } = await rig.plan({ web: { image: 'web:hang' } });
  expect(Errors).toEqual([
    { Message: expect.stringContaining('waits for web: follow it with "shoal stack wait shop"') },
  ]);
  expect(JSON.stringify([Errors, Warnings])).not.toContain('fix');
});
