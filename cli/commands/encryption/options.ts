import type { CliCommand, RunBody } from '../../verbs.ts';
import type { OutputFlags } from '../context.ts';
import type { OffFlags } from './encryption.ts';

/** Adds `encryption`. */
export function addEncryptionVerbs(program: CliCommand, run: RunBody): void {
  program.group('encryption', 'encrypt all traffic between nodes', (group) => addVerbs(group, run));
}

function addVerbs(group: CliCommand, run: RunBody): void {
  group
    .command('on')
    .description('test every WireGuard tunnel, then encrypt; no task restarts')
    .action(async () => {
      const { runEncryptionOn } = await import('./encryption.ts');
      await run(runEncryptionOn);
    });
  group
    .command('off')
    .description('test every clear path, then stop encrypting')
    .option('-y, --yes', 'do not ask for confirmation')
    .option('--force', 'skip the test, and do not wait for nodes that are down or fail')
    .action(async (flags: OffFlags) => {
      const { runEncryptionOff } = await import('./encryption.ts');
      await run((context, signal) => runEncryptionOff(context, flags, signal));
    });
  group
    .command('status')
    .description('show whether each node encrypts')
    .jsonOption()
    .action(async (flags: OutputFlags) => {
      const { runEncryptionStatus } = await import('./encryption.ts');
      await run((context, signal) => runEncryptionStatus(context, flags, signal));
    });
}
