import type { FakeImage } from '../../lib/fakes/engine/program.ts';

/** The image that needs registry credentials. Every simulated service that uses it has them. */
export const privateImage = 'private:1';

/** The fake images of simulated services, each with its pull and container behaviour. */
export const simImages: readonly FakeImage[] = [
  { reference: 'web:1' },
  { reference: 'app:1', isLocal: false, pullMs: 700 },
  { reference: 'slow:1', isLocal: false, pullMs: 8000 },
  { reference: 'stubborn:1', program: { stopMs: Infinity } },
  { reference: 'lazy:1', program: { stopMs: 3000, stopExitCode: 143 } },
  {
    reference: 'checked:1',
    hasHealthcheck: true,
    program: { health: { afterMs: 1500, status: 'healthy' } },
  },
  { reference: 'crash:1', program: { exitAfterMs: 4000, exitCode: 1 } },
  { reference: 'dies:1', program: { exitAfterMs: 1, exitCode: 2 } },
  { reference: 'done:1', program: { exitAfterMs: 3000, exitCode: 0 } },
  {
    reference: 'sick:1',
    hasHealthcheck: true,
    program: { health: { afterMs: 1500, status: 'unhealthy' } },
  },
  { reference: 'broken:1', program: { startError: { statusCode: 400, message: 'no such file' } } },
  {
    reference: 'denied:1',
    isLocal: false,
    pullError: { statusCode: 404, message: 'pull access denied for denied' },
  },
  { reference: privateImage, isLocal: false, pullMs: 2000 },
];

/** The images whose tasks eventually start and keep running. */
export const goodImages = [
  'web:1',
  'web:1',
  'app:1',
  'slow:1',
  'stubborn:1',
  'lazy:1',
  'checked:1',
];

/** The images whose tasks always exit, fail or never start. */
export const badImages = ['crash:1', 'dies:1', 'done:1', 'sick:1', 'broken:1', 'denied:1'];

/** The failing images whose tasks never even reach the state `running`. */
export const deadImages = ['sick:1', 'broken:1', 'denied:1'];
