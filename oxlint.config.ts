import { defineConfig, type OxlintOverride } from 'oxlint';
import { deterministicModules, globsOf } from './test/tidy/layout.ts';

function ban(names: readonly string[], message: string): { name: string; message: string }[] {
  return names.map((name) => ({ name, message }));
}

const bannedInPure = [
  ...ban(['Date', 'performance'], 'Pure code takes the time as an argument: nowMs, or ticks.'),
  ...ban(
    ['Promise', 'queueMicrotask'],
    'Pure code is synchronous: return a value and let the shell wait.',
  ),
  ...ban(['structuredClone'], 'Data is readonly: copy the fields that change.'),
  ...ban(['globalThis'], 'Import what you need; pure code does not use the global object.'),
  ...ban(
    [
      'setTimeout',
      'setInterval',
      'setImmediate',
      'clearTimeout',
      'clearInterval',
      'clearImmediate',
    ],
    'Pure code is synchronous: count ticks, or take nowMs as an argument.',
  ),
];

const bannedInShell = [
  ...ban(['Date'], 'Use Clock.nowMs, or Clock.wallMs for timestamps.'),
  ...ban(['performance'], 'Use Clock.nowMs.'),
  ...ban(
    [
      'setTimeout',
      'setInterval',
      'setImmediate',
      'clearTimeout',
      'clearInterval',
      'clearImmediate',
    ],
    'Use Clock.sleep, which an AbortSignal can cancel.',
  ),
];

const bannedInBoth = [
  ...ban(
    ['Temporal'],
    "Homebrew's Node.js and Safari lack it: use common/pure/time/rfc3339 or the Calendar port.",
  ),
  ...ban(['Intl'], 'Compare and format text directly; the result must not depend on a locale.'),
  ...ban(
    ['WeakRef', 'FinalizationRegistry'],
    'Garbage collection is not deterministic: manage the lifetime explicitly.',
  ),
  ...ban(
    ['Function'],
    'Do not evaluate strings as code; for a type, write the function signature.',
  ),
  ...ban(['eval'], 'Do not evaluate strings as code.'),
  ...ban(['process'], 'Configuration is parsed once and passed to constructors.'),
  ...ban(['Buffer'], 'Use Uint8Array and common/pure/text/bytes.'),
  ...ban(['fetch'], 'Do I/O through a port.'),
  ...ban(['crypto'], 'Secrets come from the Entropy port, hashes from node:crypto.'),
  ...ban(['console'], 'Log through the Log port, or return the message.'),
  ...ban(['SharedArrayBuffer', 'Atomics'], 'Threads communicate through ports only.'),
];

/** Rules that keep pure and shell code deterministic. */
function determinism(globals: ReturnType<typeof ban>): NonNullable<OxlintOverride['rules']> {
  return {
    'no-restricted-globals': [
      'error',
      { globals: [...globals, ...bannedInBoth], checkGlobalObject: true },
    ],
    'no-restricted-properties': [
      'error',
      {
        object: 'Math',
        property: 'random',
        message: 'Use a named fork of the Random that was passed in.',
      },
      ...[
        'localeCompare',
        'toLocaleString',
        'toLocaleLowerCase',
        'toLocaleUpperCase',
        'toLocaleDateString',
        'toLocaleTimeString',
      ].map((property) => ({
        property,
        message: 'Use a method whose result does not depend on a locale.',
      })),
    ],
    'no-restricted-imports': [
      'error',
      {
        patterns: [
          {
            group: ['node:*', 'node:*/*', ...deterministicModules.map((name) => `!${name}`)],
            message: 'Only edge code has effects: take a port.',
          },
        ],
      },
    ],
  };
}

const pure = globsOf('pure');
const shell = globsOf('shell');

