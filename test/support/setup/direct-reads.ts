import { expect } from 'vitest';
import { allowDirectReads } from '../fakes/direct-reads.ts';
import { IS_FULL_RUN } from './extent.ts';

/** The wire is the subject of these tests. */
const ON_THE_WIRE = ['adapters', 'contract'].map((folder) => new URL(`../../${folder}/`, import.meta.url).pathname);

const isOnTheWire = ON_THE_WIRE.some((folder) => expect.getState().testPath!.startsWith(folder));
if (isOnTheWire) allowDirectReads('none');
else allowDirectReads(IS_FULL_RUN || process.env['BASCULE_WIRE'] === '1' ? 'of-agents' : 'all');
