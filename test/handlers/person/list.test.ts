import { expect, test } from 'vitest';
import { answerOf } from '../../support/commands/call-command.ts';
import { accessGranted, around, grantEntry, granted, linkEntry } from '../../support/commands/fake-access.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';

test('person list tells who is linked where, and what they were granted, as far as the asker may see', async () => {
  const there = accessGranted({ sudo: true });
  there.people[1] = { id: 'bob', name: 'Bob', github: 'bob-hub' };
  there.kept.push(
    linkEntry('bob', 'bob-hub', 8, 'bobby'),
    grantEntry(granted({ person: 'left', user: 'left', vmid: 117 })),
  );
  const card = await answerOf('person list', {}, fourNodes(), around(there));
  expect(card.table!.rows).toEqual([
    ['Alice (alice)', 'Alice-Hub', 'config', '103 (sudo), jump ovh1', 'Sun 2026-11-15 19:02 CET'],
    ['Bob (bob)', 'bob-hub as bobby', 'chat', 'none', ''],
    ['Carol (carol)', 'carol-hub', 'config', 'none', ''],
    ['left', 'Alice-Hub', 'NOT LINKED', '117 (left), jump ovh1', 'Sun 2026-11-15 19:02 CET'],
  ]);
  expect(card.title).toContain('2 SSH grants');
  const blind = await answerOf('person list', {}, fourNodes(), around(there, { may: () => false }));
  expect(JSON.stringify(blind)).not.toContain('103');
  const partly = await answerOf('person list', {}, fourNodes(), around(there, { sees: (vmid) => vmid === 117 }));
  expect(JSON.stringify(partly)).not.toContain('103');
});
