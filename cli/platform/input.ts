import { decodeText, decodeValue } from '../../common/pure/text/text.ts';
import { CliError, decoded } from '../commands/context.ts';
import { at } from '../render/json-fields.ts';

/**
 * Error texts by error code. Node's own messages contain the path, which the caller may have to
 * keep out of its error.
 */
const reasons: Readonly<Record<string, string>> = {
  ENOENT: 'no such file',
  ENOTDIR: 'no such file',
  ENAMETOOLONG: 'no such file',
  EACCES: 'permission denied',
  EISDIR: 'it is a directory',
};

/** Bounds the memory for input without a line feed. The daemon refuses far shorter answers. */
const lineBytesMax = 1_048_576;

/** Implements `CommandContext.readFile`. */
export async function readFile(
  path: string,
  bytesMax: number,
  signal: AbortSignal,
): Promise<Uint8Array> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  try {
    for await (const chunk of open(path, signal)) {
      chunks.push(chunk);
      bytes += chunk.length;
      if (bytes > bytesMax) break;
    }
  } catch (error) {
    if (signal.aborted) throw signal.reason;
    throw new CliError(readFailure(error), undefined, error);
  }
  if (bytes > bytesMax) throw new CliError(`it is larger than ${String(bytesMax)} bytes`);
  return Buffer.concat(chunks);
}

/** Why a file could not be read, without its path. */
export function readFailure(error: unknown): string {
  const code = String(at(error, 'code'));
  return reasons[code] ?? code;
}

/** Implements `CommandContext.variable`. */
export function readVariable(
  name: string,
  options?: { readonly isRaw: boolean },
): string | undefined {
  const value = process.env[name];
  return value === undefined || options?.isRaw === true
    ? value
    : decoded(() => decodeValue(name, value));
}

/** Implements `CommandContext.readLine`. */
export async function readLine(signal: AbortSignal): Promise<string> {
  if (process.stdin.isTTY) return await readTypedLine(signal);
  let bytes = Buffer.alloc(0);
  for await (const chunk of open('-', signal)) {
    bytes = Buffer.concat([bytes, chunk]);
    if (chunk.includes('\n') || bytes.length > lineBytesMax) break;
  }
  return decoded(() => decodeText(bytes), 'cannot read standard input: ').split('\n', 1)[0] ?? '';
}

/** Leaves standard input open, for a command that asks a second question. */
async function readTypedLine(signal: AbortSignal): Promise<string> {
  using lines = process
    .getBuiltinModule('node:readline')
    .createInterface({ input: process.stdin, terminal: false, signal });
  for await (const line of lines) return decoded(() => decodeValue('the input', line));
  signal.throwIfAborted();
  return '';
}

/** Implements `CommandContext.readSecret`. */
export async function readSecret(prompt: string, signal: AbortSignal): Promise<string> {
  const { stdin: input, stderr } = process;
  if (!input.isTTY) return await readLine(signal);
  // On a terminal readline enters raw mode, and without an output stream it echoes nothing.
  const lines = process
    .getBuiltinModule('node:readline')
    .createInterface({ input, terminal: true, signal });
  lines.on('SIGINT', () => process.kill(process.pid, 'SIGINT'));
  stderr.write(prompt);
  try {
    for await (const line of lines) return decoded(() => decodeValue('the input', line));
    signal.throwIfAborted();
    return '';
  } finally {
    lines.close();
    stderr.write('\n');
  }
}

function open(path: string, signal: AbortSignal): AsyncIterable<Buffer> {
  const stream =
    path === '-' ? process.stdin : process.getBuiltinModule('node:fs').createReadStream(path);
  return process.getBuiltinModule('node:stream').addAbortSignal(signal, stream);
}
