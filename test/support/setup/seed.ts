import fc from 'fast-check';
import { SEED } from './extent.ts';

fc.configureGlobal({ seed: SEED });
