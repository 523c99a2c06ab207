// Runs the commands of the real CLI on virtual time. Its parser loads code on demand, which would take real time, so this file has its own.
import { parseArgs } from 'node:util';

import { runBackup } from '../../../cli/commands/backups/backup.ts';
import { runComposeDown } from '../../../cli/commands/compose/down.ts';
import { runComposeLogs } from '../../../cli/commands/compose/inspect.ts';
import * as lifecycle from '../../../cli/commands/compose/lifecycle.ts';
import { runOneOff } from '../../../cli/commands/compose/run.ts';
import { CliError, type CommandContext, type DaemonApi } from '../../../cli/commands/context.ts';
import { runEnvSet } from '../../../cli/commands/env/env.ts';
import { runNodeDrain } from '../../../cli/commands/node/drain.ts';
import { runNodeUpdate } from '../../../cli/commands/node/update.ts';
import { runDeploy } from '../../../cli/commands/stacks/deploy.ts';
import { runStackMaintenance } from '../../../cli/commands/stacks/maintenance.ts';
import { runStackRm } from '../../../cli/commands/stacks/remove.ts';
import { runStackRollback } from '../../../cli/commands/stacks/stacks.ts';
import { runOutdated, runStackUpdate } from '../../../cli/commands/images/updates.ts';
import { runVolumeBackup } from '../../../cli/commands/backups/volume-backups.ts';
import { runVolumeAdopt, runVolumeRecover } from '../../../cli/commands/volumes/home.ts';
import { runVolumeMove } from '../../../cli/commands/volumes/move.ts';
import { runVolumePrune, runVolumeRm } from '../../../cli/commands/volumes/remove.ts';
import { runRepositorySet } from '../../../cli/commands/backups/repository.ts';
import { runVolumeRestore } from '../../../cli/commands/backups/volume-restore.ts';
import { releaseMs, type Outcome, type Session } from '../../walk/cluster.ts';
import type { World } from '../world.ts';
import { runJobRun } from '../../../cli/commands/job/jobs.ts';
import { projectPorts } from './laptop.ts';
import { runServiceLogs, runStackLogs } from '../../../cli/commands/logs/logs.ts';

/** A shorter pause between two polls would cost steps, and show nothing more. */
const pauseMsMin = 700;
const { signal } = new AbortController();

const options = Object.fromEntries([
  ['projectName', { type: 'string', short: 'p' }],
  ['wait', { type: 'boolean' }],
  ['cancel', { type: 'boolean' }],
  ['alone', { type: 'boolean' }],
  ...['prune', 'volumes', 'rm', 'overwrite', 'detach', 'checkpoint', 'data', 'undo', 'now'].map(
    (name) => [name, { type: 'boolean' }],
  ),
  ['keep-volumes', { type: 'boolean' }],
  ['allow', { type: 'string', multiple: true }],
  ['timeout', { type: 'string' }],
  ['accept', { type: 'string', multiple: true }],
  ...[
    'expires',
    'availability',
    'schedule',
    'to',
    'from',
    'node',
    'data-from',
    'before',
    'since',
    'until',
    'grep',
    'release',
    'tail',
  ].map((name) => [name, { type: 'string' }]),
]);

/** Each verb gets the context, its arguments, and the flags with the ports of the project. */
const verbs: Record<string, (context: CommandContext, words: string[], args) => Promise<unknown>> =
  {
    backup: (context, _, args) => runBackup(context, args, signal),
    deploy: (context, [stack], args) => runDeploy(context, { ...args, stack }, signal),
    'stack rollback': (context, [name, to], args) =>
      runStackRollback(context, { ...args, name, to }, signal),
    outdated: (context, [stack], args) => runOutdated(context, { ...args, stack }, signal),
    'stack update': (context, [name, ...services], args) =>
      runStackUpdate(context, { ...args, name, services }, signal),
    'stack maintenance': (context, [name, state]) =>
      runStackMaintenance(context, { name, state, flags: {} }, signal),
    'stack rm': (context, [name], args) => runStackRm(context, { ...args, name }, signal),
    'stack logs': (context, [name, ...services], args) =>
      runStackLogs(context, { ...args, name, services }, signal),
    'service logs': (context, [target], args) =>
      runServiceLogs(context, { ...args, target }, signal),
    'compose logs': (context, services, args) =>
      runComposeLogs(
        context,
        { ...args, services, flags: { ...args.flags, logPrefix: true } },
        signal,
      ),
    'compose up': (context, services, args) =>
      runDeploy(context, { ...args, flags: { ...args.flags, services } }, signal),
    'compose down': (context, services, args) =>
      runComposeDown(context, { ...args, services }, signal),
    'compose stop': (context, services, args) =>
      lifecycle.runComposeStop(context, { ...args, services }, signal),
    'compose start': (context, services, args) =>
      lifecycle.runComposeStart(context, { ...args, services }, signal),
    'compose restart': (context, services, args) =>
      lifecycle.runComposeRestart(context, { ...args, services, flags: { deps: true } }, signal),
    'compose run': (context, [service, ...command], args) =>
      runOneOff(
        context,
        { ...args, service, command, flags: { ...args.flags, deps: true } },
        signal,
      ),
    'env set': (context, words, args) =>
      runEnvSet(context, { ...args, words, options: args.flags }, signal),
    'job run': (context, [ref], args) => runJobRun(context, { ...args, ref }, signal),
    'node drain': (context, [node], args) => runNodeDrain(context, { ...args, node }, signal),
    'node update': (context, [node], args) => runNodeUpdate(context, { ...args, node }, signal),
    'volume move': (context, [name, node], args) =>
      runVolumeMove(context, { ...args, name, node }, signal),
    'volume adopt': (context, [name, node], args) =>
      runVolumeAdopt(context, { ...args, name, node }, signal),
    'volume recover': (context, [name], args) =>
      runVolumeRecover(context, { ...args, name }, signal),
    'volume rm': (context, [name], args) => runVolumeRm(context, { ...args, name }, signal),
    'volume prune': (context) => runVolumePrune(context, {}, signal),
    'volume backup': (context, [name], args) => runVolumeBackup(context, { ...args, name }, signal),
    'volume restore': (context, [name, snapshot], args) =>
      runVolumeRestore(context, { ...args, name, snapshot }, signal),
    'volume repository set': (context, [location], args) =>
      runRepositorySet(context, { ...args, location }, signal),
  };

