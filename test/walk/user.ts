import { StackClients, type Role } from './clients.ts';
import type { Outcome, WalkCluster } from './cluster.ts';
import type { Loss } from './ledger.ts';
import { type Action, type Step, type Walk } from './plan.ts';
import {
  canHave,
  composeFile,
  edited,
  projectFiles,
  stacks,
  type Defect,
  type Project,
} from './project.ts';
import { advisesStopFirst, judgeVerdict, specsOf, verdictOf } from './verdicts.ts';
import { Instants } from './instants.ts';

const { production, preview } = stacks;
const pollMs = 5000;

export type Manner = Pick<Step, 'saysYes' | 'vanishesAfter'>;

export interface Change {
  readonly stack: string;
  readonly defect?: Defect | undefined;
  readonly flags: readonly string[];
  /** The file takes the site's version from a stored variable. */
  readonly isStored?: boolean;
}

/** A person who runs a Compose project. The user remembers what was asked for, and so what the clients may expect. */
export class User {
  project: Project;
  /** The clients of each stack that the user has tried to deploy. */
  readonly clients = new Map<string, StackClients>();
  /** The deleted volumes that the user has restored. They may belong to no stack. */
  readonly revived = new Set<string>();
  /** The node that the user has drained. */
  drained: string | undefined;
  /** What the user has done that would explain an outage. */
  suspicion = 'unexplained';
  readonly #cluster: WalkCluster;
  readonly #walk: Walk;
  readonly #instants: Instants;
  /** The commands whose changes may still go on in the cluster. */
  readonly #open = new Set<{ readonly defect: Defect | undefined }>();
  #idleSinceMs = 0;
  #rows = 0;
  #hasRepository = false;
  readonly #backedUp = new Set<string>();

  constructor(cluster: WalkCluster, walk: Walk) {
    this.#cluster = cluster;
    this.#walk = walk;
    this.#instants = new Instants(cluster, () => (this.#rows += 1));
    this.project = walk.project;
  }

  /** True if no command has had an effect since then. */
  isIdleSince(sinceMs: number): boolean {
    return this.#open.size === 0 && this.#idleSinceMs <= sinceMs;
  }

  /** True while the release of a version goes on whose defect shows only when it runs. */
  get isTryingBadVersion(): boolean {
    return this.#open.values().some(({ defect }) => defect !== undefined && defect !== 'noImage');
  }

  async take({ action, restMs, ...manner }: Step): Promise<void> {
    await this.#act(action, manner);
    await this.#cluster.sleep(restMs);
  }

