// Takes all copies down without the managers, so that their peers can take over. The files stay.
import { stat } from 'node:fs/promises';
import { scriptPath, unlessAbsent } from './run-files.ts';
import { attempt, runTool } from './tools.ts';

const unit = 'shoal-standby.service';

async function exists(path: string): Promise<boolean> {
  return (await unlessAbsent(stat(path))) !== undefined;
}

/**
 * Has systemd release the copies at shutdown, after the containers have stopped and while the
 * network is up. systemd's own unmount comes later, and would wait for held writes. The unit is
 * transient, so it needs no installation. Stopping it at any other time does nothing.
 */
export async function releaseAtShutdown(directory: string, signal: AbortSignal): Promise<void> {
  if (!(await exists('/run/systemd/system')) || (await exists(`/run/systemd/transient/${unit}`)))
    return;
  const properties = [
    'Description=Shoal standby volumes',
    'RemainAfterExit=yes',
    'TimeoutStopSec=300',
    'Before=shoal.service docker.service containerd.service snap.docker.dockerd.service',
    'After=network.target network-online.target',
    `RequiresMountsFor=${JSON.stringify(directory)}`,
    `ExecStop=/bin/sh ${scriptPath} shutdown`,
  ].map((property) => `--property=${property}`);
  await runTool(
    'systemd-run',
    ['--quiet', '--collect', '--no-block', `--unit=${unit}`, ...properties, '/bin/true'],
    signal,
  );
}

/** For a node that leaves its cluster. It ends every process that still uses a copy. */
export async function releaseCopies(signal: AbortSignal): Promise<void> {
  if (await exists(scriptPath))
    await attempt('take down the standby volumes', runTool('sh', [scriptPath, 'release'], signal));
}
