/** True in a suite of the long tier, where tests may use more seeds, more rounds and every Docker client. */
export const isLongRun: boolean = process.env['SHOAL_TEST_TIER'] === 'long';
