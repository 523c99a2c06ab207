import type { CliCommand, RunBody } from '../../verbs.ts';
import type { OutputFlags } from '../context.ts';
import type { DnsSetFlags } from './dns.ts';

/** Adds `route dns` and its verbs. */
export function addDnsVerbs(route: CliCommand, run: RunBody): void {
  const dns = route
    .command('dns')
    .description('manage the DNS providers that get certificates for wildcards and private hosts');
  dns
    .command('set')
    .description("store or replace a zone's provider; every manager needs the program lego")
    .argument('<zone>', 'a domain such as example.com, which includes all names below it')
    .requiredOption('--provider <code>', "lego's code of the provider, such as rfc2136")
    .requiredOption('--env-file <file>', 'the credentials as NAME=VALUE lines; - is standard input')
    .repeatableOption('--resolvers <list>', 'addresses of DNS servers that see the public zone')
    .option('--propagation-wait <duration>', "wait instead of checking the zone's name servers")
    .action(async (zone: string, flags: DnsSetFlags) => {
      const { runDnsSet } = await import('./dns.ts');
      await run((context, signal) => runDnsSet(context, { zone, flags }, signal));
    });
  dns
    .listCommand('list the zones and their providers, without the credentials')
    .listOptions()
    .action(async (flags: OutputFlags) => {
      const { runDnsLs } = await import('./dns.ts');
      await run((context, signal) => runDnsLs(context, flags, signal));
    });
  dns
    .removeCommand("remove a zone's provider and its credentials")
    .argument('<zone>', 'the name of the zone')
    .action(async (zone: string) => {
      const { runDnsRm } = await import('./dns.ts');
      await run((context, signal) => runDnsRm(context, zone, signal));
    });
}
