import { limits } from '../../../common/pure/limits.ts';
import { renderList } from '../../render/format.ts';
import type { CommandContext, OutputFlags } from '../context.ts';
import { readText } from '../read-text.ts';
import { printJson } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';

export interface LoginFlags {
  readonly username: string;
  readonly passwordStdin?: boolean;
}

/** `registry login` */
export async function runRegistryLogin(
  context: CommandContext,
  { registry, flags }: { readonly registry: string; readonly flags: LoginFlags },
  signal: AbortSignal,
): Promise<void> {
  // A password may have several lines, such as a cloud's JSON key. UTF-16 takes twice the bytes.
  const input = { path: '-', name: 'standard input', bytesMax: 2 * limits.registryLoginLength };
  const password =
    flags.passwordStdin === true
      ? await readText(context, input, signal)
      : await context.readSecret('Password: ', signal);
  const body = { Registry: registry, Username: flags.username, Password: password.trim() };
  const stored = await callRoute(context, 'POST /shoal/registries', { body }, signal);
  context.out(`Stored the login for ${stored.Registry}.\n`);
}

/** `registry ls` */
export async function runRegistryLs(
  context: CommandContext,
  flags: OutputFlags,
  signal: AbortSignal,
): Promise<void> {
  const logins = await callRoute(context, 'GET /shoal/registries', {}, signal);
  for (const { Registry, Warning } of logins)
    if (Warning !== undefined) context.err(`WARNING: ${Registry}: ${Warning}\n`);
  if (flags.json === true) {
    printJson(context, logins);
    return;
  }
  const rows = logins.map((login) => [
    login.Registry,
    login.Username,
    login.UpdatedAt.replace(/\.\d+/, ''),
  ]);
  context.out(renderList(['Registry', 'Username', 'Updated'], rows, flags.format));
}
