// Gives property tests a fixed seed.
import { configureGlobal } from 'fast-check';

configureGlobal({ seed: Number(process.env['SHOAL_FUZZ_SEED'] ?? 1) });
