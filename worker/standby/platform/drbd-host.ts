import type { EngineVolumeClient } from '../../../common/platform/engine/volume-client.ts';
import { startProgram } from '../../../common/platform/programs.ts';
import type { Clock } from '../../../common/ports/clock.ts';
import type { Log } from '../../../common/ports/log.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import {
  copiesDirectory,
  copyDeviceName,
  pairDataDirectory,
} from '../../../common/pure/standby/standby-paths.ts';
import { SingleFlight } from '../../../common/run/single-flight.ts';
import type { ChecksumCopyRequest } from '../../../proto/gen/volumes.ts';
import type {
  CopySpec,
  CopyStep,
  LocalCopy,
  StandbyHost,
  StandbySupport,
} from '../../../proto/ports/standby-host.ts';
import { untilWritesFlow } from './block-devices.ts';
import { BlockingSteps } from './blocking-steps.ts';
import { readChecksums } from './checksums.ts';
import { CopyFiles, type CopyRecord } from './copy-files.ts';
import { readCopy, readState } from './copy-state.ts';
import { drbdadm, runStep, type StepContext } from './copy-steps.ts';
import { HostProbe } from './host-probe.ts';
import { hostScript } from './host-script.ts';
import { releaseAtShutdown } from './release.ts';
import { locationPath, readText, scriptPath, writeRunFile } from './run-files.ts';
import { attempt, toolEnvironment } from './tools.ts';

const upkeepMs = 30_000;
const rewatchMs = 2000;

/** Completes "cannot ...". */
const actions: Readonly<Record<CopyStep['kind'], string>> = {
  create: 'create the copy',
  up: 'attach the copy',
  flush: 'flush the resync to the disk',
  reconfigure: "replace the copy's handlers",
  connect: 'connect to the other copy',
  'skip-sync': 'declare the new copies equal',
  primary: 'make the copy primary',
  format: 'create the file system',
  mount: 'mount the file system',
  'permit-alone': 'permit writes without the standby',
  'forbid-alone': 'forbid writes without the standby',
  disconnect: 'disconnect from the other copy',
  'kill-users': "kill the volume's users",
  detach: 'detach the copy',
  'resume-io': 'release the held writes',
  unmount: 'unmount the file system',
  secondary: 'make the copy secondary',
  reserve: 'enlarge the copy',
  resize: 'enlarge the DRBD device',
  grow: 'enlarge the file system',
  down: 'take the copy down',
};

interface DrbdHostParts {
  readonly volumes: Pick<EngineVolumeClient, 'storage'>;
  readonly clock: Clock;
  readonly log: Log;
}

/** Drives DRBD 8.4. All state is in the kernel, in /run and in the copies' files, so the daemon may end at any time. */
export class DrbdHost implements StandbyHost {
  readonly #parts: DrbdHostParts;
  readonly #probe = new HostProbe();
  readonly #blocking: BlockingSteps;
  readonly #loading = new SingleFlight<CopyFiles>();
  readonly #installing = new SingleFlight<void>();
  /** The copies that are being set up or deleted. Doing both at once would leave a device without its files. */
  readonly #changing = new Set<string>();
  #loaded: CopyFiles | undefined;

