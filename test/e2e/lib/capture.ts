import { spawn } from 'node:child_process';
import { once } from 'node:events';

/**
 * Returns the packets that tcpdump sees while `work` runs.
 * @param inside the command prefix of the namespace
 * @param selection the device, and then a filter
 */
export async function capture(
  inside: readonly string[],
  selection: string,
  work: () => Promise<unknown>,
): Promise<Buffer> {
  const [program = '', ...prefix] = inside;
  const line = `tcpdump -B 65536 --immediate-mode -U -w - -i ${selection}`;
  const tcpdump = spawn(program, [...prefix, ...line.split(' ')]);
  const chunks = tcpdump.stdout.toArray();
  try {
    await once(tcpdump.stderr, 'data');
    await work();
  } finally {
    tcpdump.kill();
  }
  return Buffer.concat(await chunks);
}
