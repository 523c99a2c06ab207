import { exitCodeHelp } from '../../../cli/program.ts';
import type { ArgumentInfo, CommandInfo, OptionInfo } from '../../../cli/render/command-info.ts';

interface Leaf {
  readonly path: string;
  readonly command: CommandInfo;
}

/** An option that so many commands have is described only once. */
const repeatsMin = 4;
/** So many options that two commands share are described only for the first. */
const sharedMin = 2;

const envFileSection = [
  '## Input and output',
  '',
  '- Text files and standard input are UTF-8, with or without a byte order mark, and with LF, CRLF or CR. Other encodings are refused, except in the comments of the env files of a Compose project. Secrets and configs are stored as they are.',
  "- Arguments and variables must be UTF-8, and lose a byte order mark and a final carriage return. A container's command stays as typed.",
  '- A failed or short write exits with 1 and names the cause; a closed pipe exits with 1 silently. On a terminal, control characters appear as `\\u009b`.',
  '',
  '## Env files',
  '',
  'On `service create` and `service update`, `--env-file` reads the format of `docker run --env-file`; `-` reads standard input. `--env` and `--env-add` override it.',
  'On `service update` it adds or changes variables and removes none.',
  '',
  '- Each line is `NAME=VALUE`. Blank lines and lines that start with `#` are ignored.',
  '- The value is everything after the first `=`, including quotes, ` # comments` and trailing spaces. These cause a warning.',
  "- A bare `NAME` takes its value from the caller's environment, and is skipped if it is not set there.",
  '- An error names the file and the line, and never prints the line.',
  '',
  '### Files with credentials',
  '',
  '`volume repository set`, `restore`, `cluster up --restore` and `route dns set` read `--env-file` as Compose reads `.env`.',
  '',
  '- Quotes, `export`, ` # comments` and the spaces around a value are not part of it.',
  '- Variables are not expanded, so put a value with a `$` in single quotes. Otherwise `route dns set` refuses it, and the other commands, which try the credentials at once, warn.',
  "- A bare `NAME` takes its value from the caller's environment, and must be set there.",
  '',
];

/** Generates the Markdown reference of the CLI from its command tree. */
export function renderReference(tree: CommandInfo): string {
  const commands = leaves(tree, 'shoal');
  const common = commonOptions(commands.map(({ command }) => command));
  const usual = commonArguments(commands);
  return [
    '# The command line',
    '',
    '`shoal` talks to a local or remote daemon. `shoal daemon` runs the daemon; its options are in',
    '[Running the daemon](../guides/operations.md#options). This page is generated from the command definitions.',
    '',
    'Results go to standard output; progress, warnings and errors go to standard error. On a terminal progress is drawn in',
    'place, elsewhere a line is written for each change.',
    '',
    'A duration is one or more numbers with a unit, such as `90s`, `1h30m` or `1.5d`. The units are `ns`, `us`, `ms`, `s`, `m`, `h`, `d` (24 hours) and `w` (7 days).',
    '',
    ...exitCodeTable(),
    '',
    'Once the cluster has accepted a change, a command that waits for it survives an election and a restart of the daemon. After five minutes without a response, it exits with 1 and says how to check the change, which continues. `stack rm`, `volume verify` and `volume repair` continue only while the command runs, and `stack rm` stops if the stack was deployed again during the outage. The transfer of an archive ends with its connection: run the command again.',
    '',
    '## Global options',
    '',
    ...optionTable(tree.options),
    '',
    '## Common options',
    '',
    'These options mean the same in every command whose usage line names them.',
    '',
    ...optionTable(common),
    '',
    'Unless a command says otherwise, these arguments mean:',
    '',
    ...[...usual].map(([text, description]) => `- \`${text}\`: ${description}`),
    '',
    'Except in `compose ls`, you can write `list` for `ls` and `remove` for `rm`.',
    '',
    ...commands.flatMap(({ path, command }, at) => [
      ...section({ path, command }, common, usual, commands.slice(0, at)),
      '',
    ]),
    ...envFileSection,
    '## Completion',
    '',
    'Each script asks `shoal` for the candidates at the cursor: verbs, options, their values, and the names of services,',
    'nodes, networks, secrets and configs if the daemon answers at once. None of them evaluates what was typed.',
    '',
    '    source <(shoal completion bash)',
    '    source <(shoal completion zsh)     # after compinit',
    '    shoal completion fish | source',
    '',
  ].join('\n');
}

/**
 * The commands that get a section in the CLI reference: those without subcommands. `shoal daemon`
 * has its own page.
 */
function leaves(command: CommandInfo, path: string): readonly Leaf[] {
  return command.commands
    .filter((each) => each.name !== 'daemon')
    .flatMap((each) => {
      const below = `${path} ${each.name}`;
      return each.commands.length > 0 ? leaves(each, below) : [{ path: below, command: each }];
    });
}

function exitCodeTable(): readonly string[] {
  const rows = [...exitCodeHelp.matchAll(/^ {2}(\d+) +(.+)$/gm)].map(
    ([, code = '', meaning = '']) => `| ${code} | ${meaning} |`,
  );
  return ['| exit code | meaning |', '|---|---|', ...rows];
}

