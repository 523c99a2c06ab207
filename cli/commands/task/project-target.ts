import { loadCompose, loadName } from '../../compose/load/load.ts';
import type { ComposeHost } from '../../compose/load/sources.ts';
import { suggestion } from '../../compose/load/suggestion.ts';
import { objectName } from '../../compose/translate/names.ts';
import { type ChangeArgs, findOwnStack } from '../compose/deployed.ts';
import { getStack } from '../compose/find-stack.ts';
import { reachFolderCluster } from '../compose/project-cluster.ts';
import { CliError, type CommandContext } from '../context.ts';
import { unlessForbidden } from '../env/stored.ts';
import { isNotFound } from '../resources.ts';

/** In the folder of the project `shop`, turns `db` or `db.2` into `shop_db` or `shop_db.2`. Any other target stays as it is. */
export async function projectTarget(
  context: CommandContext,
  target: string,
  { host, disk }: Pick<ChangeArgs, 'disk'> & { readonly host: ComposeHost | undefined },
  signal: AbortSignal,
): Promise<string> {
  const name = host && loadName({}, host).guess;
  if (host === undefined || !name) return target;
  const [service = ''] = target.split('.');
  const isDeployed = async (): Promise<boolean> => {
    const stack = await getStack(context, name, signal).catch(unlessForbidden);
    return stack?.Services.some(({ Name }) => Name === service) === true;
  };
  // A project that needs its stored variables does not load here, but its stack knows the services.
  if (!loadCompose({}, host).project?.names.has(service) && !(await isDeployed())) return target;
  await reachFolderCluster(context, { host, isChange: true }, signal);
  if (!(await isDeployed()))
    throw new CliError(
      `the service ${service} of the project ${name} is not deployed: run "shoal compose up -d ${service}", or leave this folder to reach another service named ${service}`,
    );
  const whole = objectName(`${name}_${service}`) + target.slice(service.length);
  await findOwnStack(context, { options: {}, host, disk, remedy: `write ${whole}` }, signal);
  return whole;
}

/** Adds to the error for an unknown target the project's service that it resembles. */
export function withNearService(error: unknown, given: string, host?: ComposeHost): unknown {
  if (!(error instanceof CliError && isNotFound(error)) || host === undefined) return error;
  const [service = ''] = given.split('.');
  const names = [...(loadCompose({}, host).project?.names.keys() ?? [])];
  const hint = names.includes(service) ? '' : suggestion(service, names);
  return hint === '' ? error : new CliError(error.message + hint, error.exitCode);
}
