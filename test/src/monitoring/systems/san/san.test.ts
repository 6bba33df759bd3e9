import { expect, test } from 'vitest';
import { at2, driver, map } from './sample-answers.ts';

test.each([504, 500, null, {}, { maps: [{ name: 'san-vms' }] }])(
  'the answer %j is unknown, and ends nothing',
  (said) => {
    const san = driver(at2(map([])));
    expect(san.titles(2, { 'ssh:ovh2/multipath': said })).toEqual([]);
    expect(san.report).toMatchObject({ state: 'CUT OFF', unknown: [expect.stringContaining('Paths of ovh2')] });
  },
);
