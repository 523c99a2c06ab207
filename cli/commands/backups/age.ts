import type { Decrypter, Encrypter } from 'age-encryption';

import { CliError, type CommandContext, usageError } from '../context.ts';
import { readText } from '../read-text.ts';

const passphraseVariable = 'SHOAL_BACKUP_PASSPHRASE';
const identityBytesMax = 65_536;
const plainMagic = 'shoal-backup ';
const magic = 'age-encryption.org/v1\n';
const byteOrderMarks = ['\u00EF\u00BB\u00BF', '\u00FF\u00FE', '\u00FE\u00FF'];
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
  if (byteOrderMarks.some((mark) => startsWith(file, mark))) {
    throw new CliError(
      'the file starts with a byte order mark: it was saved as text, as ">" in PowerShell does, which destroys a backup; use "shoal backup FILE"',
    );
  }
  if (!startsWith(file, magic))
    throw new CliError('the file is not a backup of Shoal: it has no age header');
  const age = await import('age-encryption');
  const decrypter = new age.Decrypter();
  const hasPassphrase = startsWith(file, passphraseMagic);
  if (hasPassphrase) {
    for (const passphrase of passphrasesToTry(context)) decrypter.addPassphrase(passphrase);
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
function readPassphrase(context: CommandContext, isRaw = false): string {
  return (context.variable(passphraseVariable, { isRaw }) ?? '').replace(/[\r\n]+$/, '');
}

/** A stored backup of 0.2.0 is encrypted with the undecoded variable, including a byte order mark or invalid UTF-8. */
function passphrasesToTry(context: CommandContext): readonly string[] {
  const raw = readPassphrase(context, true);
  if (raw === '')
    throw usageError(`the backup is encrypted with a passphrase: set ${passphraseVariable}`);
  if (!raw.includes('\uFFFD')) return [...new Set([readPassphrase(context), raw])];
  context.err(`WARNING: ${passphraseVariable} is not UTF-8; new backups need one that is\n`);
  return [raw];
}

/** The lines of an identity file without comments. Errors show neither a line nor the path, which may be a pasted key. */
async function readIdentities(
  context: CommandContext,
  path: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const file = { path, name: 'the --identity file', bytesMax: identityBytesMax };
  const lines = (await readText(context, file, signal)).split('\n').map((line) => line.trim());
  return lines.filter((line) => line !== '' && !line.startsWith('#'));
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
