import type { Check } from '../../src/core/changes/check.ts';
import { quorum } from './quorum.ts';

/** What every plan passes, after its command has made it and again before its run. The first refusal is the one shown. */
export const checks: readonly Check[] = [
  // Whether anything can be changed now.
  quorum,

  // Whether a guest can run where it is put.

  // Who else depends on a guest or a node.

  // Which data is lost, now or later.

  // What a restore leaves out, and which addresses meet.

  // Who gets access.
];
