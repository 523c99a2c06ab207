import { NodeStandbys } from '../../../worker/standby/node-standbys.ts';

/** A machine with the real `NodeStandbys`, and a database that writes to every volume that it is given. */
export class SimNode {
  readonly id: string;
  readonly host;
  daemon: NodeStandbys | undefined;
  isCutOff = false;
  hasNews = false;
  heardAtMs = 0;
  /** The copies as the daemon last read them. */
  reading = [];
  readonly #world;
  readonly #exposed = new Set<string>();
  #life = new AbortController();

  constructor(world, id: string) {
    this.#world = world;
    this.id = id;
    this.host = world.network.addHost(id);
    this.host.beforeStep = (spec, step) => {
      world.note(`${id} ${spec.copyId} ${step.kind}`);
      if (world.flaw.skips?.includes(step.kind)) return false;
      world.checks.stepping(this, spec, step);
      world.atStep(this);
      return true;
    };
    const read = this.host.copies.bind(this.host);
    this.host.copies = async (signal) => {
      this.reading = await read(signal);
      return this.reading.map(world.flaw.reading ?? ((copy) => copy));
    };
  }

  start(): void {
    if (this.daemon !== undefined) return;
    const { clock, managers, checks } = this.#world;
    this.#life = new AbortController();
    const { signal } = this.#life;
    const done = (value?) => Promise.resolve(value);
    this.daemon = new NodeStandbys({
      nodeId: this.id,
      host: this.host,
      clock,
      log: { at: () => undefined },
      links: {
        error: () => '',
        open: (peerAddress) => done({ address: this.id, peerAddress }),
        retain: done,
      },
      volumes: {
        expose: ({ home }) => done(this.#exposed.add(home.standby.homeCopyId)),
        withdraw: ({ copyId }) => done(this.#exposed.delete(copyId)),
        kept: () => done([]),
        watch: done,
      },
      idMapping: () => done(''),
      session: () => ({ client: managers.client(this), signal }),
      reportChanged: () => (this.hasNews = true),
    });
    this.daemon
      .run(signal)
      .catch((error: unknown) => checks.fail(`the daemon crashed: ${error.stack}`));
  }

  kill(): void {
    this.#life.abort(new Error('killed'));
    this.#exposed.clear();
    this.daemon = undefined;
  }

  powerOff(): void {
    this.kill();
    this.host.powerOff();
  }

  /** The database starts wherever it can, and ends only when it is killed. */
  tick(): void {
    const { checks } = this.#world;
    for (const copy of this.host.stored.values()) {
      const { mount, writers, held, isSuspended } = copy.kernel ?? {};
      if (mount === undefined || mount.isReadOnly) continue;
      if (writers.size === 0 && this.#exposed.has(copy.spec.copyId) && !isSuspended) {
        writers.add({});
        checks.starts += 1;
      }
      if (held.length > 0 || this.#world.isIdle) continue;
      for (const writer of writers) {
        const id = this.#world.network.newId();
        copy.write({ id, writer, done: () => checks.acknowledged(copy, id) });
      }
    }
  }
}
