import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { inject } from 'vitest';
import { bundleProgram } from './bundle.ts';

/** This is today's src/main.ts for tests that start it again and again. Each process of the tests bundles it once. */
export const BUNDLED_MAIN = await bundleProgram('src/main.ts', mkdtempSync(join(inject('compiled'), 'main-')));
