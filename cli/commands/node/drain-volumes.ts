import type { DrainedVolume } from '../../../proto/http/volumes.ts';
import { drainedVolumeLine } from './render/moves.ts';
import type { CommandContext } from '../context.ts';
import { OperationLines, printNotes } from '../volumes/follow-volume.ts';
import { isNotFound } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';
import { getVolume } from '../volumes/volumes.ts';

/** Follows the volumes of a node that is being drained. */
export class DrainVolumes {
  readonly #context: CommandContext;
  readonly #id: string;
  readonly #progress: OperationLines;
  readonly #lines = new Map<string, string>();
  /** The volumes with a standby of which a copy has left the node. */
  readonly movedPairs: string[] = [];
  #volumes: readonly DrainedVolume[] = [];

  private constructor(context: CommandContext, nodeId: string) {
    this.#context = context;
    this.#id = nodeId;
    this.#progress = new OperationLines(context.clock);
  }

  /** Asks what a drain would do. */
  static async before(
    context: CommandContext,
    { nodeId, keep }: { readonly nodeId: string; readonly keep: boolean },
    signal: AbortSignal,
  ): Promise<DrainVolumes> {
    const drain = new DrainVolumes(context, nodeId);
    drain.#volumes = await drain.#ask(keep, signal);
    return drain;
  }

  /** The volumes that are still on the node. */
  get volumes(): readonly DrainedVolume[] {
    return this.#volumes;
  }

  /** The latest progress of each volume that moves or has moved, by name. */
  get lines(): ReadonlyMap<string, string> {
    return this.#lines;
  }

  get isMoving(): boolean {
    return this.#volumes.some(({ Fate }) => Fate === 'moves');
  }

  /** Describes the volumes that cannot move. */
  get failures(): readonly string[] {
    return this.#volumes.filter(({ Fate }) => Fate === 'blocked').map(drainedVolumeLine);
  }

  /** True when the task waits for a volume that `--keep-volumes` keeps. */
  isHeld(taskName: string): boolean {
    // A service's name has no dot. The rest is a slot, or the node of a job's first task.
    const service = taskName.replace(/\..*/s, '');
    return this.#volumes.some(
      ({ Fate, Services }) => Fate === 'kept' && Services.includes(service),
    );
  }

  async read(signal: AbortSignal): Promise<void> {
    if (this.#volumes.length === 0) return;
    const volumes = await this.#ask(undefined, signal);
    for (const { Name, Fate } of this.#volumes) {
      const now = volumes.find((volume) => volume.Name === Name);
      if (Fate !== 'stays' && now === undefined)
        this.#lines.set(Name, `volume ${Name}: ${await this.#whereabouts(Name, signal)}`);
      if (
        Fate === 'moves' &&
        now !== undefined &&
        (now.Fate === 'stays' || now.Obstacle !== undefined)
      )
        this.#lines.set(Name, `volume ${drainedVolumeLine(now)}`);
    }
    for (const { Name, Busy } of volumes)
      if (Busy !== undefined) this.#lines.set(Name, `volume ${this.#progress.lineOf(Busy)}`);
    this.#volumes = volumes;
  }

  async #whereabouts(name: string, signal: AbortSignal): Promise<string> {
    try {
      const volume = await getVolume(this.#context, { name, measure: false }, signal);
      const { Home, Standby } = volume;
      printNotes(this.#context, volume);
      if (Standby !== undefined) this.movedPairs.push(name);
      const standby = Standby === undefined ? '' : `, with its standby on ${Standby.Node}`;
      return Home === undefined ? 'removed' : `now on ${Home.Node}${standby}`;
    } catch (error) {
      if (isNotFound(error)) return 'removed';
      throw error;
    }
  }

  #ask(keep: boolean | undefined, signal: AbortSignal): Promise<readonly DrainedVolume[]> {
    const input = { id: this.#id, query: { keep } };
    return callRoute(this.#context, 'GET /shoal/nodes/:id/volumes', input, signal);
  }
}
