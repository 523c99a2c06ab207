import { cleanPath } from '../load/posix-path.ts';

/** What the order of builds, the choice of a builder and a build's key depend on. */
export interface DockerfileFacts {
  /** The images and named contexts that `FROM`, `COPY --from` and `RUN --mount` name. */
  readonly sources: readonly string[];
  /** The paths and patterns that it may read from the context. */
  readonly copied: readonly string[];
  /** Those that its `ONBUILD` instructions read from the context of a later build. */
  readonly triggered: readonly string[];
  /** Names an input that cannot be known without building. */
  readonly unknown: string | undefined;
  /** True if the classic builder would refuse or misread the file. */
  readonly needsBuildKit: boolean;
}

interface Instruction {
  readonly line: string;
  /** In upper case, and without `ONBUILD`. */
  readonly verb: string;
  readonly isTrigger: boolean;
  readonly flags: readonly string[];
  readonly words: readonly string[];
}

type Variables = ReadonlyMap<string, string>;

const buildKitSyntax =
  /^(?:RUN\s+--|(?:COPY|ADD)\s+(?:--\S+\s+)*--(?!from=|chown=)|(?:RUN|COPY|ADD)\s(?:.*\s)?\d*<<-?["']?[a-z_])|\$\{?(?:BUILD|TARGET)(?:PLATFORM|OS|ARCH|VARIANT)\b/i;

/** Without `platform`, a name that depends on it keeps its `$`. */
export function scanDockerfile(text: string, args: Variables, platform?: string): DockerfileFacts {
  const plain = text.replace(/^\uFEFF/, '').replaceAll('\r\n', '\n');
  const directives = /^(?:[ \t]*#.*\n?)*/.exec(plain)?.[0] ?? '';
  const all = instructionsOf(plain, /#\s*escape\s*=\s*`/i.test(directives));
  const sources = sourcesOf(all, globalsOf(all, args, platform));
  const syntax = args.get('BUILDKIT_SYNTAX') ?? /#\s*syntax\s*=\s*(\S+)/i.exec(directives)?.[1];
  const isForeign = !/(?:^|\/)docker\/dockerfile(?:-upstream)?(?:[:@]|$)/.test(
    syntax ?? 'docker/dockerfile',
  );
  const unknowns = [
    isForeign && `its Dockerfile has the syntax ${syntax}`,
    sources.some((name) => name.includes('$')) &&
      'only the builder can expand the name of a base image',
    all.some((one) => mayDownload(one, all, args)) &&
      'ADD may download a URL, and has no --checksum',
  ];
  return {
    sources,
    copied: all.flatMap(pathsOf),
    triggered: all.filter(({ isTrigger }) => isTrigger).flatMap(pathsOf),
    unknown: unknowns.find((one) => one !== false),
    needsBuildKit: syntax !== undefined || all.some(({ line }) => buildKitSyntax.test(line)),
  };
}

/** False only if none of the `copied` patterns can match `path`, a parent of it or a file in it. */
export function mayCopy(copied: readonly string[], path: string): boolean {
  const names = path.split('/');
  const matches = (part: string, index: number): boolean => {
    const source = part
      .replaceAll(/[^*?]+/g, (text) => RegExp.escape(text))
      .replaceAll(/[*?]/g, '.$&');
    return index >= names.length || new RegExp(`^${source}$`, 'i').test(names[index] ?? '');
  };
  return copied.some(
    (pattern) =>
      /[$[\\]|\*\*/.test(pattern) ||
      cleanPath(`/${pattern}`).split('/').filter(Boolean).every(matches),
  );
}

function instructionsOf(text: string, usesBacktick: boolean): readonly Instruction[] {
  const continued = usesBacktick ? /`[ \t]*$/ : /\\[ \t]*$/;
  const lines = text.split('\n');
  const all: Instruction[] = [];
  let line = '';
  for (let index = 0; index < lines.length; index += 1) {
    const next = lines[index] ?? '';
    if (/^\s*(?:#|$)/.test(next)) continue;
    line += next.replace(continued, '');
    if (continued.test(next)) continue;
    const instruction = parseInstruction(line.trim());
    all.push(instruction);
    line = '';
    // A here-document may have a line such as Python's `from os import path`.
    for (const word of /^(?:RUN|COPY|ADD)$/.test(instruction.verb) ? instruction.words : []) {
      const name = /^\d*<<-?["']?([^"'<]+)["']?$/.exec(word)?.[1];
      const start = index;
      if (name !== undefined)
        index = Math.max(
          start,
          lines.findIndex((one, at) => at > start && one.trim() === name),
        );
    }
  }
  return line === '' ? all : [...all, parseInstruction(line.trim())];
}

function parseInstruction(line: string): Instruction {
  const own = line.replace(/^ONBUILD\s+/i, '');
  const [verb = '', ...rest] = own.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? [];
  const count = [...rest, ''].findIndex((word) => !word.startsWith('--'));
  const flags = rest.slice(0, count).map(unquoted);
  return {
    line,
    verb: verb.toUpperCase(),
    isTrigger: own !== line,
    flags,
    words: rest.slice(count),
  };
}

/** The variables that `FROM` sees. */
function globalsOf(all: readonly Instruction[], args: Variables, platform = '$/$/$'): Variables {
  const [OS = '', ARCH = '$', VARIANT = ''] = platform.split('/');
  const variables = new Map([['TARGETSTAGE', '$']]);
  for (const [name, value] of Object.entries({ PLATFORM: platform, OS, ARCH, VARIANT }))
    variables.set(`TARGET${name}`, args.get(`TARGET${name}`) ?? value).set(`BUILD${name}`, '$');
  for (const { verb, words } of all) {
    if (verb !== 'ARG') break;
    for (const [name = '', ...value] of words.map((word) => word.split('='))) {
      const given =
        args.get(name) ?? (value.length > 0 ? expand(value.join('='), variables) : undefined);
      if (given !== undefined) variables.set(name, given);
    }
  }
  return variables;
}

/** A form that this does not know keeps its `$`. */
function expand(word: string, variables: Variables): string {
  const replace = (
    _: string,
    ...[bare, braced, colon, operator, other = '']: (string | undefined)[]
  ): string => {
    const value = variables.get(bare ?? braced ?? '');
    if (operator === undefined || value?.includes('$') === true) return value ?? '';
    const isSet = colon === '' ? value !== undefined : Boolean(value);
    return isSet === (operator === '+') ? other : (value ?? '');
  };
  return unquoted(word.replaceAll(/\$(?:(\w+)|\{(\w+)(?:(:?)([-+])([^}]*))?\})/g, replace));
}

function sourcesOf(all: readonly Instruction[], variables: Variables): readonly string[] {
  const stageOf = ({ verb, words }: Instruction): string | undefined =>
    verb === 'FROM' ? words[2]?.toLowerCase() : undefined;
  const stages = all.map(stageOf);
  const named = all.flatMap(({ verb, flags, words: [image = ''] }, index) => {
    // `FROM` sees only earlier stages, and `--from` all of them.
    if (verb === 'FROM')
      return [expand(image, variables)].filter(
        (name) => !stages.slice(0, index).includes(name.toLowerCase()),
      );
    return flags
      .flatMap((flag) => fromOf(flag) ?? [])
      .filter((name) => !/^\d+$/.test(name) && !stages.includes(name.toLowerCase()));
  });
  return [...new Set(named)].filter((name) => name !== 'scratch');
}

function fromOf(flag: string): string | undefined {
  return /(?:^--|[=,])from=([^,]+)/i.exec(flag)?.[1];
}

function pathsOf({ verb, flags, words }: Instruction): readonly string[] {
  if (verb === 'RUN')
    return flags
      .filter((flag) => flag.startsWith('--mount=') && fromOf(flag) === undefined)
      .filter((flag) => !/[=,]type=(?:cache|tmpfs|secret|ssh)\b/.test(flag))
      .map((flag) => /[=,](?:source|src)=([^,]+)/.exec(flag)?.[1] ?? '.');
  if ((verb !== 'COPY' && verb !== 'ADD') || flags.some(fromOf)) return [];
  const text = words.join(' ');
  const listed = /^\[\s*"/.test(text) ? (text.match(/"(?:\\.|[^"\\])*"/g) ?? []) : words;
  return listed.slice(0, -1).map(unquoted);
}

/** A source that starts with a variable is a file only if the Dockerfile declares the variable, and no value of it can start a URL. */
function mayDownload(one: Instruction, all: readonly Instruction[], args: Variables): boolean {
  if (one.verb !== 'ADD' || one.flags.some((flag) => flag.startsWith('--checksum='))) return false;
  return pathsOf(one).some((path) => {
    const name = /^\$\{?(\w+)/.exec(path)?.[1];
    if (/:\/\/|^[\w-]+@[^/]+:/.test(path)) return true;
    if (name === undefined) return false;
    const declared = all
      .filter(
        ({ verb, words }) =>
          /^(?:ARG|ENV)$/.test(verb) && words.some((word) => word.split('=')[0] === name),
      )
      .map(({ line }) => line);
    return (
      declared.length === 0 || /[:@$]/.test([path.slice(1), args.get(name), ...declared].join(''))
    );
  });
}

function unquoted(word: string): string {
  return word.replaceAll(/["']/g, '');
}