export default defineConfig({
  plugins: ['typescript', 'unicorn', 'oxc', 'import', 'vitest'],
  jsPlugins: ['./test/tidy/lint-rules.ts'],
  categories: { correctness: 'error' },
  options: { typeAware: true, denyWarnings: true, reportUnusedDisableDirectives: 'error' },
  // The site's types are in packages that only docs/ installs.
  ignorePatterns: ['dist/**', 'coverage/**', 'test/testdata/**', 'docs/**'],
  rules: {
    'shoal/no-packed-declaration': 'error',
    eqeqeq: 'error',
    'no-var': 'error',
    'prefer-const': 'error',
    'no-throw-literal': 'error',
    'no-console': 'off',
    'max-lines': ['error', { max: 600, skipBlankLines: true, skipComments: true }],
    'max-lines-per-function': ['error', { max: 70, skipBlankLines: true, skipComments: true }],
    'import/no-cycle': ['error', { ignoreTypes: false }],
    'import/no-default-export': 'error',
    'typescript/no-explicit-any': 'error',
    'typescript/no-non-null-assertion': 'error',
    'typescript/no-floating-promises': 'error',
    'typescript/no-misused-promises': 'error',
    'typescript/await-thenable': 'error',
    'typescript/switch-exhaustiveness-check': 'error',
    'typescript/consistent-type-imports': 'error',
    'typescript/no-unsafe-function-type': 'error',
    'typescript/no-unsafe-argument': 'error',
    'typescript/no-unsafe-assignment': 'error',
    'typescript/no-unsafe-call': 'error',
    'typescript/no-unsafe-member-access': 'error',
    'typescript/no-unsafe-return': 'error',
    'typescript/no-unsafe-enum-comparison': 'error',
    'typescript/no-unnecessary-type-assertion': 'error',
    'typescript/no-deprecated': 'error',
    'typescript/consistent-type-exports': 'error',
    'typescript/prefer-readonly': 'error',
    'typescript/ban-ts-comment': 'error',
    'typescript/restrict-plus-operands': 'error',
    'typescript/use-unknown-in-catch-callback-variable': 'error',
    'no-warning-comments': 'error',
    'vitest/expect-expect': 'off',
    'vitest/no-conditional-expect': 'off',
    'vitest/no-standalone-expect': 'off',
    'vitest/no-focused-tests': 'error',
    'vitest/no-restricted-vi-methods': [
      'error',
      {
        mock: 'Write a fake that implements the port, and pass it to the constructor.',
        doMock: 'Write a fake that implements the port, and pass it to the constructor.',
        useFakeTimers: 'Pass the code under test a fake Clock.',
        setSystemTime: 'Pass the code under test a fake Clock.',
      },
    ],
  },
  overrides: [
    {
      files: ['**/*.ts'],
      // The two build scripts block, and show a failed program's errors on the terminal.
      excludeFiles: ['common/platform/programs.ts', 'deploy/{bundle,package}/main.ts', 'test/**'],
      rules: {
        'no-restricted-imports': [
          'error',
          { paths: ban(['node:child_process', 'child_process'], 'Use common/platform/programs.') },
        ],
      },
    },
    {
      files: pure.include,
      excludeFiles: pure.exclude,
      rules: {
        ...determinism(bannedInPure),
        'typescript/no-restricted-types': [
          'error',
          {
            types: {
              Promise: 'Pure code is synchronous: return a value and let the shell wait.',
              PromiseLike: 'Pure code is synchronous: return a value and let the shell wait.',
              Date: 'Time is a number of milliseconds.',
              WeakRef: 'Garbage collection is not deterministic: manage the lifetime explicitly.',
            },
          },
        ],
        'oxc/no-async-await': 'error',
      },
    },
    { files: shell.include, excludeFiles: shell.exclude, rules: determinism(bannedInShell) },
    {
      files: ['dashboard/**'],
      plugins: ['typescript', 'unicorn', 'oxc', 'import', 'react'],
      rules: {
        // Signals are written through `.value`.
        'react/immutability': 'off',
        'react/no-danger': 'error',
        'react/rules-of-hooks': 'error',
        'react/jsx-key': 'error',
      },
    },
    {
      files: ['proto/gen/**', 'proto/rpc/**'],
      rules: { 'max-lines': 'off', 'max-lines-per-function': 'off' },
    },
    {
      files: ['test/**'],
      rules: {
        'typescript/no-unsafe-argument': 'off',
        'typescript/no-unsafe-assignment': 'off',
        'typescript/no-unsafe-call': 'off',
        'typescript/no-unsafe-member-access': 'off',
        'typescript/no-unsafe-return': 'off',
      },
    },
    { files: ['test/**/*.test.ts'], rules: { 'max-lines-per-function': 'off' } },
    {
      files: ['*.config.ts', 'test/reporter.ts', 'test/tidy/lint-rules.ts'],
      rules: { 'import/no-default-export': 'off' },
    },
  ],
});
