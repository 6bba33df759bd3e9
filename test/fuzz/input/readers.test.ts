import fc from 'fast-check';
import { describe, test } from 'vitest';
import { runs } from './inputs.ts';
import { readers } from './readers.ts';

/** What grows without measure on one input does not end within the time a test has. */
describe('whatever they are given, these neither break nor hang', () => {
  for (const [name, { share, input, reads }] of Object.entries(readers))
    test(name, () => {
      const before = process.cpuUsage();
      const numRuns = runs(share);
      fc.assert(
        fc.property(input, (given) => {
          reads(given);
        }),
        { numRuns },
      );
      const { user } = process.cpuUsage(before);
      console.log(`${name}: ${numRuns} inputs, ${(user / 1e6).toFixed(1)} s`);
    });
});
