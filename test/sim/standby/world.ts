import { seededRandom } from '../../../common/pure/random.ts';
import { StandbyPhase } from '../../../proto/gen/objects.ts';
import { DrbdNetwork } from '../../lib/fakes/drbd/network.ts';
import { VirtualClock } from '../../lib/fakes/virtual-clock.ts';
import { Checks } from './checks.ts';
import { Managers } from './managers.ts';
import { SimNode } from './node.ts';

const tickMs = 250;

/** Three nodes, and a service whose volumes begin on n1 with a standby on n2. Odd seeds have two volumes. */
export class World {
  readonly clock = new VirtualClock();
  readonly trace: string[] = [];
  readonly seed: number;
  readonly names: readonly string[];
  readonly random;
  readonly network: DrbdNetwork;
  readonly checks: Checks;
  readonly managers: Managers;
  readonly nodes: readonly SimNode[];
  /** A planted defect. */
  readonly flaw;
  /** The databases write nothing, so no write flushes a disk. */
  isIdle = false;
  /** Called at each step and request of a daemon. */
  atStep: (node: SimNode) => void = () => undefined;

  constructor(seed: number, flaw = {}) {
    this.seed = seed;
    this.flaw = flaw;
    this.names = seed % 2 === 0 ? ['data'] : ['data', 'wal'];
    this.random = seededRandom(seed);
    this.network = new DrbdNetwork(this.clock, this.random.fork('drbd'));
    this.network.flaw = flaw.script;
    this.checks = new Checks(this);
    this.managers = new Managers(this, this.names);
    this.nodes = ['n1', 'n2', 'n3'].map((id) => new SimNode(this, id));
    for (const node of this.nodes) node.start();
    this.#tick();
  }

  get row() {
    return this.managers.rows[0].home.standby;
  }

  get home(): SimNode {
    return this.nodes.find(({ id }) => id === this.managers.rows[0].home.nodeId);
  }

  get standby(): SimNode {
    return this.nodes.find(({ id }) => id === this.row.nodeId);
  }

  /** The node's copy of the first volume. */
  copyOn({ host }: SimNode) {
    return host.stored.get(this.row.homeCopyId) ?? host.stored.get(this.row.standbyCopyId);
  }

  note(text: string): void {
    this.trace.push(`${this.clock.nowMs()} ${text}`);
  }

  /** Waits for the new pairs, and commits their conversion. */
  async activate(): Promise<this> {
    const { managers } = this;
    await this.until('creation', () =>
      managers.rows.every((row) => managers.reportOf('n1', row)?.isServing),
    );
    managers.setPairs({ phase: StandbyPhase.standbyActive });
    await this.untilHealthy();
    return this;
  }

  async until(what: string, condition: () => boolean, limitMs = 300_000): Promise<void> {
    const endMs = this.clock.nowMs() + limitMs;
    while (!condition() && this.clock.nowMs() < endMs) await this.clock.advance(tickMs);
    if (!condition()) this.checks.fail(`no ${what} within ${limitMs} ms`);
    this.verify();
  }

  /** Waits until every volume has acknowledged another write. */
  async untilWritten(limitMs?: number): Promise<void> {
    const sinceMs = this.clock.nowMs();
    const isWritten = (name) => this.checks.writtenAtMs.get(name) > sinceMs;
    await this.until('write', () => this.names.every(isWritten), limitMs);
  }

  async untilHealthy(): Promise<void> {
    await this.until('recovery', () => this.managers.rows.every((row) => this.#isHealthy(row)));
    await this.untilWritten();
  }

  verify(): void {
    const { failures } = this.checks;
    if (failures.size === 0) return;
    const end = this.trace.findIndex((line) => line.includes('FAILED')) + 1;
    const copies = this.network.copies.map(({ host, spec, meta, kernel = {} }) =>
      [host.nodeId, spec.copyId, meta.ids, kernel.connection, kernel.disk, kernel.peerDisk].join(
        ' ',
      ),
    );
    const lines = [...this.trace.slice(0, end).slice(-60), ...copies, JSON.stringify(this.row)];
    throw new Error(`seed ${this.seed}: ${[...failures].join('; ')}\n${lines.join('\n')}`);
  }

  #isHealthy(row): boolean {
    const { nodeId, standby } = row.home;
    const copy = this.home.host.stored.get(standby.homeCopyId);
    const isFine = (id) => {
      const { epoch, sizeBytes, wait, error } = this.managers.reportOf(id, row) ?? {};
      return epoch === standby.epoch && sizeBytes === standby.sizeBytes && wait + error === '';
    };
    return (
      standby.isInSync &&
      !(standby.isHandingOver || standby.isDoubted || standby.isForced) &&
      [copy, copy?.peer].every((end) => end?.kernel?.disk === 'UpToDate') &&
      [nodeId, standby.nodeId].every(isFine) &&
      this.managers.reportOf(nodeId, row).isServing
    );
  }

  #tick(): void {
    for (const node of this.nodes) node.tick();
    this.managers.tick();
    this.clock.schedule(tickMs, () => this.#tick());
  }
}