export async function runShoal(
  world: World,
  api: DaemonApi,
  words: readonly string[],
  session: Session,
): Promise<Outcome> {
  const { values, positionals } = parseArgs({ args: [...words], options, allowPositionals: true });
  const verb = Object.keys(verbs).find((one) => `${positionals.join(' ')} `.startsWith(`${one} `));
  if (verb === undefined) throw new Error(`the simulator lacks "shoal ${words.join(' ')}"`);
  world.trace.add('user', `$ shoal ${words.join(' ')}`);
  world.count(`shoal ${verb}`);
  const terminal = new Terminal(world, api, session, words);
  const args = {
    ...projectPorts(session, world.shipping?.laptop),
    options: {},
    flags: { ...values, dataFrom: values['data-from'], keepVolumes: values['keep-volumes'] },
  };
  const running = verbs[verb](
    terminal.context,
    positionals.slice(verb.split(' ').length),
    args,
  ).then(
    () => 0,
    (error: unknown) => {
      if (!(error instanceof CliError)) throw error;
      terminal.print(`${error.message}\n`);
      return error.exitCode;
    },
  );
  const beganMs = world.clock.nowMs();
  const cancel = world.clock.schedule(releaseMs, () => terminal.close());
  const code = await Promise.race([running, terminal.closed.promise]).finally(cancel);
  world.trace.add('user', code === undefined ? 'vanishes' : `exit code ${code}`);
  return { code, text: terminal.text, isStuck: world.clock.nowMs() >= beganMs + releaseMs };
}

/** The terminal of one command. Once it has closed, the command's requests never leave. */
class Terminal {
  text = '';
  readonly closed = Promise.withResolvers<undefined>();
  readonly context: CommandContext;
  readonly #world: World;
  readonly #shown: Session['shown'];
  #isClosed = false;

  constructor(
    world: World,
    api: DaemonApi,
    { answer, shown, vanishesAfter = Infinity }: Session,
    words: readonly string[],
  ) {
    this.#world = world;
    this.#shown = shown;
    const { clock } = world;
    let writes = 0;
    let questionAt = 0;
    const send = (how: 'call' | 'stream') => async (request, inner) => {
      if (writes >= vanishesAfter) {
        world.seen.add('a client vanished');
        this.close();
      }
      if (this.#isClosed) await new Promise(() => undefined);
      if (request.method !== 'GET') writes += 1;
      return await api[how](request, inner);
    };
    const sink = {
      isTerminal: false,
      write: async (bytes) => this.print(new TextDecoder().decode(bytes)),
    };
    // The plan is on standard output, and the consequences of a yes are on standard error.
    const out = (printed: string): void => {
      this.print(printed);
      questionAt = this.text.length;
    };
    this.context = {
      api: { call: send('call'), stream: send('stream') },
      clock: {
        nowMs: () => clock.nowMs(),
        wallMs: () => clock.wallMs(),
        sleep: (durationMs, inner) => clock.sleep(Math.max(durationMs, pauseMsMin), inner),
      },
      out,
      err: (printed) => this.print(printed),
      sinks: { out: sink, err: sink },
      openScreen: () => undefined,
      terminal: { isInteractive: () => true },
      variable: () => undefined,
      words,
      readLine: async () => {
        const reply = answer?.(this.text.slice(questionAt)) === true ? 'y' : 'n';
        out(`${reply}\n`);
        return reply;
      },
    } as CommandContext;
  }

  close(): void {
    this.#isClosed = true;
    this.closed.resolve(undefined);
  }

  print(printed: string): void {
    this.text += printed;
    this.#shown?.(printed);
    for (const line of printed.split('\n')) if (line !== '') this.#world.trace.add('user', line);
  }
}
