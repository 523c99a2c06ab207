import { build, type BuildOptions, type OutputOptions, type RolldownOutput } from 'rolldown';

type Minify = Omit<Exclude<OutputOptions['minify'], boolean | string | undefined>, 'compress'>;

interface Options extends Omit<BuildOptions, 'treeshake' | 'output'> {
  readonly output?: Omit<OutputOptions, 'minify'> & { readonly minify?: Minify };
}

/**
 * Bundles without removing code. By default it shortens names and removes whitespace.
 *
 * Rolldown's tree shaking and its compressor both take calls such as `decodeURIComponent(text)` for free of side
 * effects, and drop them if their result is unused, although they can throw. No narrower option prevents that.
 */
export async function faithfulBuild({ output, ...options }: Options): Promise<RolldownOutput> {
  return await build({
    ...options,
    treeshake: false,
    output: { ...output, minify: { ...output?.minify, compress: false } },
  });
}
