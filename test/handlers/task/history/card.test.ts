import { test } from 'vitest';
import { historyCard } from '../../../../handlers/task/history/card.ts';
import { recordWithReading } from '../../../../handlers/task/history/record.ts';
import type { HistoryFilter } from '../../../../handlers/task/history/sources.ts';
import type { ReadContext } from '../../../../src/core/commands/command.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { noAlerts, noRecords } from '../../../support/commands/call-command.ts';
import { expectOutcome, type Row } from '../../../support/commands/command-cases.ts';
import { NOW } from '../../../support/commands/fake-cluster-reader.ts';
import { recalling } from '../../../support/commands/recalling.ts';
import { contextOf, type Given, inContext, off, type scenarioWith, world } from '../../../support/commands/scenario.ts';

const [HOUR, DAY] = [3600, 86_400];
const ago = (seconds: number) => NOW / 1000 - seconds;

const reading = (cores: string, at: number) => ({
  settings: new Map(Object.entries({ hostname: { now: 'robotoff' }, cores: { now: cores } })),
  type: 'lxc' as const,
  at: at * 1000,
});
/** CT 103 got its second core between these times. */
const changed = (after: number, before: number) =>
  recordWithReading(recordWithReading(undefined, reading('1', after)), reading('2', before));
const asker = (parts: Partial<ReadContext>) => inContext(() => parts as never);
const recorded = (guests: object) => asker({ recall: recalling(() => ({ guests })) });

const task = (type: string, start: number, exit = 'OK') =>
  ({ upid: `UPID:${start}`, node: 'ovh1', type, id: '103', who: 'root@pam', start, end: start + 1, exit }) as never;

async function ask(filter: Partial<HistoryFilter>, page: number, scenario: ReturnType<typeof scenarioWith>) {
  const shared = contextOf(scenario);
  const tasks = async (node: string) => ({ tasks: node === 'ovh1' ? (scenario.world.tasks ?? []) : [] });
  const context = {
    ...{ alerts: noAlerts, records: noRecords, seesAllGuests: async () => true },
    ...shared,
    reader: { ...shared.reader, tasks, settings: async () => reading('2', 0).settings },
  };
  const card = await historyCard({ since: ago(7 * DAY), ...filter }, page, context as unknown as ReadContext);
  return {
    ...card,
    text: card.lines?.map(cardTextAsString).join('\n'),
    labels: card.offers?.map(({ label }) => label),
    rows: card.table?.rows,
  };
}

const usual = asker({
  may: () => true,
  mayRun: () => true,
  recall: recalling(() => ({ guests: { 103: changed(ago(2 * HOUR), ago(HOUR)) } })),
});
const starts = (count: number) =>
  world({ tasks: Array.from({ length: count }, (_, n) => task('vzstart', ago(60 + n))) });
const unrecorded = recorded({});

// biome-ignore format: this is a table
test.each<Row>([
  ['is private, and says since when it knows the settings', { private: true, tone: 'plain', title: /^History of CT 103 robotoff since [^(,]*$/, text: /^Settings are known since Sun 12:02\.[^\n]*\nA backup of several guests is filed under none of them[^\n]*$/ }],
  ['gives a changed setting the span in which it happened', { rows: [['Sun 12:02–13:02', /cores/i, 'unknown']] }],
  ['names both days of a span over midnight', { rows: [['Sat 14:02–Sun 13:02', /./, /./]] }, recorded({ 103: changed(ago(DAY), ago(HOUR)) })],
  ['gives one time for a span within a minute', { rows: [['Sun 13:02', /./, /./]] }, recorded({ 103: changed(ago(HOUR + 1), ago(HOUR)) })],
  ['says that nothing is found or recorded', { table: undefined, text: /^Nothing was found\.\nNo settings are recorded yet/ }, unrecorded],
  ['says what is unknown while its node is off', { tone: 'warning', title: /INCOMPLETE/, text: /changes since Sun 13:02 are UNKNOWN/ }, off('ovh1')],
  ['says so if the asker may not see its settings', { text: /You may not see its settings\.$/m }, asker({ may: () => false })],
  ['says so if it no longer exists', { text: /No guest with this number/ }, world({ guests: [] })],
  ['marks what went wrong', { table: { problems: [1] } }, world({ tasks: [task('vzstart', ago(60)), task('vzstart', ago(90), 'it failed')] })],
  ['ends where another guest had its number', { text: /that of an earlier guest/, labels: [] }, world({ tasks: [task('vzdestroy', ago(DAY))] })],
  ['offers an earlier period after a full last page', { labels: ['Earlier'] }, unrecorded, starts(15)],
  ['offers a next page that new events do not shift', { offers: [{ label: 'Older', options: { vmid: '103', page: '2', until: '2026-11-15 14:02:11' } }] }, unrecorded, starts(16)],
])('the history of a guest %s', (_, expected, ...given) => expectOutcome((scenario) => ask({ vmid: 103 }, 1, scenario), expected, usual, ...given));

// biome-ignore format: this is a table
test.each<[string, Partial<HistoryFilter>, number, object, ...Given[]]>([
  ['a cluster names the guest of each task, and has no earlier period', {}, 1, { rows: [[/./, /103.*: /, /./], [/./, /^103 robotoff: /, /./]], text: /last minutes/, labels: [] }, starts(1)],
  ['a guest does not repeat its name', { vmid: 103 }, 1, { rows: [[/./, /^[^:]*$/, /./]] }, unrecorded, starts(1)],
  ['a node keeps the node and the end of the period on the next page', { node: 'ovh1', until: ago(11) }, 1, { offers: [{ options: { node: 'ovh1', until: '2026-11-15 14:02:00' } }] }, starts(16)],
  ['90 days has no earlier period', { vmid: 103, since: ago(90 * DAY) }, 1, { labels: [] }],
  ['a guest has the rest on its second page', { vmid: 103 }, 2, { title: /, page 2$/, rows: [[/./, /cores/i, /./]] }, starts(15)],
  ['a guest has nothing beyond its last page', { vmid: 103 }, 2, { text: /^There is nothing older/ }],
])('the history of %s', (_, filter, page, expected, ...given) => expectOutcome((scenario) => ask(filter, page, scenario), expected, usual, ...given));
