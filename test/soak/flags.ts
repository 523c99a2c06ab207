import { parseArgs } from 'node:util';

const usage = `usage: npm run soak -- [--seed N] [--steps N] [--out DIR] [--minutes M] [--snapshots]
       npm run soak -- --life-size [--seed N] [--steps N] [--out DIR]
       npm run soak -- --judge DIR`;

const options = {
  minutes: { type: 'string' },
  seed: { type: 'string', default: String(Date.now() % 1_000_000_000) },
  steps: { type: 'string', default: '6' },
  'life-size': { type: 'boolean', default: false },
  out: { type: 'string' },
  snapshots: { type: 'boolean', default: false },
  judge: { type: 'string' },
  help: { type: 'boolean' },
} as const;

/** Ends the process for `--help`, and with status 2 for a bad flag. */
export function readFlags() {
  try {
    const { values } = parseArgs({ options });
    if (values.help) {
      console.log(usage);
      process.exit(0);
    }
    if (!/^\d+$/.test(values.seed)) throw new Error('--seed must be a whole number');
    if (!/^[1-9]\d*$/.test(values.steps)) throw new Error('--steps must be a whole number above 0');
    if (!(Number(values.minutes ?? 1) > 0)) throw new Error('--minutes must be a number above 0');
    if (values['life-size'] && (values.minutes || values.judge || values.snapshots))
      throw new Error('--life-size takes only --seed, --steps and --out');
    return values;
  } catch (error) {
    console.error(`${error.message}\n${usage}`);
    return process.exit(2);
  }
}
