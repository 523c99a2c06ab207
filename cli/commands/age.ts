import type { Decrypter, Encrypter } from 'age-encryption';

import { readUtf8 } from '../../common/pure/utf8.ts';
import { CliError, type CommandContext, usageError } from './context.ts';

const passphraseVariable = 'SHOAL_BACKUP_PASSPHRASE';
const identityBytesMax = 65_536;
const plainMagic = 'shoal-backup ';
const magic = 'age-encryption.org/v1\n';
const passphraseMagic = `${magic}-> scrypt `;

/** Encrypts to `recipients`, or else with the passphrase. @throws CliError with neither, or for a malformed recipient */
export async function newEncrypter(
  context: CommandContext,
  recipients: readonly string[],
): Promise<Encrypter> {
  const age = await import('age-encryption');
  const encrypter = new age.Encrypter();
  for (const recipient of recipients) {
    try {
      encrypter.addRecipient(recipient.trim());
    } catch {
      // The value is not shown: it may be the secret key.
      throw usageError('--recipient is not an age public key: give one such as age1ql3z...');
    }
  }
  if (recipients.length > 0) return encrypter;
  const passphrase = readPassphrase(context);
  if (passphrase === '')
    throw usageError(`a backup is always encrypted: set ${passphraseVariable} or give --recipient`);
  encrypter.setPassphrase(passphrase);
  return encrypter;
}

/**
 * Decrypts a backup with the passphrase or the identity files, whichever its header asks for. A
 * backup that restic has already decrypted is returned as it is.
 * @throws CliError if the key is missing or wrong, or the file is damaged
 */
export async function decryptBackup(
  context: CommandContext,
  { file, identityFiles }: { readonly file: Uint8Array; readonly identityFiles: readonly string[] },
  signal: AbortSignal,
): Promise<Uint8Array> {
  if (startsWith(file, plainMagic)) return file;
  if (!startsWith(file, magic))
    throw new CliError('the file is not a backup of Shoal: it has no age header');
  const age = await import('age-encryption');
  const decrypter = new age.Decrypter();
  const hasPassphrase = startsWith(file, passphraseMagic);
  if (hasPassphrase) {
    const passphrase = readPassphrase(context);
    if (passphrase === '')
      throw usageError(`the backup is encrypted with a passphrase: set ${passphraseVariable}`);
    decrypter.addPassphrase(passphrase);
  } else {
    if (identityFiles.length === 0)
      throw usageError('the backup is encrypted to a recipient: give its key file as --identity');
    for (const path of identityFiles)
      addIdentities(decrypter, await readIdentities(context, path, signal));
  }
  try {
    return await decrypter.decrypt(file);
  } catch (error) {
    const isWrongKey = error instanceof Error && error.message.startsWith('no identity matched');
    const key = hasPassphrase ? passphraseVariable : '--identity';
    const message = isWrongKey
      ? `${key} does not open the backup: it is wrong, or the header of the file is damaged`
      : 'the backup is truncated or damaged: it fails the integrity check';
    throw new CliError(message, undefined, error);
  }
}

/**
 * Reads the backup passphrase from the environment. Strips a trailing line ending left by an env
 * file, which a user could not type at the `age` prompt.
 */
function readPassphrase(context: CommandContext): string {
  return (context.variable(passphraseVariable) ?? '').replace(/[\r\n]+$/, '');
}

/** The lines of an identity file without comments. Errors show neither a line nor the path, which may be a pasted key. */
async function readIdentities(
  context: CommandContext,
  path: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  try {
    const bytes = await context.readFile(path, identityBytesMax, signal);
    const lines = (readUtf8(bytes, 0, bytes.length) ?? '').split('\n').map((line) => line.trim());
    return lines.filter((line) => line !== '' && !line.startsWith('#'));
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    throw usageError(`cannot read the --identity file: ${error.message}`);
  }
}

function addIdentities(decrypter: Decrypter, identities: readonly string[]): void {
  const malformed = '--identity is not a key file as age-keygen writes it (AGE-SECRET-KEY-1...)';
  if (identities.length === 0) throw usageError(malformed);
  try {
    for (const identity of identities) decrypter.addIdentity(identity);
  } catch {
    throw usageError(malformed);
  }
}

function startsWith(file: Uint8Array, text: string): boolean {
  return String.fromCodePoint(...file.subarray(0, text.length)) === text;
}
