import { attempt, isShoalError, unlessThrown } from '../../../common/pure/errors.ts';
import { maxBcryptCost, passwordFormat } from '../../../common/pure/routes/password-format.ts';
import { decodeText } from '../../../common/pure/text/text.ts';
import { utf8Length } from '../../../common/pure/text/utf8.ts';
import { newRouteUser, type RouteUser } from '../../../proto/gen/specs.ts';

const maxUserListBytes = 65_536;
/** Length of a line. The proxy reads no longer credentials. */
const maxLineBytes = 512;

/**
 * Reads the secret of `shoal.http.auth`: lines of `user:hash` as `htpasswd` writes them, or of `user:password`. Returns the reason instead if it
 * is no such list. The reason quotes nothing of the secret.
 */
export function parseUserList(data: Uint8Array): RouteUser[] | string {
  if (data.length > maxUserListBytes) return `it is larger than ${maxUserListBytes} bytes`;
  const text = attempt(() => decodeText(asUtf8(data)));
  if (isShoalError(text)) return text.message;
  const users = new Map<string, RouteUser>();
  for (const [index, line] of text.split('\n').entries()) {
    if (/^\s*(?:#|$)/.test(line)) continue;
    const user = parseLine(line);
    if (typeof user === 'string') return `line ${index + 1} ${user}`;
    if (users.has(user.name)) return `line ${index + 1} repeats a user`;
    users.set(user.name, user);
  }
  return users.size === 0 ? 'it has no user' : [...users.values()];
}

/** A list that Windows saved as UTF-16 may be stored, and a secret cannot be changed. */
function asUtf8(data: Uint8Array): Uint8Array {
  const [first, second] = data;
  let encoding: string;
  if (first === 0xff || second === 0) encoding = 'utf-16le';
  else if (first === 0xfe || first === 0) encoding = 'utf-16be';
  else return data;
  const text = unlessThrown(() => new TextDecoder(encoding, { fatal: true }).decode(data));
  return text === undefined ? data : new TextEncoder().encode(text);
}

function parseLine(line: string): RouteUser | string {
  if (utf8Length(line) > maxLineBytes) return `is longer than ${maxLineBytes} bytes`;
  const colon = line.indexOf(':');
  const name = line.slice(0, colon).trim();
  const rest = line.slice(colon + 1).trim();
  if (colon < 0 || name === '' || rest === '') return 'is not user:password';
  // A comment may follow a hash, but a colon in a password belongs to it.
  const [first = ''] = rest.split(':');
  const password = passwordFormat(first) === 'plain' ? rest : first;
  const format = passwordFormat(password);
  if (format === 'unknown' && password.startsWith('$$'))
    return 'has doubled dollar signs: a secret needs no escapes';
  if (format === 'unknown')
    return 'has a damaged or unsupported hash, or a password that looks like one: make the line with "htpasswd -B"';
  if (format === 'bcrypt' && Number(password.slice(4, 6)) > maxBcryptCost)
    return `has a bcrypt cost above ${maxBcryptCost}`;
  return newRouteUser({ name, password });
}
