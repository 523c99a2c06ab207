import type { UserTerminal } from '../commands/context.ts';

/** The standard input and the window of this process. */
export const userTerminal: UserTerminal = {
  isInteractive: () => process.stdin.isTTY,
  isRedirected: () => {
    const input = process.getBuiltinModule('node:fs').fstatSync(0);
    return input.isFIFO() || (input.isFile() && input.size > 0);
  },
  openInput: ({ isRaw }) => {
    const { stdin } = process;
    if (isRaw) stdin.setRawMode(true);
    return {
      bytes: stdin,
      [Symbol.dispose]: () => {
        if (isRaw) stdin.setRawMode(false);
        stdin.destroy();
      },
    };
  },
  watchSize: (changed) => {
    const { stdout } = process;
    const report = (): void => {
      if (stdout.isTTY) changed(stdout.rows, stdout.columns);
    };
    stdout.on('resize', report);
    report();
    return { [Symbol.dispose]: () => stdout.off('resize', report) };
  },
};
