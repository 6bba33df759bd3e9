import { expect, test } from 'vitest';
import { findByAddress } from '../../../handlers/guest/by-address.ts';
import { contextOf, off, scenarioWith } from '../../support/commands/scenario.ts';

test('a guest is found by its address, and those of nodes that are off count as not searched', async () => {
  const context = contextOf(scenarioWith(off('ovh2', 'ovh3')));
  const holders = await findByAddress('10.1.0.103', await context.reader.guests(), context);
  expect(holders).toMatchObject({ found: [{ vmid: 103 }], unread: 2 });
});