  /** Deploys the project. If the verdict advises it, a singleton stops first from then on. */
  async deploy({ stack, defect, flags, isStored }: Change, manner: Manner): Promise<Outcome> {
    const [cluster, project, clients] = [this.#cluster, this.project, this.#clientsOf(stack)];
    const specs = await specsOf(cluster, stack);
    const isAlone = await this.#isAtRest();
    const deploy = {
      stack,
      project,
      defect,
      beganMs: cluster.nowMs(),
    };
    if (project.db === undefined) clients.expect('db', false);
    const release = () => this.#release(['deploy', ...flags], manner, { stack, defect, isStored });
    const keepsData = isAlone && flags.includes('--checkpoint');
    const outcome = await (keepsData ? this.#instants.around(release) : release());
    const hasWarned = outcome.text.includes('Warning: web answers GET / with status 5');
    const known = { ...deploy, hasWarned, specs: isAlone ? specs : undefined };
    await judgeVerdict(cluster, clients, known, verdictOf(outcome));
    if (advisesStopFirst(project, verdictOf(outcome)))
      this.project = edited(project, { change: { worker: { stopsFirst: true } } });
    if (outcome.code !== 0) return outcome;
    this.suspicion = defect === undefined ? 'unexplained' : `a version that ${defect}`;
    clients.expect('web', true);
    clients.expect('db', project.db !== undefined);
    return outcome;
  }

  /** Runs a command in the project's directory. A yes gives up the data that the question names. */
  async run(
    words: readonly string[],
    { saysYes, vanishesAfter }: Manner,
    { stack = production, defect, isStored }: Partial<Change> = {},
  ): Promise<Outcome> {
    const ends: (() => void)[] = [];
    const answer = (printed: string): boolean => {
      for (const { ledger } of saysYes ? this.clients.values() : [])
        if (ledger.isNamedIn(printed, stack)) ends.push(ledger.consent());
      this.#cluster.reached(`a question was answered with ${saysYes ? 'yes' : 'no'}`);
      return saysYes;
    };
    const open = { defect };
    this.#open.add(open);
    const change = isStored ? { web: { version: '${SITE_VERSION}' } } : {};
    const file = composeFile(edited(this.project, { change }), stack, defect);
    const files = projectFiles(this.project, defect);
    const outcome = await this.#cluster.shoal(words, { file, files, answer, vanishesAfter });
    if (outcome.isStuck)
      this.#cluster.fail('C2', 'a command', `shoal ${words.join(' ')} does not end`);
    this.#cluster.spawn('a change', async () => {
      while (!(await this.#isAtRest())) await this.#cluster.sleep(pollMs);
      this.#open.delete(open);
      this.#idleSinceMs = this.#cluster.nowMs();
      for (const end of ends) end();
    });
    return outcome;
  }

  /** Tells the clients of a stack that the user wants it down. */
  giveUp(stack: string, roles: readonly Role[] = ['web', 'db']): void {
    for (const role of roles) this.clients.get(stack)?.expect(role, false);
  }

  async schedule(pattern: string): Promise<void> {
    if (this.#hasRepository || pattern !== 'none')
      await this.#setRepository(['--schedule', pattern]);
  }

  async activate(manner: Manner): Promise<void> {
    if (this.drained === undefined) return;
    const words = ['node', 'update', '--availability', 'active', this.drained];
    if ((await this.run(words, manner)).code === 0) this.drained = undefined;
  }

  async #act(action: Action, manner: Manner): Promise<unknown> {
    const { nodeNames } = this.#cluster;
    const ledger = this.clients.get(production)?.ledger;
    const volume = ledger?.last?.volume;
    const node = 'node' in action ? nodeNames[action.node % nodeNames.length] : '';
    if (action.kind === 'down' || action.kind === 'removeAll') this.#instants.forget();
    switch (action.kind) {
      case 'fault':
        return this.#cluster.strike(action.fault);
      case 'deploy':
      case 'preview':
        return await this.#edit(action, manner);
      case 'rollback':
        // The earlier release may have no database.
        this.giveUp(production, ['db']);
        ledger?.note('rollback');
        return await this.#release(['stack', 'rollback', production], manner);
      case 'copy':
        return await this.#copy(manner);
      case 'rollbackData':
      case 'undoData':
        return await this.#rollBackData(action.kind === 'undoData' ? ['--undo'] : [], manner);
      case 'stop':
      case 'down':
        this.giveUp(production);
        await this.run(['compose', action.kind], manner);
        return action.kind === 'down' && ledger?.note('down');
      case 'start':
      case 'restart':
        return await this.#start(action.kind, manner);
      case 'run':
        return await this.run(['compose', 'run', '--detach', '--rm', 'web', 'report'], manner);
      case 'removeAll':
      case 'removePreview': {
        const stack = action.kind === 'removeAll' ? production : preview;
        this.giveUp(stack);
        await this.run(['stack', 'rm', '--volumes', stack], manner, { stack });
        return this.clients.get(stack)?.ledger.note('down');
      }
      case 'drain':
        return await this.#drain(node, manner);
      case 'move':
        return volume && (await this.run(['volume', 'move', volume, node], manner));
      case 'schedule':
        return await this.schedule('* * * * *');
      case 'backup':
        return volume && (await this.#backUp(volume, manner));
      case 'restore':
        if (volume && !this.#backedUp.has(volume)) await this.#backUp(volume, { saysYes: true });
        return volume && (await this.#restore(volume, manner));
      case 'rest':
        return undefined;
    }
  }

  /** A release that has changed nothing may ask to be repeated, or to move a volume first. */
  async #release(
    words: readonly string[],
    manner: Manner,
    change?: Partial<Change>,
  ): Promise<Outcome> {
    let outcome = await this.run(words, manner, change);
    for (let round = 0; round < 2 && outcome.text.includes('nothing was changed'); round += 1) {
      const move = /, but volume .*: run "shoal (volume move [^"]+)"/.exec(outcome.text)?.[1];
      if (move === undefined && !verdictOf(outcome).includes('--accept')) break;
      if (move !== undefined) await this.run(move.split(' '), manner);
      outcome = await this.run(words, manner, change);
    }
    return outcome;
  }

  /** The question says that all services stop, and a worker may take minutes for that. */
  async #rollBackData(flags: readonly string[], manner: Manner): Promise<void> {
    const clients = this.clients.get(production);
    const wasServing = clients?.isExpected('web') === true;
    if (manner.saysYes) this.giveUp(production);
    const command = () =>
      this.#release(['stack', 'rollback', production, '--data', ...flags], manner);
    const { code } = await ((await this.#isAtRest()) ? this.#instants.around(command) : command());
    if (code !== undefined) clients?.expect('web', wasServing);
  }

  /** Checks invariant C12: a preview of `--data-from` has production's rows, and its own rows stay in it. */
  async #copy(manner: Manner): Promise<void> {
    const cluster = this.#cluster;
    if (this.clients.has(preview)) await this.#act({ kind: 'removePreview' }, { saysYes: true });
    const before =
      (await this.#isAtRest()) && (await cluster.insert(production, (this.#rows += 1)));
    const flags = ['--expires', '3d', '--data-from', production];
    const { code, text } = await this.deploy({ stack: preview, flags }, manner);
    const own = (this.#rows += 1);
    const copy = code === 0 && (await cluster.insert(preview, own));
    if (!before || !copy || !text.includes(`${before.volume} is copied to ${copy.volume} `)) return;
    const missing = before.rows.filter((row) => !copy.rows.includes(row));
    if (missing.length > 0 && before.volume) cluster.fail('C12', 'missing rows', missing.join());
    else if ((await cluster.insert(production, (this.#rows += 1)))?.rows.includes(own))
      cluster.fail('C12', 'a row in production', String(own));
    else cluster.reached('a copy had the rows of its source');
  }

  async #edit(action: Extract<Action, { edit: unknown }>, manner: Manner): Promise<void> {
    this.project = edited(this.project, action.edit);
    const defect =
      action.defect && canHave(this.project, action.defect) ? action.defect : undefined;
    const isPreview = action.kind === 'preview';
    const flags = [...(action.prune ? ['--prune'] : []), ...(isPreview ? ['--expires', '3d'] : [])];
    if (action.checkpoint) flags.push('--checkpoint');
    const words = [
      'env',
      'set',
      '-p',
      isPreview ? 'pr-*' : production,
      `SITE_VERSION=${this.project.web.version}`,
    ];
    const isStored = action.storesVersion && (await this.run(words, { saysYes: true })).code === 0;
    await this.deploy({ stack: isPreview ? preview : production, defect, flags, isStored }, manner);
  }

  async #start(verb: 'start' | 'restart', manner: Manner): Promise<void> {
    const { code, text } = await this.run(['compose', verb], manner);
    if (code === 0 && /^web: (?:re)?started/m.test(text))
      this.clients.get(production)?.expect('web', true);
  }

  /** One node is drained at a time, so that the services have a place. */
  async #drain(node: string, manner: Manner): Promise<void> {
    await this.activate({ saysYes: true });
    if (this.drained !== undefined) return;
    this.drained = node;
    await this.run(['node', 'drain', node], manner);
  }

  async #backUp(volume: string, manner: Manner): Promise<void> {
    if (!this.#hasRepository) await this.#setRepository([]);
    if ((await this.run(['volume', 'backup', volume], manner)).code === 0)
      this.#backedUp.add(volume);
  }

  async #restore(volume: string, manner: Manner): Promise<void> {
    const { text } = await this.run(['volume', 'restore', volume], manner);
    if (manner.saysYes && text.includes('becomes the home')) this.revived.add(volume);
  }

  async #setRepository(flags: readonly string[]): Promise<void> {
    const words = ['volume', 'repository', 'set', this.#cluster.repository, ...flags];
    if ((await this.run(words, { saysYes: true })).code === 0) this.#hasRepository = true;
  }

  /** True if the cluster says that it has no release and no volume operation in progress. */
  async #isAtRest(): Promise<boolean> {
    const all = await this.#cluster.get('/shoal/stacks');
    if (all?.every(({ Release }) => !/^(?:running|rolling-back)$/.test(Release?.State)) !== true)
      return false;
    const volumes = await this.#cluster.get('/shoal/volumes');
    return volumes?.every(({ Operation }) => !Operation || Operation.EndedAt) === true;
  }

  #clientsOf(stack: string): StackClients {
    const clients =
      this.clients.get(stack) ??
      new StackClients({
        cluster: this.#cluster,
        stack,
        visitMs: this.#walk.visitMs,
        nextRow: () => (this.#rows += 1),
        lost: (loss) => this.#cluster.spawn('a loss', () => this.#judgeLoss(stack, loss)),
        explain: () => this.#explainOutage(clients),
      });
    this.clients.set(stack, clients);
    return clients;
  }

  #explainOutage({ lackedSchemaAtMs }: StackClients): string {
    const sinceMs = this.#cluster.nowMs() - 60_000;
    if (lackedSchemaAtMs >= sinceMs) return 'no schema';
    if (this.suspicion !== 'unexplained') return this.suspicion;
    if (this.#cluster.faultsSince(sinceMs).includes('hungDisk')) return 'a hung disk';
    return this.isIdleSince(sinceMs) ? 'unexplained' : 'a change in progress';
  }

  /** An automatic rollback has nobody to ask. It may hide rows if its verdict names their volume. */
  async #judgeLoss(stack: string, { cause, volume, detail }: Loss): Promise<void> {
    const release = (await this.#cluster.get(`/shoal/stacks/${stack}`))?.Release;
    const isRollback = release?.State.startsWith('roll') && /volume|image/.test(cause);
    if (isRollback && release.Failure.Cause.includes(volume)) return;
    this.#cluster.fail('C1', isRollback ? 'an automatic rollback' : cause, detail);
  }
}
