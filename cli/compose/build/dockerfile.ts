/** What the order of builds and the choice of a builder depend on. */
export interface DockerfileFacts {
  /** The images and stages that `FROM`, `COPY --from` and `RUN --mount` name. */
  readonly sources: readonly string[];
  /** True if the classic builder would refuse or misread the file. */
  readonly needsBuildKit: boolean;
}

const buildKitSyntax =
  /^(?:RUN\s+--|(?:COPY|ADD)\s+(?:--\S+\s+)*--(?!from=|chown=)|(?:RUN|COPY|ADD)\s(?:.*\s)?\d*<<-?["']?[a-z_])|\$\{?(?:BUILD|TARGET)(?:PLATFORM|OS|ARCH|VARIANT)\b/i;

export function scanDockerfile(text: string, args: ReadonlyMap<string, string>): DockerfileFacts {
  const lines = text
    .replace(/^\uFEFF/, '')
    .replaceAll('\r\n', '\n')
    .replaceAll(/^[ \t]*(?:#.*)?\n/gm, '')
    .replaceAll(/\\[ \t]*\n/g, '')
    .split('\n')
    .map((line) => line.trim());
  const variables = new Map<string, string>();
  const expand = (word: string): string =>
    word
      .replaceAll(
        /\$(?:(\w+)|\{(\w+)(?::?([-+])([^}]*))?\})/g,
        (_, bare?: string, braced?: string, operator?: string, other?: string) => {
          const value = variables.get(bare ?? braced ?? '') ?? '';
          return (operator === '-') === (value === '') && operator ? (other ?? '') : value;
        },
      )
      .replaceAll(/["']/g, '');
  const [named, stages] = [[] as string[], new Set<string>()];
  for (const line of lines) {
    const [instruction = '', ...words] = line.split(/\s+/);
    const flags = words.filter((word) => word.startsWith('--'));
    named.push(...flags.flatMap((flag) => /(?:^--|[=,])from=([^,]+)/.exec(flag)?.[1] ?? []));
    if (/^FROM$/i.test(instruction)) {
      const [image = '', , stage] = words.slice(flags.length);
      named.push(image);
      if (stage !== undefined && stage !== image) stages.add(stage.toLowerCase());
    } else if (/^ARG$/i.test(instruction) && named.length === 0) {
      for (const [name = '', ...value] of words.map((word) => word.split('=')))
        variables.set(name, args.get(name) ?? expand(value.join('=')));
    }
  }
  return {
    sources: named.map(expand).filter((name) => !stages.has(name.toLowerCase())),
    needsBuildKit:
      /^\uFEFF?#\s*syntax\s*=/i.test(text) || lines.some((line) => buildKitSyntax.test(line)),
  };
}
