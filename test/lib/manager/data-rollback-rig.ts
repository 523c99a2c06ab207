// A stack with volumes on two nodes, for tests of `stack rollback --data`.
import { onTestFinished } from 'vitest';
import { ShoalError } from '../../../common/pure/errors.ts';
import { LeaderWriter } from '../../../manager/leader/leader-writer.ts';
import { latestRelease, putRelease } from '../../../manager/stacks/rules/stack.ts';
import { withDataRollbacks } from '../../../manager/stacks/rollback/rollback-runner.ts';
import { VolumeKeeper } from '../../../manager/volumes/volume-keeper.ts';
import { decodeBackupJob } from '../../../proto/gen/backups.ts';
import {
  CheckpointState,
  newCheckpoint,
  newCheckpointVolume,
  Table,
  VolumeOperationKind,
} from '../../../proto/gen/objects.ts';
import { VirtualClock } from '../fakes/virtual-clock.ts';
import { ReleasesRig } from './releases-rig.ts';

export const on = (node, source) => ({
  volumes: [{ type: 'volume', source, target: '/data' }],
  deploy: { placement: { constraints: [`node.id==${node}`] } },
});
export const project = (version) => ({
  db: on('n1', 'data'),
  files: on('n2', 'uploads'),
  web: {
    restart: 'always',
    image: `web:${version}`,
    depends_on: { db: { condition: 'service_started' } },
  },
  ...(version === 2 && { added: {} }),
});
export const more = { volumes: { data: { name: 'shop_data' }, uploads: { name: 'shop_uploads' } } };
export const first = ['db db:1', 'files files:1', 'web web:1'];
export const second = ['added added:1', 'db db:1', 'files files:1', 'web web:2'];
export const ignore = () => undefined;

/** Adds the leader's volume operations, and nodes that record their jobs. */
export class Rig extends ReleasesRig {
  readonly jobs = [];
  /** The code with which a job, such as `swap shop_data`, fails. */
  faults = {};
  readonly #clock = new VirtualClock();
  readonly #listeners = new Set();
  #term = new AbortController();

  static async after(...versions) {
    const rig = new Rig();
    await rig.deploy(project(1), more);
    for (const version of versions) {
      await rig.deploy(project(version), more);
      rig.checkpoint();
    }
    rig.started.length = 0;
    rig.lead();
    onTestFinished(() => rig.#term.abort());
    return rig;
  }

  checkpoint(fields = {}) {
    const stack = this.view.row(Table.stacks, 'shop');
    const release = latestRelease(stack);
    const checkpoint = newCheckpoint({
      id: `c${release.number}`,
      state: CheckpointState.checkpointKept,
      release: 1,
      createdAtMs: release.startedAtMs,
      volumes: this.view
        .rows(Table.volumes)
        .map(({ id, home }) => newCheckpointVolume({ ...home, name: id })),
      ...fields,
    });
    this.fixture.change({ ops: [putRelease(stack, { ...release, checkpoint })] });
  }

  lead() {
    this.#term.abort();
    this.#term = new AbortController();
    this.newLeader();
    const parts = {
      proposer: this.proposer,
      newSetId: this.proposer.newSetId,
      clock: this.#clock,
      channelTo: () => ({ unary: () => Promise.reject(new ShoalError('unavailable', 'no node')) }),
      log: { at: ignore },
      streams: { openStream: async ({ request }) => this.#serve(decodeBackupJob(request).job) },
      subscribe: (listener) => {
        this.#listeners.add(listener);
        return () => this.#listeners.delete(listener);
      },
    };
    const runner = withDataRollbacks(parts, new LeaderWriter(parts, 0, 'volumes'));
    const runners = new Map([[VolumeOperationKind.operationRestore, runner]]);
    new VolumeKeeper({ ...parts, runners }, 0).run(this.#term.signal).catch(ignore);
  }

  #serve({ kind, value }) {
    const code = this.faults[`${kind} ${value.name}`];
    if (code) throw new ShoalError(code, code);
    this.jobs.push({ kind, ...value, running: this.running(), started: [...this.started] });
    return { read: async () => undefined, end: ignore, close: ignore, [Symbol.dispose]: ignore };
  }

  back(request = {}) {
    return this.api.stacks.rollBack(this.caller, 'shop', {
      Data: true,
      Answers: ['data/2', 'data/3'],
      ...request,
    });
  }

  async planned(request = {}) {
    return (await this.back({ ...request, PlanOnly: true })).Plan;
  }

  /** Runs the cluster for 40 s, and returns the state of the latest release. */
  async work(each = ignore) {
    for (let round = 0; round < 40; round += 1) {
      this.run(1000);
      each();
      for (const listener of this.#listeners) listener([{ table: Table.volumes }]);
      await this.#clock.advance(1000);
    }
    return (await this.api.stacks.get(this.caller.context, 'shop')).Release;
  }
}
