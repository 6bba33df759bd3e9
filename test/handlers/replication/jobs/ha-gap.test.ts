import { expect, test } from 'vitest';
import { replicationAdd } from '../../../../handlers/replication/add.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { planOf } from '../../../support/commands/call-command.ts';
import { fourNodes } from '../../../support/commands/fake-cluster-reader.ts';
import { managed } from '../../ha/managed-guests.ts';

test.each([
  ['ovh3', 'good', /runs every 5 min\.$/],
  ['ovh4', 'warning', /HA may start 103 on ovh3.*ha set vmid:103 nodes:ovh1,ovh4 strict:yes/],
])('where HA would choose ovh3, a new replica on %s ends as %s', async (target, tone, words) => {
  const cluster = { ...managed(), permissions: fourNodes().permissions, jobs: [], states: [] };
  const plan = await planOf('replication add', { vmid: '103', target }, cluster);
  const card = replicationAdd.result(plan as never, { steps: [] } as never);
  expect(card.tone).toBe(tone);
  expect(card.lines?.map((line) => cardTextAsString(line)).join(' ')).toMatch(words);
});
