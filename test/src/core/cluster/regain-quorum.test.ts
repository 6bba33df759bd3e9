import { expect, test } from 'vitest';
import { adviceForOneOfTwo, adviceToGoOnAlone } from '../../../../src/core/cluster/regain-quorum.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { membershipOf } from '../../../handlers/cluster/quorum/memberships.ts';

test('pvecm expected 1 is advised if one of two nodes fails, but not in a larger cluster', () => {
  const steps = cardTextAsString(adviceForOneOfTwo(membershipOf([1, -1]))!.says);
  expect(steps).toMatch(/ovh2 is really off.*on ovh1: pvecm expected 1.*alert about ovh2.*A reboot undoes/s);
  expect(adviceForOneOfTwo(membershipOf([1, -1, -1]))).toBeUndefined();
});

test.each([
  ['one node is off', [{ name: 'ovh2', online: false }]],
  ['none is known to be off', []],
])('recover is not advised before anything can judge it, if %s', (_, others) => {
  expect(cardTextAsString(adviceToGoOnAlone('ovh1', others).says)).not.toContain('recover');
});
