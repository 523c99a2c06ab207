import { busyboxImage, loadBusyboxImage } from '../../integration/lib/busybox-image.ts';
import type { Testbed } from '../../integration/testbed/testbed.ts';

/** Creates the cron job `greet`, which prints "hello" on the worker n4. */
export async function createCronJob(bed: Testbed, schedule: string): Promise<void> {
  await loadBusyboxImage(bed.host(4).engine.socketPath);
  const create = 'service create -d --no-resolve-image --name greet --mode replicated-job';
  const labels = ['-l', `shoal.cron.schedule=${schedule}`, '-l', 'shoal.cron.timezone=Asia/Tokyo'];
  const program = ['--entrypoint', 'sh', busyboxImage, '-c', 'echo hello'];
  const flags = [...labels, '--constraint', 'node.role==worker', ...program];
  await bed.host(1).mustDocker(...create.split(' '), ...flags);
}
