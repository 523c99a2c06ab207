import { packageVersion } from '../../../../common/platform/package-version.ts';
import { runProgram } from '../../../../common/platform/programs.ts';
import type { ShoalPackages } from '../ports.ts';
import { CliError, usageError } from '../../context.ts';
import { lastLine } from '../../ssh-port.ts';
import { buildDeb, debianVersion, readDebFields } from './deb.ts';
import { readRuntime, runtimePins, type NodeRuntime } from './node-runtime.ts';
import { temporaryDirectory } from '../../../platform/temporary-directory.ts';
import { readFile } from '../../../platform/input.ts';
import { Output } from '../../../platform/output.ts';
import { textAt } from '../../../render/json-fields.ts';
import { printable } from '../../../render/text.ts';

const fs = process.getBuiltinModule('node:fs');
const paths = process.getBuiltinModule('node:path');
const packageBytesMax = 512 * 1024 * 1024;

/** @param files the values of `--package` @throws CliError for a file that is not a package of this version */
export async function openPackages(
  files: readonly string[],
  signal: AbortSignal,
): Promise<ShoalPackages> {
  const version = packageVersion();
  const known = new Map<string, Promise<Uint8Array>>();
  for (const file of files) {
    const refuse = (reason: string): never => {
      throw usageError(`--package ${printable(`${file}: ${reason}`)}`);
    };
    const bytes = await readFile(file, packageBytesMax, signal).catch((error: unknown) => {
      if (!(error instanceof CliError)) throw error;
      return refuse(error.message);
    });
    const fields = readDebFields(bytes);
    const field = (name: string): string => fields?.get(name) ?? '';
    if (field('Package') !== 'shoal') refuse('it is not a complete .deb of "npm run package"');
    if (field('Version') !== debianVersion(version))
      refuse(`it holds Shoal ${field('Version')}, but this is ${version}`);
    if (known.has(field('Architecture'))) refuse(`a second package for ${field('Architecture')}`);
    known.set(field('Architecture'), Promise.resolve(bytes));
  }
  const missing = (architecture: string): string | undefined =>
    known.has(architecture) || runtimePins.has(architecture)
      ? undefined
      : unsupported(architecture);
  const read = (architecture: string): Promise<Uint8Array> =>
    known.getOrInsertComputed(architecture, () => buildOwnPackage(version, architecture, signal));
  return { version, missing, read };
}

function unsupported(architecture: string): string {
  return `its architecture is ${architecture}, and Shoal runs on amd64 and arm64`;
}

async function runtimeFor(architecture: string, signal: AbortSignal): Promise<NodeRuntime> {
  const pin = runtimePins.get(architecture);
  if (pin === undefined) throw new CliError(printable(unsupported(architecture)));
  const report = (text: string): void => new Output(2).print(text);
  try {
    return await readRuntime(pin, { env: process.env, report, signal });
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    throw new CliError(`${error.message}, or give Shoal's .deb for ${architecture} with --package`);
  }
}

async function buildOwnPackage(
  version: string,
  architecture: string,
  signal: AbortSignal,
): Promise<Uint8Array> {
  // A checkout's build then finds it in the cache.
  const runtime = await runtimeFor(architecture, signal);
  // This file is cli/commands/cluster/platform/shoal-packages.ts in a checkout, and a part of build/cli/shoal.cjs elsewhere.
  const file = process.getBuiltinModule('node:url').fileURLToPath(import.meta.url);
  const isCheckout = file.endsWith('.ts');
  const root = paths.resolve(file, isCheckout ? '../../../../..' : '../../..');
  try {
    if (isCheckout) return await packageCheckout(root, architecture, signal);
    // Level 6 would save a tenth of the bytes, and take three times as long.
    return await buildDeb({ root, architecture, runtime, version, compression: 1 });
  } catch (error) {
    signal.throwIfAborted();
    const reason = lastLine(textAt(error, 'stderr') || textAt(error, 'message'));
    const hint = isCheckout ? '; "npm run package" shows more' : '';
    throw new CliError(`cannot build Shoal's package: ${reason}${hint}`, undefined, error);
  }
}

async function packageCheckout(
  root: string,
  architecture: string,
  signal: AbortSignal,
): Promise<Uint8Array> {
  await using directory = await temporaryDirectory('shoal-package-');
  const program = paths.join(root, 'deploy/package/main.ts');
  const args = [...process.execArgv, program, '--arch', architecture, directory.path];
  const { stdout } = await runProgram(process.execPath, args, { signal });
  return await fs.promises.readFile(stdout.trim().split('\n').at(-1) ?? '');
}