  constructor(parts: DrbdHostParts) {
    this.#parts = parts;
    this.#blocking = new BlockingSteps(
      parts.clock,
      async (copy) => (await readState(copy))?.isSuspended === true,
    );
  }

  async support(signal: AbortSignal): Promise<StandbySupport> {
    const error = await attempt('check for DRBD', this.#probe.driverError(signal));
    if (error !== '') return { error, foreignMinors: [], foreignPorts: [], freeBytes: 0 };
    const { directory, records } = await this.#files(signal);
    const support = await attempt('check for DRBD', this.#probe.support(directory, signal));
    if (records.size === 0) return support;
    const kernel = await attempt('check for DRBD', this.#probe.kernelWithoutDrbd(signal));
    return { ...support, kernelWithoutDrbd: kernel };
  }

  async copies(signal: AbortSignal): Promise<readonly LocalCopy[]> {
    const files = await this.#files(signal);
    const readings = [...files.records.values()].map(async (record) => {
      const copy = await readCopy(files, record);
      return copy.resource !== undefined || (await files.mayExist(copy.copyId)) ? [copy] : [];
    });
    return (await attempt('read the state of DRBD', Promise.all(readings))).flat();
  }

  run(copy: CopySpec, step: CopyStep, signal: AbortSignal): Promise<void> {
    const run = (): Promise<void> => this.#run(copy, step, signal);
    const setsUp = step.kind === 'create' || step.kind === 'up';
    const work = setsUp ? (): Promise<void> => this.#change(copy, run) : run;
    return attempt(actions[step.kind], this.#blocking.run(copy, step.kind, work, signal));
  }

  async generationIds({ copyId }: CopySpec, signal: AbortSignal): Promise<string> {
    const reading = this.#context(copyId, signal).then((context) =>
      (context.now.resource?.disk ?? 'Diskless') === 'Diskless'
        ? context.files.generationIds(copyId, signal)
        : drbdadm(context, 'get-gi'),
    );
    return await attempt("read the copy's generation ids", reading);
  }

  async paths(copyId: string, signal: AbortSignal): ReturnType<StandbyHost['paths']> {
    const files = await this.#files(signal);
    return {
      image: files.path(copyId, 'image'),
      directory: pairDataDirectory(recordOf(files, copyId).pairId),
    };
  }

  async remove(copyId: string, signal: AbortSignal): Promise<void> {
    const files = await this.#files(signal);
    const record = files.records.get(copyId);
    if (record === undefined) return;
    await this.#change(record, async () => {
      if ((await attempt('delete the copy', readState(record))) !== undefined) throw inUse(record);
      // An interrupted `up` or `down` leaves loop devices, which would keep the space.
      await this.run(record, { kind: 'down' }, signal);
      await attempt('delete the copy', files.remove(copyId));
    });
  }

  async checksums(range: ChecksumCopyRequest, signal: AbortSignal): Promise<Uint8Array> {
    const image = (await this.#files(signal)).path(range.copyId, 'image');
    await attempt(
      'read the copy',
      untilWritesFlow(copyDeviceName(range.copyId), this.#parts.clock, signal),
    );
    return await attempt('read the copy', readChecksums(image, range, signal));
  }

  async watch(changed: () => void, signal: AbortSignal): Promise<void> {
    await Promise.all([
      this.#repeat(() => followEvents(changed, signal), rewatchMs, signal),
      this.#repeat(() => this.#upkeep(signal), upkeepMs, signal),
    ]);
  }

  async #change(copy: CopySpec, work: () => Promise<void>): Promise<void> {
    if (this.#changing.has(copy.copyId)) throw inUse(copy);
    this.#changing.add(copy.copyId);
    await work().finally(() => this.#changing.delete(copy.copyId));
  }

  async #run(copy: CopySpec, step: CopyStep, signal: AbortSignal): Promise<void> {
    const files = await this.#files(signal);
    if (step.kind === 'create' || step.kind === 'up') {
      this.#probe.forgetFailure();
      const error =
        step.kind === 'up'
          ? await this.#probe.driverError(signal)
          : (await this.support(signal)).error;
      if (error !== '') throw new ShoalError('failedPrecondition', error);
      await (step.kind === 'up' ? this.#install(files, signal) : files.create(copy, signal));
    }
    if (step.kind === 'reconfigure' || step.kind === 'flush') await this.#install(files, signal);
    await runStep(await this.#context(copy.copyId, signal), step, copy.sizeBytes);
  }

  async #context(copyId: string, signal: AbortSignal): Promise<StepContext> {
    const files = await this.#files(signal);
    const record = recordOf(files, copyId);
    return { files, record, now: await readCopy(files, record), signal };
  }

  async #files(signal: AbortSignal): Promise<CopyFiles> {
    const load = async (shared: AbortSignal): Promise<CopyFiles> => {
      const known = await readText(locationPath);
      const directory =
        known === '' ? copiesDirectory((await this.#parts.volumes.storage(shared)).root) : known;
      const files = await CopyFiles.load(directory);
      return (this.#loaded ??= files);
    };
    return this.#loaded ?? (await attempt('list the copies', this.#loading.run('', load, signal)));
  }

  /** Sets up what a running copy needs without the daemon. */
  #install({ directory }: CopyFiles, signal: AbortSignal): Promise<void> {
    const install = async (shared: AbortSignal): Promise<void> => {
      if ((await readText(scriptPath)) !== hostScript.trim())
        await writeRunFile(scriptPath, hostScript);
      if ((await readText(locationPath)) !== directory) await writeRunFile(locationPath, directory);
      await releaseAtShutdown(directory, shared);
    };
    return this.#installing.run('', install, signal);
  }

  async #upkeep(signal: AbortSignal): Promise<void> {
    const files = await this.#files(signal);
    const running = (await this.copies(signal)).filter(({ resource }) => resource !== undefined);
    if (running.length > 0) await this.#install(files, signal);
    for (const { copyId } of running) await files.fillHoles(copyId, signal);
  }

  async #repeat(work: () => Promise<void>, pauseMs: number, signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#parts;
    while (!signal.aborted) {
      await attempt('maintain the copies', work()).catch((error: unknown) => {
        if (signal.aborted) return;
        if (!isShoalError(error)) throw error;
        log.at('warn', 'the upkeep of standby volumes failed; retrying', { error });
      });
      await clock.sleep(pauseMs, signal).catch(() => undefined);
    }
  }
}

function inUse({ name }: CopySpec): ShoalError {
  return new ShoalError('failedPrecondition', `the copy of volume ${name} is in use`);
}

function recordOf(files: CopyFiles, copyId: string): CopyRecord {
  const record = files.records.get(copyId);
  if (record === undefined)
    throw new ShoalError('notFound', `${files.directory} holds no copy ${copyId}`);
  return record;
}

async function followEvents(changed: () => void, signal: AbortSignal): Promise<void> {
  if ((await readText('/proc/drbd')) === '') return;
  // The kernel kills the program when the daemon ends, even by SIGKILL.
  const child = startProgram('setpriv', ['--pdeathsig=KILL', 'drbdsetup', 'events2', 'all'], {
    env: toolEnvironment(),
    signal,
    killSignal: 'SIGKILL',
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  child.stdout.on('data', changed).on('error', changed);
  await child.ended;
}
