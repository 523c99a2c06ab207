import type { CliCommand, RunBody } from '../../verbs.ts';
import type { OutputFlags } from '../context.ts';

/** Adds `address`. */
export function addAddressVerbs(program: CliCommand, run: RunBody): void {
  program.group('address', 'manage floating addresses, which a healthy node holds', (group) =>
    addVerbs(group, run),
  );
}

function addVerbs(group: CliCommand, run: RunBody): void {
  group
    .command('add')
    .description('add a floating address, and wait until a node holds it')
    .argument('<ip>', "an unused IPv4 address in the nodes' subnet")
    .option('--provider', "a provider's floating IP: each new holder runs its --address-program")
    .action(async (Address: string, flags: { readonly provider?: boolean }) => {
      const { runAddressAdd } = await import('./addresses.ts');
      await run((context, signal) =>
        runAddressAdd(context, { Address, Provider: flags.provider === true }, signal),
      );
    });
  group
    .listCommand('list the floating addresses, with the state of each node')
    .listOptions()
    .action(async (flags: OutputFlags) => {
      const { runAddressLs } = await import('./addresses.ts');
      await run((context, signal) => runAddressLs(context, flags, signal));
    });
  group
    .removeCommand('remove a floating address from all nodes')
    .argument('<ip>', 'the address')
    .action(async (address: string) => {
      const { runAddressRm } = await import('./addresses.ts');
      await run((context, signal) => runAddressRm(context, address, signal));
    });
}
