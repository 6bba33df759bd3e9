import { test } from 'vitest';
import { APPROVAL_NEEDED } from '../../../src/core/text/common-words.ts';
import { card, openWithGuests } from './several-guests-world.ts';

test('two guests with one address are no routine start, and the approved danger does not stop the second', async () => {
  const twin = { running: false, config: card('10.1.0.9') };
  const { ask, approve } = await openWithGuests([twin, twin]);
  await ask('start a,b', APPROVAL_NEEDED, 'is part of this plan too');
  await approve();
});
