import { Capability } from '../../../common/pure/cluster/capabilities.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { awaitWithin } from '../../../common/run/deadline.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import { putHome } from '../../../manager/volumes/rules/changes.ts';
import { pairReportOf, standbyGroup } from '../../../manager/standby/rules/pairs.ts';
import { changePairs } from '../../../manager/standby/rules/transitions.ts';
import { newStandbyCheck, newVolumeStandby } from '../../../proto/gen/objects.ts';
import { HomesRig } from '../../lib/manager/homes-rig.ts';

const abandonMs = 60_000;

/** A real store and the real transitions, behind a network that delays and loses messages. */
export class Managers {
  readonly rig = new HomesRig();
  hasQuorum = true;
  /** The share of messages that are late or lost. */
  trouble = 0;
  readonly #world;
  readonly #changed = new Wakeup();
  #term = 0;
  #abandoned = '';

  constructor(world, names: readonly string[]) {
    this.#world = world;
    this.rig.create('db', { mounts: names });
    const check = newStandbyCheck({ isTrusted: true });
    for (const id of ['n1', 'n2', 'n3'])
      this.rig.nodeDescription(id, { capabilities: Object.values(Capability) });
    const ops = names.map((name, at) => {
      const place = { pairId: name, nodeId: 'n2', nodeName: 'n2', minor: at, port: 7000 + at };
      const ids = { homeCopyId: `${name}1`, standbyCopyId: `${name}2` };
      const standby = newVolumeStandby({ ...place, ...ids, epoch: 1, sizeBytes: 2 ** 30, check });
      return putHome(name, { ...this.rig.volume(name).home, standby });
    });
    this.rig.fixture.change({ ops });
  }

  get rows() {
    return this.#world.names.map((name) => this.rig.volume(name));
  }

  /** Writes as the leader does. */
  write(opsOf): void {
    this.rig.fixture.change({ ops: this.rows.flatMap(opsOf) });
    this.#changed.notify();
  }

  setPairs(fields): void {
    this.write(({ id, home }) =>
      putHome(id, {
        ...home,
        standby: { ...home.standby, ...fields, epoch: home.standby.epoch + 1 },
      }),
    );
  }

  /** Ends all watches. Requests on their way may still commit. */
  changeLeader(): void {
    this.#term += 1;
    this.#changed.notify();
  }

  reaches(node): boolean {
    return this.hasQuorum && !node.isCutOff;
  }

  /** Takes the nodes' heartbeats and reports. */
  tick(): void {
    const { nodes, clock, random, home } = this.#world;
    for (const node of nodes) {
      const isHeard = node.daemon !== undefined && this.reaches(node);
      if (isHeard || !this.hasQuorum) node.heardAtMs = clock.nowMs();
      if (!isHeard || !node.hasNews || random.unit() < 2 * this.trouble) continue;
      node.hasNews = false;
      this.rig.nodeDescription(node.id, { standby: node.daemon.report });
      this.#changed.notify();
    }
    const abandoned = clock.nowMs() - home.heardAtMs > abandonMs ? home.id : '';
    if (abandoned !== this.#abandoned) this.#changed.notify();
    this.#abandoned = abandoned;
  }

  reportOf(nodeId: string, row = this.rows[0]) {
    return pairReportOf(this.rig.view.node(nodeId), row);
  }

  client(node) {
    return {
      watchPairs: (_, { signal }) => this.#watch(node, signal),
      changePairs: (request, options) => this.#request(node, request, options),
    };
  }

  #delayMs(): number {
    const { random } = this.#world;
    return random.below(random.unit() < this.trouble ? 12_000 : 40);
  }

  #list(nodeId: string) {
    const { view } = this.rig;
    const pairs = this.rows.flatMap((row) => {
      const { id: name, home } = row;
      const ends = [home.nodeId, home.standby?.nodeId];
      if (home.standby === undefined || !ends.includes(nodeId)) return [];
      const peer = this.reportOf(
        ends.find((id) => id !== nodeId),
        row,
      );
      const group = standbyGroup(view, row).map(({ id }) => id);
      return { name, home, group, peer, isHomeAbandoned: this.#abandoned === home.nodeId };
    });
    return { pairs, index: view.revision };
  }

  async *#watch(node, signal: AbortSignal) {
    for (const term = this.#term; term === this.#term && this.reaches(node);) {
      const list = this.#list(node.id);
      const abandoned = this.#abandoned;
      await this.#world.clock.sleep(this.#delayMs(), signal);
      yield list;
      const isLatest = list.index === this.rig.view.revision && abandoned === this.#abandoned;
      if (isLatest && term === this.#term) await this.#changed.next(signal);
    }
    throw new ShoalError('unavailable', 'no manager');
  }

  /** The change set is built, committed and answered at three different times. */
  #request(node, request, { signal, deadlineMs }) {
    const { clock, random, checks } = this.#world;
    if (!this.reaches(node)) return Promise.reject(new ShoalError('unavailable', 'no manager'));
    const { promise, resolve } = Promise.withResolvers();
    const later = (action) => clock.schedule(this.#delayMs(), action);
    later(() => {
      const draft = changePairs(this.rig.view, node.id, request, clock.wallMs());
      later(() => {
        if (!this.hasQuorum) return;
        let { refusal } = draft;
        if (refusal === undefined) {
          refusal = this.rig.fixture.apply(draft).outcome.kind === 'done' ? '' : 'conflict';
          if (refusal === '') checks.committed(node, request, draft.reason);
          this.#changed.notify();
        }
        const list = this.#list(node.id);
        if (random.unit() >= this.trouble) later(() => resolve({ refusal, list }));
      });
    });
    const answer = awaitWithin({ clock, signal, durationMs: deadlineMs }, promise);
    checks.requested(node, request);
    this.#world.atStep(node);
    return answer;
  }
}
