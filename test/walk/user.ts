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
import { isRefusedForNow, resultOf, type Command } from './commands.ts';
import { aftermathMs, isExcused } from './excuses.ts';
import { has } from './faults.ts';
import { Operations, type Activity } from './operations.ts';

const { production, preview } = stacks;
const pollMs = 5000;

/** The step that another user takes at the same time. */
export interface Rival {
  readonly kind: Action['kind'];
  /** Says that the own command has ended, and waits for the other one. */
  readonly join: () => Promise<void>;
}

export type Manner = Pick<Step, 'saysYes' | 'vanishesAfter'> & { readonly rival?: Rival };

/** These steps end a release, or replace what it has deployed. */
const overruling: readonly Action['kind'][] = ['deploy', 'rollback', 'stop', 'down', 'restore'];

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
  readonly commands: Command[] = [];
  /** The stacks in which a bad version has succeeded or stayed in place. A rollback can return to it. */
  readonly withBadVersion = new Set<string>();
  readonly instants: Instants;
  /** The project's `x-shoal.updates`, or empty. */
  updates = '';
  /** Takes the steps that need a registry whose tags move. */
  actOnImages: ((action: Action, manner: Manner) => Promise<void>) | undefined;
  commandEnded: (command: Command) => void = () => undefined;
  readonly #cluster: WalkCluster;
  readonly #walk: Walk;
  readonly #operations: Operations;
  #rows = 0;
  #hasRepository = false;
  readonly #backedUp = new Set<string>();

  constructor(cluster: WalkCluster, walk: Walk) {
    this.#cluster = cluster;
    this.#walk = walk;
    this.instants = new Instants(cluster, () => (this.#rows += 1));
    this.#operations = new Operations(cluster, () => this.#activity());
    this.project = walk.project;
  }

  /** True if no command has had an effect since then. */
  isIdleSince(sinceMs: number): boolean {
    return this.commands.every(({ overMs }) => overMs <= sinceMs);
  }

  /** The earlier command for which a replica may be stopped at that time: a drain of its node, or a schedule of backups. */
  standingOrder(role: string, node: string, atMs: number): string | undefined {
    // What an order has begun goes on for a while after its withdrawal.
    const stands = (given: string, withdrawn: string): boolean =>
      this.commands
        .findLast(({ words, beganMs, overMs, outcome }) =>
          words.join(' ').endsWith(withdrawn)
            ? outcome?.code === 0 && overMs + aftermathMs <= atMs
            : words.join(' ').endsWith(given) && beganMs <= atMs,
        )
        ?.words.join(' ')
        .endsWith(given) === true;
    if (stands(`drain ${node}`, `active ${node}`)) return 'node drain';
    const isScheduled = stands('* *', '--schedule none');
    return role === 'db' && isScheduled ? 'volume backup' : undefined;
  }

  async take({ action, restMs, ...manner }: Step & Manner): Promise<void> {
    const before = this.commands.length;
    await this.#act(action, manner);
    if (!['fault', 'rest', 'publish'].includes(action.kind) && !manner.rival)
      this.#cluster.count(`step ${action.kind}: ${resultOf(this.commands.slice(before).at(-1))}`);
    await this.#cluster.sleep(restMs);
  }

  /** Deploys the project. If the verdict advises it, a singleton stops first from then on, or the database mounts its image's volume by name. */
  async deploy({ stack, defect, flags, isStored }: Change, manner: Manner): Promise<Outcome> {
    const cluster = this.#cluster;
    const project = this.project;
    const clients = this.#clientsOf(stack);
    const askedMs = cluster.nowMs();
    const specs = await specsOf(cluster, stack);
    const { rival } = manner;
    const isAlone = !rival && (await this.#isAtRest());
    const deploy = {
      stack,
      project,
      defect,
      beganMs: cluster.nowMs(),
    };
    if (project.db === undefined) clients.expect('db', false);
    const release = () => this.#release(['deploy', ...flags], manner, { stack, defect, isStored });
    const keepsData = isAlone && flags.includes('--checkpoint');
    const outcome = await (keepsData ? this.instants.around(release) : release());
    const hasWarned = outcome.text.includes('Warning: web answers GET / with status 5');
    const wasUpdated = this.commands.some(
      ({ words, overMs }) => words[0] === 'scheduled' && overMs >= askedMs,
    );
    const known = { ...deploy, hasWarned, specs: isAlone && !wasUpdated ? specs : undefined };
    const isOverruled = overruling.includes(rival?.kind);
    // An operation that has waited for the release stops the database now. A rare visitor could miss that the site served in between.
    if (rival) await clients.page();
    if (!isOverruled) await rival?.join();
    await judgeVerdict(cluster, clients, { ...known, isOverruled }, verdictOf(outcome));
    if (advisesStopFirst(project, verdictOf(outcome)))
      this.project = edited(project, { change: { worker: { stopsFirst: true } } });
    const volume = /keeps its data in \S+: mount the volume (\S+) at/.exec(outcome.text)?.[1];
    if (volume !== undefined && stack === production)
      this.project = edited(this.project, { change: { db: { volume } } });
    if (outcome.code !== 0) return outcome;
    this.suspicion = defect === undefined ? 'unexplained' : `a version that ${defect}`;
    if (isOverruled && rival.kind !== 'restore') return outcome;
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
    const begun = { beganMs: this.#cluster.nowMs(), overMs: Infinity, updates: this.updates };
    const command: Command = { words, stack, defect, ...begun, text: '', isDeclined: false };
    this.commands.push(command);
    const shown = (printed: string): void => void (command.text += printed);
    const answer = (printed: string): boolean => {
      for (const { ledger } of saysYes ? this.clients.values() : [])
        if (ledger.isNamedIn(printed, stack)) ends.push(ledger.consent());
      this.#cluster.reached(`a question was answered with ${saysYes ? 'yes' : 'no'}`);
      command.isDeclined = !saysYes;
      return saysYes;
    };
    const change = isStored ? { web: { version: '${SITE_VERSION}' } } : {};
    const file = composeFile(edited(this.project, { change }), stack, defect, this.updates);
    const files = projectFiles(this.project, defect);
    const outcome = await this.#cluster.shoal(words, { file, files, answer, shown, vanishesAfter });
    [command.outcome, command.endedMs] = [outcome, this.#cluster.nowMs()];
    this.commandEnded(command);
    this.#operations.noteCommand(outcome);
    if (stack === production) this.instants.noteCommand(outcome);
    if (outcome.code === 0 && words.includes('--volumes')) this.#operations.forget(stack);
    if (outcome.isStuck)
      this.#cluster.fail('C2', 'a command', `shoal ${words.join(' ')} does not end`);
    if (defect !== undefined && outcome.code === 0) this.withBadVersion.add(stack);
    this.#cluster.spawn('a change', async () => {
      const mayGoOn = outcome.code !== 0 && words.join(' ') === 'compose restart';
      while (mayGoOn && (await this.#hasCommand(stack))) await this.#cluster.sleep(pollMs);
      while (!(await this.#isAtRest())) await this.#cluster.sleep(pollMs);
      command.overMs = this.#cluster.nowMs();
      for (const end of ends) end();
      if (defect !== undefined && /DEFECT=\w/.test(await specsOf(this.#cluster, stack)))
        this.withBadVersion.add(stack);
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
    if (action.kind === 'removeAll') this.instants.forget();
    // The user asks for another stop of the database, which may come before a client has seen the last one end.
    if (['restart', 'backup', 'restore'].includes(action.kind))
      this.clients.get(production)?.forgetOutage('db');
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
        return await this.#rollBackData(
          action.kind === 'undoData' ? ['--undo'] : this.instants.advised,
          manner,
        );
      case 'stop':
      case 'down':
        this.giveUp(production);
        await this.run(['compose', action.kind], manner);
        return action.kind === 'down' && ledger?.note('down');
      case 'start':
      case 'restart':
        return await this.#start(action.kind, manner);
      case 'run':
        return await this.#runOneOff('checkpoint' in action ? ['--checkpoint'] : [], manner);
      case 'job':
        return await this.run(['job', 'run', `${production}_migrate`], manner);
      case 'oneOff':
        return await this.run(['compose', 'run', '--detach', '--rm', 'migrate'], manner);
      case 'removeAll':
      case 'removePreview':
        return await this.#remove(action.kind === 'removeAll' ? production : preview, manner);
      case 'drain':
        return await this.#drain(node, manner);
      case 'move':
        return volume && (await this.#move(volume, action.node, manner));
      case 'schedule':
        return await this.schedule('* * * * *');
      case 'backup':
        return volume && (await this.#backUp(volume, manner));
      case 'restore':
        if (volume && !this.#backedUp.has(volume)) await this.#backUp(volume, { saysYes: true });
        return volume && (await this.#restore(volume, manner));
      case 'publish':
      case 'setUpdates':
      case 'outdated':
      case 'update':
        return await this.actOnImages(action, manner);
      case 'rest':
        return undefined;
    }
  }

  /** A release that has changed nothing may have to be repeated, or ask to move a volume first. */
  async #release(
    words: readonly string[],
    manner: Manner,
    change?: Partial<Change>,
  ): Promise<Outcome> {
    let outcome = await this.run(words, manner, change);
    for (let round = 0; round < 3 && isRefusedForNow(outcome); round += 1) {
      await this.#cluster.sleep(pollMs);
      outcome = await this.run(words, manner, change);
    }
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
    const { code } = await ((await this.#isAtRest()) ? this.instants.around(command) : command());
    if (code !== undefined) clients?.expect('web', wasServing);
  }

  async #runOneOff(flags: readonly string[], manner: Manner): Promise<void> {
    const command = () =>
      this.run(['compose', 'run', '--detach', '--rm', ...flags, 'web', 'report'], manner);
    await (flags[0] && (await this.#isAtRest()) ? this.instants.around(command) : command());
  }

  /** Checks invariant C12: a preview of `--data-from` has production's rows, and its own rows stay in it. */
  async #copy(manner: Manner): Promise<void> {
    const cluster = this.#cluster;
    if (this.clients.has(preview)) await this.#act({ kind: 'removePreview' }, { saysYes: true });
    const before =
      (await this.#isAtRest()) && (await cluster.insert(production, (this.#rows += 1)));
    const flags = ['--expires', '3d', '--data-from', production, '--allow', 'visitors'];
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

  /** Takes the next node that is neither the home nor drained. */
  async #move(volume: string, index: number, manner: Manner): Promise<void> {
    const { nodeNames } = this.#cluster;
    const nodes = nodeNames.map((_, at) => nodeNames[(index + at) % nodeNames.length]);
    const home = this.clients.get(production)?.ledger.last?.node;
    const node = nodes.find((one) => one !== home && one !== this.drained) ?? nodes[0];
    await this.run(['volume', 'move', volume, node], manner);
  }

  async #remove(stack: string, manner: Manner): Promise<void> {
    const wasServing = this.clients.get(stack)?.isExpected('web') === true;
    this.giveUp(stack);
    const remove = () => this.run(['stack', 'rm', '--volumes', stack], manner, { stack });
    let { text } = await remove();
    for (let round = 0; round < 3 && /was kept: the connection/.test(text); round += 1)
      ({ text } = await remove());
    if (this.commands.at(-1).isDeclined) this.clients.get(stack)?.expect('web', wasServing);
    this.clients.get(stack)?.ledger.note('down');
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

  /** A restart that waits for a job goes on without its client. */
  async #hasCommand(stack: string): Promise<boolean> {
    const commands = (await this.#cluster.get(`/shoal/stacks/${stack}`))?.Commands ?? [];
    return commands.some(({ Pending }) => Pending.length > 0);
  }

  /** True if the cluster says that it has no release and no volume operation in progress. */
  async #isAtRest(): Promise<boolean> {
    const all = await this.#cluster.get('/shoal/stacks');
    this.#operations.noteStacks(all ?? []);
    if (all?.every(({ Release }) => !/^(?:running|rolling-back)$/.test(Release?.State)) !== true)
      return false;
    const volumes = await this.#cluster.get('/shoal/volumes');
    this.#operations.noteVolumes(volumes ?? []);
    return volumes?.every(({ Operation }) => !Operation || Operation.EndedAt) === true;
  }

  /** Without an open command, a drain or a schedule may have acted at any time since the last one. */
  #activity(): Activity {
    const open = this.commands.filter(({ overMs }) => overMs === Infinity);
    const sinceMs = (open[0] ?? this.commands.at(-1))?.beganMs ?? 0;
    const hasSchema = this.clients.values().every((one) => one.lackedSchemaAtMs < sinceMs);
    return {
      sinceMs,
      hasOverlap: open.length > 1,
      isGood: hasSchema && !open.some(({ stack }) => this.withBadVersion.has(stack)),
    };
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
    if (this.#cluster.faultsSince(sinceMs).some((one) => has(one, 'disk'))) return 'a hung disk';
    return this.isIdleSince(sinceMs) ? 'unexplained' : 'a change in progress';
  }

  /** An automatic rollback has nobody to ask. It may hide rows if its verdict names their volume. */
  async #judgeLoss(stack: string, { cause, volume, detail }: Loss): Promise<void> {
    const release = (await this.#cluster.get(`/shoal/stacks/${stack}`))?.Release;
    const isRollback = release?.State.startsWith('roll') && /volume|image/.test(cause);
    if (isRollback && isExcused(this.#cluster, 'C1', { text: release.Failure.Cause, volume }))
      return;
    this.#cluster.fail('C1', isRollback ? 'an automatic rollback' : cause, detail);
  }
}
