import type { UserTerminal } from '../commands/context.ts';

/** The standard input and the window of this process. */
export const userTerminal: UserTerminal = {
  isInteractive: () => process.stdin.isTTY,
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
