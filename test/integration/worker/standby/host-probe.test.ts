import { expect, test } from 'vitest';
import { runProgram } from '../../../../common/platform/programs.ts';
import { requiredTools } from '../../../../worker/standby/platform/remedies.ts';

const source = new URL('../../../../worker/standby/platform/host-probe.ts', import.meta.url);
const bareHost = `for path in /etc /usr/sbin /proc; do mount -n -t tmpfs tmpfs $path; done; PATH=/usr/sbin exec "$@"`;

/** Prints how often modprobe has run after each change of the host. */
const scenario = `
import * as fs from 'node:fs';
const probe = new (await import('${source.href}')).HostProbe();
const install = (tool, code) =>
  fs.writeFileSync('/usr/sbin/' + tool, '#!/bin/sh\\necho >>/etc/runs; exit ' + code, { mode: 0o755 });
async function survey() {
  for (let count = 0; count < 3; count += 1) await probe.driverError(new AbortController().signal);
  process.stdout.write(fs.statSync('/etc/runs').size + ' ');
}
fs.writeFileSync('/etc/runs', '');
await survey();
for (const tool of ${JSON.stringify(requiredTools)}) install(tool, 0);
await survey();
install('modprobe', 1);
fs.mkdirSync('/etc/modprobe.d');
fs.writeFileSync('/etc/modprobe.d/drbd.conf', '');
await survey();
probe.forgetFailure();
await survey();
`;

test('notices new tools, and repeats modprobe only after a change or for a copy', async () => {
  const node = [process.execPath, '--input-type=module', '-e', scenario];
  const { stdout } = await runProgram('unshare', ['-m', 'sh', '-ec', bareHost, 'sh', ...node]);
  expect(stdout).toBe('0 1 2 3 ');
});
