// The invariants of a pair of copies:
// P0: A copy that acknowledges a write has every write acknowledged before, except those that an admin gave up.
// P1: Of two requests for one epoch, at most one commits.
// P2: Only a disconnected copy that is `UpToDate` is promoted.
// P3: A restarted copy that is only `Consistent` never runs before it has met its peer.
// P4: Held writes resume only after a committed `behind`, or after the death of every writer.
// P5: Only a standby that is behind discards data.
// P6: A service's volumes are promoted together.
// P7: Only a home whose disk is `UpToDate` asks to write alone.
// P8: The home's copy is never created again, and a former copy is kept and reported.
import { StandbyPhase } from '../../../proto/gen/objects.ts';
import { PairChange } from '../../../proto/gen/standby.ts';

/** Checks the invariants above. */
export class Checks {
  readonly failures = new Set<string>();
  /** How often a database has started. */
  starts = 0;
  /** By volume: the acknowledged writes, and the time of the latest. */
  readonly writes = new Map<string, number[]>();
  readonly writtenAtMs = new Map<string, number>();
  /** The writes that each copy had when an admin gave it up. */
  readonly givenUp = new Map<string, number[]>();
  readonly #world;
  readonly #epochs = new Set<string>();

  constructor(world) {
    this.#world = world;
    for (const name of world.names) this.writes.set(name, []);
  }

  fail(text: string): void {
    if (!this.failures.has(text)) this.#world.note(`FAILED ${text}`);
    this.failures.add(text);
  }

  #require(condition: unknown, text: string): void {
    if (!condition) this.fail(text);
  }

  acknowledged(copy, id: number): void {
    const { name, copyId } = copy.spec;
    if (this.givenUp.has(copyId)) return;
    this.writes.get(name).push(id);
    this.writtenAtMs.set(name, copy.nowMs);
    this.holdsAll(name, copy.content ?? copy.data);
  }

  holdsAll(name: string, data: ReadonlySet<number>): void {
    this.#require(
      this.writes.get(name).every((id) => data.has(id)),
      'P0: an acknowledged write is lost',
    );
  }

  requested(node, { change, pairs }): void {
    for (const { name, copyId } of pairs) {
      const { resource } = node.reading.find((copy) => copy.copyId === copyId) ?? {};
      const { standby } = node.daemon.pairs.find((pair) => pair.name === name)?.home ?? {};
      const isCurrent = resource?.disk === 'UpToDate';
      if (change === PairChange.pairPromote)
        this.#require(
          isCurrent && resource.connection === 'StandAlone',
          'P2: promotion of a linked or old copy',
        );
      if (change === PairChange.pairBehind)
        this.#require(isCurrent || standby?.isForced, 'P7: an old copy asks to write alone');
    }
  }

  committed(node, { change, pairs }, reason: string): void {
    const { managers } = this.#world;
    this.#world.note(`${node.id} commits ${reason} at ${pairs[0].epoch}`);
    for (const { name, epoch, copyId } of pairs) {
      this.#require(!this.#epochs.has(`${name} ${epoch}`), 'P1: two changes for one epoch');
      this.#epochs.add(`${name} ${epoch}`);
      if (change === PairChange.pairPromote)
        this.#require(!node.host.stored.get(copyId)?.peer, 'P2: promotion while the link stands');
    }
    const homes = new Set(managers.rows.map(({ home }) => home.nodeId));
    this.#require(homes.size === 1, 'P6: the volumes of a service have different homes');
  }

  stepping(node, { name, copyId }, step): void {
    const { standby: row } = this.#world.managers.rig.volume(name).home;
    const kernel = node.host.stored.get(copyId)?.kernel;
    // A node learns late of what an admin did.
    if (row === undefined || row.isDoubted || row.isForced || this.givenUp.has(copyId)) return;
    const isHome = row.homeCopyId === copyId;
    const isAlone = isHome && !row.isInSync;
    if (step.kind === 'primary')
      this.#require(
        !step.isForced && kernel?.disk !== 'Consistent',
        'P3: a restarted copy starts alone',
      );
    if (step.kind === 'permit-alone') this.#require(isAlone, 'P4: a permit without `behind`');
    if (step.kind === 'resume-io')
      this.#require(isAlone || kernel.writers.size === 0, 'P4: writes resume for a live writer');
    if (step.discardsData)
      this.#require(!isHome && !row.isInSync, 'P5: a copy that counts is discarded');
    if (['format', 'skip-sync', 'create'].includes(step.kind) && isHome)
      this.#require(row.phase === StandbyPhase.standbyFilling, 'P8: the home is created again');
  }

  /** After healing, both copies are whole, and all others are down and reported. */
  atRest(): void {
    const { nodes, managers } = this.#world;
    for (const { host, daemon } of nodes)
      for (const { spec, data, kernel } of host.stored.values()) {
        const { standby } = managers.rig.volume(spec.name).home;
        if ([standby?.homeCopyId, standby?.standbyCopyId].includes(spec.copyId)) {
          this.holdsAll(spec.name, data);
          continue;
        }
        const isListed = daemon.report.kept.some(({ copyId }) => copyId === spec.copyId);
        const isWhole = (this.givenUp.get(spec.copyId) ?? []).every((id) => data.has(id));
        this.#require(isListed && isWhole && !kernel, 'P8: a former copy is not kept as it was');
      }
  }
}
