import { expect, test } from 'vitest';
import { adviceForOneOfTwo } from '../../../../src/core/cluster/regain-quorum.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { membershipOf } from '../../../handlers/cluster/quorum/memberships.ts';

test('pvecm expected 1 is advised if one of two nodes fails, but not in a larger cluster', () => {
  const steps = cardTextAsString(adviceForOneOfTwo(membershipOf([1, -1]))!.says);
  expect(steps).toMatch(/ovh2 is really off.*on ovh1: pvecm expected 1.*recover.*A reboot undoes/s);
  expect(adviceForOneOfTwo(membershipOf([1, -1, -1]))).toBeUndefined();
});
