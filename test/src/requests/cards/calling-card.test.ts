import { expect, test } from 'vitest';
import { titleWithAsker } from '../../../../src/requests/cards/calling-card.ts';
import { sample } from '../samples.ts';

test.each([
  ['her own access', 'ssh grant', 'alice', 'Any wording', ''],
  ['its extension', 'ssh extend', 'alice', 'Any wording', ''],
  ['the access of a namesake', 'ssh grant', 'alice2', 'Sudo on CT 103 for Alice, 2 days', ', asked by Alice'],
  ['the end of her own access', 'ssh revoke', 'alice', 'Remove SSH access', ', asked by Alice'],
  ['a path with her name', 'file restore', undefined, 'Restore /srv/notes for Alice, old', ', asked by Alice'],
])('a call for %s says once who asks', (_, command, person, title, added) => {
  expect(titleWithAsker(title, sample({ command }, { intent: { person } }), () => 'Alice')).toBe(title + added);
});
