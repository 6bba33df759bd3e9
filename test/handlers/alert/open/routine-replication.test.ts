import { expect, test } from 'vitest';
import { foldRoutineReplication } from '../../../../handlers/alert/open/routine-replication.ts';
import { worded } from '../../../../src/core/alerts/advice.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { cardText } from '../../../../src/core/text/card-text.ts';
import { guestPart } from '../../../../src/core/text/parts.ts';

const OF_OUTAGE = { cluster: 'off', incident: 'node/ovh2', phase: 'goes-on', severity: 'info', at: 200 } as const;
const lostChanges: News = { ...OF_OUTAGE, kind: 'replication-followup-of-failover', ...worded('Lost changes') };
const waits = (vmid: number, to = 'ovh2'): News => ({
  ...lostChanges,
  guest: { vmid },
  to,
  ...worded(`${vmid} waits`),
});
const reversed = (vmid: number, facts: News['facts'] = {}): News => ({
  ...OF_OUTAGE,
  kind: 'replication-direction-switched',
  ...worded(cardText`${guestPart({ vmid })} turned`),
  facts: { cause: 'failover', ...facts },
});

// biome-ignore format: this is a table
test.each<[string, News[], string[]]>([
  ['jobs that wait share a line', [waits(104), waits(103), waits(104)], ['Replication waits for ovh2: 103, 104']],
  ['each target has its own', [waits(103), waits(104, 'ovh4')], ['103 waits', '104 waits']],
  ['reversed jobs share a line', [reversed(103), lostChanges, reversed(104)], ['Lost changes', 'Replication was reversed: 103, 104']],
  ['a disabled job keeps its line', [reversed(103), reversed(104, { isDisabled: true })], ['103 turned', '104 turned']],
  ['a planned move keeps its line', [reversed(103), reversed(104, { cause: 'planned migration' })], ['103 turned', '104 turned']],
  ['each state of lost changes stays', [lostChanges, { ...lostChanges }], ['Lost changes', 'Lost changes']],
])('%s', (_, news, lines) => {
  expect(foldRoutineReplication(news).map(({ text }) => text)).toEqual(lines);
});
