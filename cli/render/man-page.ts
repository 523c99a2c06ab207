import type { ArgumentInfo, CommandInfo, OptionInfo } from './command-info.ts';

/** What the manual page is generated from. */
export interface ManPageSources {
  readonly tree: CommandInfo;
  readonly version: string;
  /** The output of `shoal daemon --help`; the daemon's options are not in the tree. */
  readonly daemonHelp: string;
  /** The end of `shoal --help`. */
  readonly exitCodeHelp: string;
}

/** Renders shoal(1) in roff. */
export function renderManPage({ tree, version, daemonHelp, exitCodeHelp }: ManPageSources): string {
  const exitCodes = [...exitCodeHelp.matchAll(/^ {2}(\d+) +(.+)$/gm)];
  return [
    `.TH SHOAL 1 "" "shoal ${version}" "Shoal manual"`,
    '.ad l',
    '.SH NAME',
    'shoal \\- cluster orchestrator for Docker Engines',
    '.SH SYNOPSIS',
    '\\fBshoal\\fR [options] \\fIcommand\\fR [arguments]',
    '.SH DESCRIPTION',
    escape(tree.description),
    '.SH OPTIONS',
    ...tree.options.flatMap(optionLines),
    '.SH COMMANDS',
    ...tree.commands
      .filter(({ name }) => name !== 'daemon')
      .flatMap((command) => commandLines(command, 'shoal')),
    '.SH DAEMON',
    '.nf',
    ...daemonHelp.trimEnd().split('\n').map(escape),
    '.fi',
    '.SH EXIT STATUS',
    ...exitCodes.flatMap(([, code = '', meaning = '']) => item(code, meaning)),
    '.SH SEE ALSO',
    'The manual in /usr/share/doc/shoal, and \\fBdocker\\fR(1).',
    '',
  ].join('\n');
}

function commandLines(command: CommandInfo, parent: string): readonly string[] {
  const path = `${parent} ${command.name}`;
  if (command.isHidden) return [];
  const options = command.options.filter(({ long }) => long !== '--help');
  const below = command.commands.flatMap((each) => commandLines(each, path));
  if (below.length > 0 && options.length === 0) return below;
  const usage = [
    path,
    ...(options.length > 0 ? ['[options]'] : []),
    ...command.arguments.map(usageOf),
  ];
  const aliases = command.aliases.length > 0 ? ` (also: ${command.aliases.join(', ')})` : '';
  return [
    `.SS ${escape(usage.join(' '))}`,
    escape(command.description + aliases),
    ...command.arguments.flatMap(({ name, description, choices }) =>
      item(name, description, choices.join(', ')),
    ),
    ...options.flatMap(optionLines),
    ...below,
  ];
}

function usageOf({ name, isRequired, isVariadic }: ArgumentInfo): string {
  const word = isVariadic ? `${name}...` : name;
  return isRequired ? `<${word}>` : `[${word}]`;
}

function optionLines(option: OptionInfo): readonly string[] {
  const { flags, description, choices, defaultText, variable } = option;
  return item(
    flags,
    description,
    choices.join(', '),
    defaultText === '' ? '' : `default ${defaultText}`,
    variable === '' ? '' : `variable ${variable}`,
  );
}

function item(term: string, ...parts: readonly string[]): readonly string[] {
  return ['.TP', `\\fB${escape(term)}\\fR`, escape(parts.filter((part) => part !== '').join('; '))];
}

/** roff reads a backslash as an escape, a leading dot or apostrophe as a request, and `-` as a hyphen. */
function escape(text: string): string {
  return text
    .replaceAll('\\', '\\e')
    .replaceAll('-', '\\-')
    .replace(/^(?=[.'])/, '\\&');
}
