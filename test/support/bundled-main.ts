import { bundleProgram } from './bundle.ts';

/** Today's src/main.ts, for tests that start it again and again. */
export const BUNDLED_MAIN = await bundleProgram('src/main.ts');
