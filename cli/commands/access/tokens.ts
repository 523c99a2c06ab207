import type { ApiRole } from '../../../common/pure/access/api-roles.ts';
import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import type * as http from '../../../proto/http/tokens.ts';
import { renderList } from '../../render/format.ts';
import { printable } from '../../render/text.ts';
import { type CommandContext, type OutputFlags, usageError } from '../context.ts';
import { printJson } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';
import { parseDurationNanoseconds } from '../service/spec/quantities.ts';

export interface TokenCreateFlags {
  readonly role: ApiRole;
  readonly stack?: readonly string[];
  readonly grant?: readonly string[];
  readonly ttl?: string;
  readonly bundle?: string;
  readonly quiet?: boolean;
}

interface NewToken {
  readonly name: string;
  readonly flags: TokenCreateFlags;
  /** Writes files that only the user can read into a directory. */
  readonly writeFiles: (directory: string, files: Record<string, string>) => Promise<void>;
}

/** `token create`: prints a bearer token, or writes a client certificate in the layout of Docker's `DOCKER_CERT_PATH`. */
export async function runTokenCreate(
  context: CommandContext,
  { name, flags, writeFiles }: NewToken,
  signal: AbortSignal,
): Promise<void> {
  const { role, ttl, bundle, quiet = false } = flags;
  const Kind = bundle === undefined ? 'bearer' : 'certificate';
  const body = {
    Name: name,
    Role: role,
    Kind,
    TTLSeconds: ttl === undefined ? 0 : parseTtl(ttl),
  } as const;
  const created = await createToken(context, body, flags, signal);
  const { Token = '', RootCA, Certificate = '', Key = '' } = created;
  try {
    if (bundle === undefined) context.out(`${Token}\n`);
    else await writeFiles(bundle, { 'ca.pem': RootCA, 'cert.pem': Certificate, 'key.pem': Key });
  } catch (error) {
    // The secret is lost, so the token would only block its name.
    await callRoute(context, 'DELETE /shoal/tokens/:id', { id: created.ID }, signal);
    throw error;
  }
  if (quiet) return;
  const limit = flags.stack === undefined ? '' : ` in ${flags.stack.join(', ')}`;
  if (bundle !== undefined) context.out(bundleHelp(shellQuote(printable(bundle))));
  else context.err(`Token ${name} has the ${role} role${limit}. It cannot be shown again.\n`);
}

async function createToken(
  context: CommandContext,
  request: http.NewTokenRequest,
  { stack, grant }: TokenCreateFlags,
  signal: AbortSignal,
): Promise<http.NewToken> {
  if (stack === undefined) {
    if (grant !== undefined)
      throw usageError('--grant needs --stack: only a stack token has grants');
    return await callRoute(context, 'POST /shoal/tokens', { body: request }, signal);
  }
  const body = { ...request, Stacks: stack, Grants: grant };
  return await callRoute(context, 'POST /shoal/stack-tokens', { body }, signal);
}

function bundleHelp(directory: string): string {
  const files = ['ca', 'cert', 'key'].map((file) => `${file}=${directory}/${file}.pem`).join(',');
  return `Wrote ca.pem, cert.pem and key.pem to ${directory}. With a manager's --api-addr as HOST:PORT, run one of:

    shoal context create shoal tcp://HOST:PORT --bundle ${directory}
    docker context create shoal --docker host=tcp://HOST:PORT,${files}
`;
}

function parseTtl(text: string): number {
  const seconds = Math.ceil(parseDurationNanoseconds('--ttl', text, Infinity) / 1e9);
  if (seconds > 0 && seconds < 2 ** 32) return seconds;
  throw usageError(`--ttl "${text}" is out of range; leave it out for a token that never expires`);
}

/** `token ls` */
export async function runTokenLs(
  context: CommandContext,
  flags: OutputFlags,
  signal: AbortSignal,
): Promise<void> {
  const tokens = await callRoute(context, 'GET /shoal/tokens', {}, signal);
  if (flags.json === true) {
    printJson(context, tokens);
    return;
  }
  const time = (text: string): string => text.replace(/\.\d+/, '');
  const now = time(formatRfc3339(context.clock.wallMs()));
  const rows = tokens.map(({ ID, Name, Role, Kind, CreatedAt, ExpiresAt = '', Stacks, Grants }) => {
    const isExpired = ExpiresAt !== '' && time(ExpiresAt) <= now;
    return [
      ID,
      Name,
      Role,
      Kind,
      time(CreatedAt),
      isExpired ? 'expired' : time(ExpiresAt) || 'never',
      Stacks?.join(',') ?? '*',
      Grants?.join(',') ?? '',
    ];
  });
  const fields = ['ID', 'Name', 'Role', 'Kind', 'Created', 'Expires', 'Stacks', 'Grants'];
  context.out(renderList(fields, rows, flags.format));
}
