import { Option } from 'commander';

import { apiRoles } from '../../../common/pure/access/api-roles.ts';
import type { OutputFlags } from '../context.ts';
import type { TokenCreateFlags } from './tokens.ts';
import type { ContextFlags } from './platform/context-commands.ts';
import { writePrivateFiles as writeFiles } from '../../platform/contexts.ts';
import { addRemoveVerb, type CliCommand, type RunBody } from '../../verbs.ts';

/** Adds `token`, `context` and `system`, the verbs of remote access. */
export function addAccessVerbs(program: CliCommand, run: RunBody): void {
  program.group('token', 'manage the tokens of the remote API', (token) =>
    addTokenVerbs(token, run),
  );
  program.group('context', 'manage the clusters that you connect to', (context) =>
    addContextVerbs(context, run),
  );
  program.group('system', 'commands that other programs run', (system) => {
    system
      .command('dial-stdio')
      .description("join standard input and output to the daemon's socket; ssh:// addresses use it")
      .action(async () => {
        const { runDialStdio } = await import('./platform/dial-stdio.ts');
        await run(({ api }, signal) => runDialStdio(api, signal));
      });
  });
}

function addTokenVerbs(group: CliCommand, run: RunBody): void {
  group
    .command('create')
    .description('create a token and print it once')
    .argument('<name>', 'name of the caller, as the timeline shows it')
    .addOption(
      new Option('--role <role>', 'what it may do').choices(apiRoles).makeOptionMandatory(),
    )
    .repeatableOption(
      '--stack <name>',
      "limit it to a stack, or to a pattern such as 'pr-*' (repeatable)",
    )
    .repeatableOption(
      '--grant <kind:name>',
      'let its stacks use something external, such as network:proxy (repeatable)',
    )
    .option('--ttl <duration>', 'lifetime, such as 12h or 90d; unlimited by default')
    .option('--bundle <directory>', 'write a client certificate instead, as docker needs one')
    .option('-q, --quiet', 'print only the token')
    .action(async (name: string, flags: TokenCreateFlags) => {
      const { runTokenCreate } = await import('./tokens.ts');
      await run((context, signal) => runTokenCreate(context, { name, flags, writeFiles }, signal));
    });
  group
    .listCommand('list tokens')
    .listOptions()
    .action(async (flags: OutputFlags) => {
      const { runTokenLs } = await import('./tokens.ts');
      await run((context, signal) => runTokenLs(context, flags, signal));
    });
  addRemoveVerb(group, '/shoal/tokens', run);
}

function addContextVerbs(group: CliCommand, run: RunBody): void {
  group
    .command('create')
    .description(
      "save a cluster's address and your credentials under a name, and learn its managers",
    )
    .argument('<name>', 'name of the context')
    .argument(
      '<address>',
      'ssh://[USER@]HOST[:PORT] of a manager, tcp://HOST:PORT of its --api-addr, or unix:///PATH; several with commas',
    )
    .option('--token-file <file>', 'file with a bearer token, or - for standard input')
    .option('--bundle <directory>', 'what "shoal token create --bundle" wrote')
    .option('--ca <file>', 'root CA that "shoal ca" prints; the public CAs by default')
    .action(async (name: string, host: string, flags: ContextFlags) => {
      const { runContextCreate } = await import('./platform/context-commands.ts');
      await run((context, signal) => runContextCreate(context, { name, host, flags }, signal));
    });
  group
    .listCommand('list contexts')
    .listFormatOption()
    .action(async ({ format }: OutputFlags) => {
      const { runContextLs } = await import('./platform/context-commands.ts');
      await run(async (context) => {
        runContextLs(context, format);
      });
    });
  group
    .command('update')
    .description("test the way to each of a context's managers, or give it a new address")
    .argument('<name>', 'name of the context')
    .argument('[address]', 'as for "context create"; the context then means the cluster there')
    .action(async (name: string, host: string | undefined) => {
      const { runContextUpdate } = await import('./platform/context-commands.ts');
      await run((context, signal) => runContextUpdate(context, { name, host }, signal));
    });
  group
    .command('use')
    .description('make a context the current one')
    .argument('<name>', 'name of the context; "default" is the local daemon')
    .action(async (name: string) => {
      const { runContextUse } = await import('./platform/context-commands.ts');
      await run((context) => runContextUse(context, name));
    });
  group
    .removeCommand('remove a context')
    .argument('<name>', 'name of the context')
    .action(async (name: string) => {
      const { runContextRm } = await import('./platform/context-commands.ts');
      await run((context) => runContextRm(context, name));
    });
}