/** The options that many commands have. Of several with one name, only the most frequent counts. */
function commonOptions(commands: readonly CommandInfo[]): readonly OptionInfo[] {
  const all = commands.flatMap(({ options }) => options);
  return [...Map.groupBy(all, optionRow).values()]
    .filter((same) => same.length >= repeatsMin)
    .toSorted((a, b) => b.length - a.length)
    .map(([option]) => option)
    .filter((option, _, options) => options.find(({ long }) => long === option.long) === option);
}

/** The most frequent description of each argument, if at least three commands have it. */
function commonArguments(commands: readonly Leaf[]): ReadonlyMap<string, string> {
  const all = commands.flatMap(({ command }) => command.arguments);
  return new Map(
    [...Map.groupBy(all, (one) => argumentText(one) + one.description).values()]
      .filter((same) => same.length >= 3 && same[0].description !== '' && same[0].name !== 'name')
      .toSorted((a, b) => a.length - b.length)
      .map(([one]) => [argumentText(one), one.description]),
  );
}

function alsoIn(options: readonly OptionInfo[], others: readonly OptionInfo[]): OptionInfo[] {
  const rows = new Set(others.map(optionRow));
  return options.filter((option) => rows.has(optionRow(option)));
}

/** Describes the options, and refers to an earlier command for those that it has too. */
function optionLines(options: readonly OptionInfo[], earlier: readonly Leaf[]): readonly string[] {
  if (options.length === 0) return [];
  const sharedWith = ({ command }: Leaf) => alsoIn(options, command.options);
  const model = earlier.find((leaf) => sharedWith(leaf).length >= sharedMin);
  if (model === undefined) return ['', ...optionTable(options)];
  const shared = sharedWith(model);
  const names = shared.map(({ long }) => `\`${long}\``).join(', ');
  const own = options.filter((option) => !shared.includes(option));
  return [
    ...optionLines(own, earlier),
    '',
    `These options work as in [\`${model.path}\`](#${model.path.replaceAll(' ', '-')}): ${names}.`,
  ];
}

function section(
  { path, command }: Leaf,
  common: readonly OptionInfo[],
  usual: ReadonlyMap<string, string>,
  earlier: readonly Leaf[],
): readonly string[] {
  const all = command.options.filter(({ long }) => long !== '--help');
  const named = alsoIn(all, common);
  const options = all.filter((option) => !named.includes(option));
  const usage = [
    path,
    ...named.map(({ flags }) => `[${flags.replace(/^-\w, /, '')}]`),
    ...(options.length > 0 ? ['[options]'] : []),
    ...command.arguments.map(argumentText),
  ];
  const aliases = command.aliases
    .filter((alias) => !['list', 'remove'].includes(alias))
    .map((alias) => `\`${alias}\``)
    .join(', ');
  const also = aliases === '' ? '' : ` Also called ${aliases}.`;
  const about = `${command.description.charAt(0).toUpperCase()}${command.description.slice(1)}.`;
  const explained = command.arguments
    .filter(
      (one) => one.description !== (usual.get(argumentText(one)) ?? '') || one.choices.length > 0,
    )
    .filter(({ name, description }) => name !== 'name' || !/^name of the \w+$/.test(description))
    .map(
      ({ name, description, choices }) =>
        `- \`${name}\`: ${description || 'name'}${choices.length > 0 ? ` (${choices.join(', ')})` : ''}`,
    );
  return [
    `## ${path}`,
    '',
    `    ${usage.join(' ')}`,
    '',
    about + also,
    ...(explained.length === 0 ? [] : ['', ...explained]),
    ...optionLines(options, earlier),
  ];
}

function argumentText({ name, isRequired, isVariadic }: ArgumentInfo): string {
  const words = isVariadic ? `${name}...` : name;
  return isRequired ? `<${words}>` : `[${words}]`;
}

function optionTable(options: readonly OptionInfo[]): readonly string[] {
  // `--env-rm` shares the row of `--env-add`. Secrets, configs and networks are removed by another kind of value.
  const groups = Map.groupBy(
    options.filter(({ long }) => long !== '--help'),
    ({ long }) => long.replace(/(?<!-|secret|config|network)-rm$/, '-add'),
  );
  const rows = [...groups.values()].map(([option, removal]) =>
    optionRow(
      removal
        ? {
            ...option,
            flags: `${option.flags}, ${removal.flags}`,
            description: option.description
              .replace(' or change', ', change')
              .replace(':', ' or remove:'),
          }
        : option,
    ),
  );
  return ['| option | meaning |', '|---|---|', ...rows];
}

function optionRow(option: OptionInfo): string {
  return `| \`${escape(option.flags)}\` | ${escape(meaning(option))} |`;
}

function meaning({ description, choices, defaultText, variable }: OptionInfo): string {
  const notes = [
    choices.length > 0 ? `one of ${choices.join(', ')}` : '',
    defaultText === '' ? '' : `default ${defaultText}`,
    variable === '' ? '' : `variable ${variable}`,
  ].filter((note) => note !== '');
  return notes.length === 0 ? description : `${description}; ${notes.join('; ')}`;
}

function escape(text: string): string {
  return text.replaceAll('|', String.raw`\|`);
}
