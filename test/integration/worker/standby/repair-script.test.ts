import { expect, test } from 'vitest';
import { runProgram } from '../../../../common/platform/programs.ts';
import { repairFunction } from '../../../../worker/standby/platform/repair-script.ts';

async function onImage(steps: string): Promise<string[]> {
  const script = `${repairFunction}
    mount -t tmpfs tmpfs /mnt && cd /mnt && mkfs.ext4 -q -b 4096 image 16M >/dev/null || exit 1
    damage() { debugfs -w -R "$1" image 2>/dev/null; }
    try() { rm -f log; repair image log 2>&1; echo $? $([ ! -e log ] || echo checked); }
    ${steps}`;
  const { stdout } = await runProgram('unshare', ['-m', 'sh', '-c', script]);
  return stdout.trim().split('\n');
}

test.each([
  ['a crash', `damage 'feature needs_recovery' >/dev/null`, '0'],
  ['an error in the superblock', `damage 'ssv state 3'`, '0 checked'],
  ['an error in the journal', `damage 'zap_block -f <8> -o 35 -l 1 -p 5 0'`, '0 checked'],
])('checks only a file system with errors: %s', async (_, damage, first) => {
  expect(await onImage(`${damage}; try; try`)).toEqual([first, '0']);
});

test('names damage that needs a person, and waits for the repair', async () => {
  const advice = expect.stringContaining("run 'e2fsck -f image'");
  const steps = `damage 'clri <2>'; damage 'ssv state 3'; try; try; e2fsck -fy image >&2; try`;
  expect(await onImage(steps)).toEqual([advice, '1 checked', advice, '1', '0']);
});
