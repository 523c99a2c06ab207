// Stands for a daemon that pauses containers, in the engine's mount namespace. It prints the outcomes.
import { statSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { diskOwner } from '../../../../lib/disk-owner.ts';
import { NodeClock } from '../../../../../common/platform/clock.ts';
import { EngineClient } from '../../../../../common/platform/engine/client.ts';
import { awaitResumed } from '../../../../../worker/backups/leftover-pauses.ts';
import { VolumeWriters } from '../../../../../worker/backups/volume-writers.ts';
import { hostBackupPorts } from '../../../../../worker/backups/platform/backup-ports.ts';
import { freezerOf } from '../../../../../worker/backups/platform/cgroup-freezer.ts';
import { EngineVolumeHost } from '../../../../../worker/volumes/platform/engine-volume-host.ts';
import { isShoalError } from '../../../../../common/pure/errors.ts';

const [socketPath, directory, mode, rounds, ...names] = process.argv.slice(2);
const clock = new NodeClock();
const { signal } = new AbortController();
const engine = new EngineClient(socketPath);
const host = new EngineVolumeHost({ engine, volumes: engine.volumes, clock });
const { containers } = hostBackupPorts(engine.connection, directory, diskOwner());
const outcomes = [];

/** The container and its volume have the same name. */
async function pauseOften(name) {
  const writers = new VolumeWriters({ copies: { host }, containers, engine, clock });
  const volume = await host.find(name, signal);
  const { Id } = await engine.inspectContainer(name, signal);
  const size = () => statSync(`${volume.directory}/log`).size;
  const read = async () => {
    if (!containers.isHeld(Id)) return 'no cgroup';
    const before = size();
    if (mode === 'thawed') freezerOf(Id).set(false);
    await sleep(100);
    return size() === before ? 'still' : 'written';
  };
  for (let round = 0; round < Number(rounds); round += 1) {
    const checks: Promise<unknown>[] = [];
    // The first health check starts 300 ms after a pause.
    const prepare = async () => {
      await sleep(200 + ((round * 37) % 200));
      if (mode !== 'early') return;
      const named = (error: unknown) =>
        isShoalError(error, 'conflict') ? 'paused' : String(error);
      checks.push(engine.runHealthCheck(Id, signal).catch(named));
      await sleep((round * 7) % 60);
    };
    const pause = { limitMs: 10_000, prepare, read, ended: () => undefined };
    outcomes.push(await writers.paused([volume], pause, signal).catch(String));
    outcomes.push(...(await Promise.all(checks)).filter((one) => one !== true && one !== 'paused'));
  }
}

await awaitResumed({ containers, clock }, signal);
if (mode === 'killed') {
  // The engine gets only the requests to pause, so that a caught health check stays caught.
  const { transport } = engine.connection;
  const request = transport.request.bind(transport);
  let frozen = 0;
  transport.request = async (call, inner) => {
    if (call.method === 'POST') return await request(call, inner);
    if ((frozen += 1) === names.length) process.kill(process.pid, 'SIGKILL');
    return { text: '' };
  };
  await containers.pause(names, 600_000, signal);
}
await Promise.all(names.map(pauseOften));
console.log(JSON.stringify(outcomes));
process.exit();
