import type { ManagerInfo } from '../../../../proto/http/managers.ts';
import { hostsOf } from '../../../platform/contexts.ts';
import { addressesOf } from '../../../platform/manager-addresses.ts';
import type { ManagerDirectory } from '../../../platform/manager-directory.ts';
import { ManagerSearch, type SearchRequest } from '../../../platform/manager-search.ts';
import { printable } from '../../../render/text.ts';
import { CliError } from '../../context.ts';

/** Connects to each manager, so that a wrong address or an unknown host key shows before an outage. @returns the report */
export async function testManagers(
  sources: ManagerDirectory,
  signal: AbortSignal,
): Promise<string> {
  const { endpoint, known } = sources;
  if (known.managers.length === 0) return '';
  const reached = new Set<string>();
  const failures = new Map<string, string>();
  const failedLogins: SearchRequest['failedLogins'] = new Map();
  const test = async (hosts: readonly string[]): Promise<void> => {
    const waves = hosts.filter((host) => !failures.has(host)).map((host) => [host]);
    const search = new ManagerSearch({ sources, waves, prompts: 'on-failure', failedLogins });
    try {
      const found = await search.run(signal);
      found.connection[Symbol.dispose]();
      reached.add(found.list.NodeID);
      await sources.learn(found, false);
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      for (const host of waves.flat()) failures.set(host, search.causeAt(host));
    }
  };
  for (const host of hostsOf(endpoint)) await test([host]);
  for (const one of known.managers) if (!reached.has(one.ID)) await test(addressesOf(sources, one));
  const missed = known.managers.filter(({ ID }) => !reached.has(ID));
  const count = `The context reaches ${known.managers.length - missed.length} of ${known.managers.length} managers`;
  const causes = [...failures.values()].map((cause) => `  ${cause}\n`).join('');
  if (missed.length === 0) return `${count}.\n${causes}`;
  const remedy = `If a manager has another address, add it: shoal context update ${endpoint.context} ${hostsOf(endpoint).join(',')},ADDRESS`;
  return `WARNING: ${count}, and cannot fail over to ${managerNames(missed)}:\n${causes}${printable(remedy)}\n`;
}

export function managerNames(managers: readonly ManagerInfo[]): string {
  return printable(
    managers
      .map(({ Hostname, Addr }) => Hostname || Addr)
      .toSorted()
      .join(', '),
  );
}
