import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import { parseRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { planQuestion } from '../../../proto/http/plan-questions.ts';
import type { EmptyVolume, PlanQuestion, StackPlan } from '../../../proto/http/stacks.ts';
import type {
  ReplayInfo,
  RestoreResponse,
  VolumeSnapshot,
} from '../../../proto/http/volume-backups.ts';
import { operationName } from '../../../proto/http/volumes.ts';
import type { ProjectPath } from '../../compose/paths/project-paths.ts';
import { printable } from '../../render/text.ts';
import { replayedText, shortSnapshot, timeWithAge } from '../backups/render/volume-backups.ts';
import { CliError, type CommandContext } from '../context.ts';
import { unlessNotFound } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';
import { followRestore } from '../backups/volume-restore.ts';
import { getVolume } from '../volumes/volumes.ts';
import { findSnapshots } from './find-snapshots.ts';
import type { ReleaseFlags } from './plan.ts';
import { pathQuestions } from './project.ts';
import { answeringFlags, openQuestions, questionLine } from './questions.ts';
import { commandWith } from '../repeat-command.ts';
import { questionPrefix } from '../cluster-name.ts';

export interface OfferFlags extends ReleaseFlags {
  /** Undefined if the user has given neither `--restore` nor `--no-restore`. */
  readonly restore?: boolean | undefined;
}

interface Deploy {
  readonly plan: StackPlan;
  readonly paths: readonly ProjectPath[];
  readonly flags: OfferFlags;
  /** The stack's volumes before the release. */
  readonly known?: readonly string[];
}

interface Candidate extends EmptyVolume {
  /** When it started empty, if it has. Later snapshots hold the new content. */
  readonly sinceMs?: number | undefined;
}

/** A volume without data, and its newest snapshot. */
interface Offer extends EmptyVolume {
  readonly snapshot: VolumeSnapshot;
  readonly replay?: ReplayInfo | undefined;
}

/** Offers the snapshots of the volumes that one deploy would start without data, and restores them. */
export class SnapshotOffer {
  readonly #context: CommandContext;
  readonly #deploy: Deploy;
  readonly #empty: readonly EmptyVolume[];
  #offers: readonly Offer[] = [];
  #chosen: readonly Offer[] = [];
  /** Why the repository has not answered. */
  #failure: string | undefined;

  constructor(context: CommandContext, deploy: Deploy) {
    this.#context = context;
    this.#deploy = deploy;
    this.#empty = deploy.plan.Errors.length > 0 ? [] : (deploy.plan.EmptyVolumes ?? []);
  }

  /** Asks the repository, and returns the lines for the plan. */
  async find(signal: AbortSignal): Promise<readonly string[]> {
    const { flags } = this.#deploy;
    const idle = this.#empty.filter(({ OperationID }) => OperationID === undefined);
    const { offers, failure } = await this.#lookUp(idle, signal);
    this.#offers = await Array.fromAsync(offers, (offer) => this.#withReplay(offer, signal));
    this.#failure = failure;
    const lines = this.#offers.flatMap((offer) => {
      const fate =
        flags.restore === true && isRestorable(offer)
          ? `will not ${this.#start(offer)}: it gets`
          : `would ${this.#start(offer)}, although the backup repository has`;
      return [
        `${offer.Name} ${fate} ${this.#describe(offer)}`,
        offer.snapshot.Warning ?? [],
      ].flat();
    });
    return [lines, failure ?? [], this.#unrestored()].flat().map((line) => printable(line));
  }

  /**
   * Takes the user's answer, which `--yes` does not give.
   * @returns the volumes that will have a snapshot's data
   * @throws CliError if a volume could start empty without an answer
   */
  async choose(signal: AbortSignal): Promise<ReadonlySet<string>> {
    const { plan, flags } = this.#deploy;
    const running = this.#empty.filter(({ OperationID }) => OperationID !== undefined);
    const filled = [...running.map(({ Name }) => Name), ...(await this.#restoredPaths(signal))];
    if (this.#failure !== undefined && flags.plan !== true)
      throw new CliError(
        `nothing was changed. Try again when the backup location answers. To start without snapshots, run: ${this.#command('--no-restore', filled)}`,
      );
    const possible = this.#offers.filter(isRestorable);
    if (possible.length > 0 && flags.restore === true && plan.MayRestore !== true)
      throw new CliError('--restore needs the admin role\nnothing was changed');
    if (possible.length > 0 && (flags.restore ?? (await this.#ask(possible, filled, signal))))
      this.#chosen = possible;
    return new Set([...filled, ...this.#chosen.map(({ Name }) => Name)]);
  }

  /** Loading a dump needs the service's spec and image, so its volume starts empty even with `--restore`. */
  dumpQuestions(): readonly PlanQuestion[] {
    return this.#offers
      .filter((offer) => !isRestorable(offer))
      .map((offer) =>
        planQuestion(
          `dump/${offer.Name}`,
          `${offer.Name} will ${this.#start(offer)}, because its backup is a dump. After the deploy, ${remedy(offer)}.`,
        ),
      );
  }

  /** The volumes of data paths that a restore has filled before the first release, as in an interrupted deploy. */
  async #restoredPaths(signal: AbortSignal): Promise<readonly string[]> {
    const { plan, paths } = this.#deploy;
    const restored: string[] = [];
    for (const { path, pathClass, volume: name } of plan.EmptyVolumes === undefined ? [] : paths) {
      if (pathClass !== 'data' || !name || this.#empty.some(({ Name }) => Name === name)) continue;
      const volume = await unlessNotFound(
        getVolume(this.#context, { name, measure: false }, signal),
      );
      if (volume?.Operation?.State !== 'done' || operationName(volume.Operation) !== 'restore')
        continue;
      this.#say(`${path} is not uploaded, because ${name} has been restored from a snapshot.`);
      restored.push(name);
    }
    return restored;
  }

  /** Returns once the chosen volumes have their data, also those whose restore an interrupted deploy has begun. */
  async restore(signal: AbortSignal): Promise<void> {
    for (const { Name: name, OperationID: operationId } of this.#empty)
      if (operationId !== undefined)
        await followRestore(this.#context, { name, operationId }, signal);
    for (const offer of this.#offers)
      if (this.#chosen.includes(offer)) await this.#restore(offer, signal);
      else if (isRestorable(offer)) this.#warn(offer, `will ${this.#start(offer)}`);
  }

  /** Covers the volumes that only an image declares, which are not known before the release has pulled it. */
  async afterRelease(signal: AbortSignal): Promise<void> {
    const { plan, flags, known = [] } = this.#deploy;
    if (plan.EmptyVolumes === undefined || plan.Unchanged) return;
    if (!this.#isWanted() || flags.detach === true) return;
    let offers: readonly Offer[] = [];
    try {
      const found = await this.#lookUp(await this.#newImageVolumes(known, signal), signal);
      offers = found.offers;
      if (found.failure !== undefined) throw new CliError(printable(found.failure));
    } catch (error) {
      if (!(error instanceof CliError) || flags.restore === true) throw error;
      this.#say(`WARNING: cannot look for snapshots of the images' volumes: ${error.message}`);
    }
    const restored = flags.restore === true ? offers.filter(isRestorable) : [];
    for (const offer of offers)
      if (restored.includes(offer)) await this.#restore(offer, signal);
      else this.#warn(offer, 'has started EMPTY');
    if (restored.length < offers.length)
      throw new CliError('the new version runs, but without the data of its backups');
  }

  /** A preview is meant to start without the data of an earlier one. */
  #isWanted(): boolean {
    const { plan, flags } = this.#deploy;
    return flags.restore ?? plan.Preview === undefined;
  }

  /** Says what `--restore` leaves alone. */
  #unrestored(): readonly string[] {
    const { plan, flags, known = [] } = this.#deploy;
    if (flags.restore !== true || plan.Errors.length > 0) return [];
    if (plan.EmptyVolumes === undefined)
      return ['--restore restores nothing: the cluster has no backup repository'];
    const kept = known.filter((name) => !this.#empty.some(({ Name }) => Name === name));
    if (kept.length === 0) return [];
    return [
      `--restore does not restore ${shortList(kept)}, because it fills only new or empty volumes. "shoal volume restore NAME" replaces a volume's data`,
    ];
  }

  async #newImageVolumes(
    known: readonly string[],
    signal: AbortSignal,
  ): Promise<readonly Candidate[]> {
    const stack = { name: this.#deploy.plan.Stack };
    const { Volumes, Services } = await callRoute(
      this.#context,
      'GET /shoal/stacks/:name',
      stack,
      signal,
    );
    const seen = new Set([...known, ...this.#empty.map(({ Name }) => Name)]);
    const added: Candidate[] = [];
    for (const name of Volumes.filter((one) => !seen.has(one))) {
      if (!Services.some(({ ServiceName }) => name.startsWith(`${ServiceName}.`))) continue;
      const { Home } = await getVolume(this.#context, { name, measure: false }, signal);
      // A volume that was adopted or restored has a later generation.
      if (Home?.Generation === 1)
        added.push({
          Name: name,
          NodeID: Home.NodeID,
          Held: false,
          sinceMs: parseRfc3339(Home.Since),
        });
    }
    return added;
  }

  async #lookUp(
    volumes: readonly Candidate[],
    signal: AbortSignal,
  ): Promise<{ readonly offers: readonly Offer[]; readonly failure: string | undefined }> {
    const names = this.#isWanted() ? volumes.map(({ Name }) => Name) : [];
    const { byVolume, failure } = await findSnapshots(this.#context, names, signal);
    const offers = volumes.flatMap((one) => offerOf(one, byVolume.get(one.Name) ?? []) ?? []);
    return { offers, failure };
  }

  /** With `--restore`, a log that cannot be replayed ends the deploy before it changes anything. */
  async #withReplay(offer: Offer, signal: AbortSignal): Promise<Offer> {
    const { plan, flags } = this.#deploy;
    if (!offer.snapshot.Base || flags.restore !== true || plan.MayRestore !== true) return offer;
    return { ...offer, replay: (await this.#request(offer, true, signal)).Replay };
  }

  async #ask(
    offers: readonly Offer[],
    filled: readonly string[],
    signal: AbortSignal,
  ): Promise<boolean> {
    const { plan, flags } = this.#deploy;
    const { terminal, err, readLine } = this.#context;
    const names = offers.map(({ Name }) => Name).join(', ');
    if (flags.plan === true) {
      this.#say(`? Restore ${names} first? Answer with --restore or --no-restore.`);
      return false;
    }
    if (plan.MayRestore !== true || !terminal.isInteractive()) {
      for (const one of this.#questionsWithout(filled)) this.#say(questionLine(one));
      const who = plan.MayRestore === true ? '' : ' as an admin';
      const restored = [...filled, ...offers.map(({ Name }) => Name)];
      throw new CliError(
        [
          `nothing was changed. To restore ${printable(names)} first, run${who}: ${this.#command('--restore', restored)}`,
          `To start without that data, run: ${this.#command('--no-restore', filled)}`,
        ].join('\n'),
      );
    }
    const prefix = await questionPrefix(this.#context, signal);
    err(`${prefix}Restore ${printable(names)} before the services start? [y/n] `);
    const answer = (await readLine(signal)).trim().toLowerCase();
    if (!/^(?:y|yes|n|no)$/.test(answer)) throw new CliError('nothing was changed: answer y or n');
    return answer.startsWith('y');
  }

  /** The user's command with the choice, and with the answers that it then needs. */
  #command(choice: '--restore' | '--no-restore', filled: readonly string[]): string {
    const dumps = choice === '--restore' ? this.dumpQuestions() : [];
    const open = openQuestions([...this.#questionsWithout(filled), ...dumps], this.#deploy.flags);
    return commandWith(this.#context, [choice, ...answeringFlags(open)]);
  }

  #questionsWithout(filled: readonly string[]): readonly PlanQuestion[] {
    const { Questions, paths } = withoutFilled(this.#deploy, filled);
    return [...Questions, ...paths.flatMap(pathQuestions)];
  }

  #request(
    { Name, NodeID: To = '', snapshot }: Offer,
    DryRun: boolean,
    signal: AbortSignal,
  ): Promise<RestoreResponse> {
    const body = {
      Name,
      To,
      Snapshot: snapshot.ID,
      // The deploy offers each empty volume, and must not replace the data of another.
      Alone: true,
      At: 'latest',
      Stack: this.#deploy.plan.Stack,
      DryRun,
    };
    return callRoute(this.#context, 'POST /shoal/volumes/restore', { body }, signal);
  }

  async #restore(offer: Offer, signal: AbortSignal): Promise<void> {
    const { Name: name, snapshot } = offer;
    const { OperationID, Node, Replay } = await this.#request(offer, false, signal);
    await followRestore(this.#context, { name, operationId: OperationID }, signal);
    this.#say(
      `Restored volume ${name} on ${Node} from snapshot ${shortSnapshot(snapshot.ID)}${replayedText(Replay)}.`,
    );
  }

  #warn(offer: Offer, fate: string): void {
    const who = this.#deploy.plan.MayRestore === true ? '' : ' as an admin';
    this.#say(
      `WARNING: ${offer.Name} ${fate}, although the backup repository has ${this.#describe(offer)}.`,
    );
    this.#say(
      `  To get that data${who}, ${remedy(offer)}. Name the snapshot, because later backups hold the new content.`,
    );
  }

  #start({ Name, Held }: Offer): string {
    if (Held) return 'keep its services waiting for data';
    const seed = this.#deploy.paths.find(
      ({ volume, pathClass }) => volume === Name && pathClass !== 'empty',
    );
    return seed === undefined ? 'start EMPTY' : `start with only the files of ${seed.path}`;
  }

  #describe({ snapshot: { ID, Size, Time, Content, Base }, replay }: Offer): string {
    const what = Content === 'files' ? 'snapshot' : 'the dump';
    const log = replayedText(replay) || (Base ? ', and its log' : '');
    return `${what} ${shortSnapshot(ID)} (${humanBytes(Size)}) from ${timeWithAge(Time, this.#context.clock.wallMs())}${log}`;
  }

  #say(line: string): void {
    this.#context.err(`${printable(line)}\n`);
  }
}

/** The questions and the uploads that remain if snapshots fill these volumes. Those of `--data-from` are filled too. */
export function withoutFilled(
  { plan, paths }: Pick<Deploy, 'plan' | 'paths'>,
  volumes: Iterable<string>,
): Pick<StackPlan, 'Questions'> & Pick<Deploy, 'paths'> {
  const filled = [...volumes, ...(plan.Copy?.Volumes ?? [])];
  return {
    Questions: plan.Questions.filter(({ ID }) => !filled.some((name) => ID === `vanished/${name}`)),
    paths: paths.filter(
      ({ pathClass, volume = '' }) => pathClass === 'config' || !filled.includes(volume),
    ),
  };
}

function offerOf(volume: Candidate, all: readonly VolumeSnapshot[]): Offer | undefined {
  const earlier = all.filter(
    ({ Time }) => (parseRfc3339(Time) ?? 0) < (volume.sinceMs ?? Infinity),
  );
  if (earlier.every(({ Size }) => Size === 0)) return undefined;
  // A backup that fails after its extra dump leaves that dump as the newest snapshot.
  const snapshot =
    earlier.findLast((one) => !one.Extra && !one.Damaged && !one.Incomplete) ?? earlier.at(-1);
  return snapshot && { ...volume, snapshot };
}

/** A dump needs the deployed service. */
function isRestorable({ snapshot }: Offer): boolean {
  return snapshot.Content === 'files';
}

function remedy({ Name, Held, snapshot }: Offer): string {
  const id = shortSnapshot(snapshot.ID);
  if (Held)
    return `run "shoal volume recover ${shellQuote(Name)} --to NODE --from backup --snapshot ${id}"`;
  const first = Name.startsWith('/') ? 'stop its services, move the directory away and ' : '';
  return `${first}run "shoal volume restore ${shellQuote(Name)} ${id}"`;
}
