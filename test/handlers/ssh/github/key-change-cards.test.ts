import { expect, test } from 'vitest';
import { keyChangeOffers } from '../../../../handlers/ssh/github/key-change-cards.ts';

test.each([
  ['apply', 'Apply', 'ssh sync'],
  ['keep', 'Keep old keys', 'ssh keep'],
  ['revoke', 'Remove all access', 'ssh revoke'],
] as const)('the button to %s on an alert about changed keys is "%s", and asks for %s', (name, label, command) => {
  expect(keyChangeOffers('alice', [name], undefined)).toMatchObject([{ label, command, options: { person: 'alice' } }]);
});
