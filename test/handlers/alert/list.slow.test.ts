import { expect, test } from 'vitest';
import { NODE_UNREACHABLE } from '../../../src/core/text/common-words.ts';
import { textOf } from '../../src/incidents/alerts-without-chat.ts';
import { MINUTE, news, open } from '../../src/incidents/news-world.ts';
import { runs, TONES, UNREAD } from '../../src/incidents/outcomes/sample-outcomes.ts';
import { answerOf, noAlerts } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';

test('alert list begins with the worst and points to it, also behind more than fifty newer ones', async () => {
  const { world, take, lost } = await open();
  await take(lost());
  world.clock.passes(MINUTE);
  const failing = (n: number) =>
    news({ kind: 'ha-move-failing', severity: 'warning', incident: `ha/ct:${n}/move`, text: `HA FAILS to move ${n}` });
  await take(...Array.from({ length: 55 }, (_, n) => failing(300 + n)));
  const all = await world.bot.incidents.list({ states: ['open'] });
  await world.vera.says('alert list');
  const list = await world.vera.reads('56 open problems');
  expect(list.split('\n')[1]).toContain(`${NODE_UNREACHABLE}: ovh2`);
  expect(list).toContain(`alert show id:${all.find(({ kind }) => kind === 'node-lost')!.id}`);
});

const WITH_STANDBY_OFF: (typeof TONES)[number] = [
  'plain',
  'No open alerts, but checks are paused',
  [{ ...runs(101, UNREAD), isAccepted: true, awaitsQuorum: true }],
];

test.each([...TONES, WITH_STANDBY_OFF])(
  'alert list is green only if all is good (%s): “%s”',
  async (tone, words, outcomes) => {
    const card = await answerOf('alert list', {}, fourNodes(), {
      alerts: { ...noAlerts, outcomes: async () => outcomes },
    });
    expect([card.tone, textOf(card)]).toEqual([tone, expect.stringContaining(words)]);
  },
);

test('alert list has the silences, and the problems that were not posted', async () => {
  const { world, take, lost } = await open();
  await world.oscar.says('alert silence node:ovh2 for:2h reason:"new RAM"');
  await world.oscar.runsIt();
  await world.becomes('done', 'alert silence');
  await take(lost());
  await world.oscar.says('alert list');
  const list = await world.oscar.reads('1 open problem', 'silenced: node ovh2', 'new RAM', 'Silenced until');
  // On a phone the first words are seen: what it is, and how bad.
  expect(list).toContain(`\n${NODE_UNREACHABLE}: ovh2: critical, silenced: node ovh2`);
});
