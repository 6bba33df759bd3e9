import { expect, test } from 'vitest';
import { rulesWeekly } from '../../../../handlers/schedules/rules-weekly.ts';
import type { Notice, ScheduleContext } from '../../../../src/core/commands/schedule.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { answerOf, defaults } from '../../../support/commands/call-command.ts';
import { fakeView, fourNodes, NOW } from '../../../support/commands/fake-cluster-reader.ts';
import { fakeNodes } from '../../../support/commands/fake-nodes.ts';
import { seeing } from '../../../support/commands/fake-systems.ts';
import { systems } from '../../system/sample-reports.ts';

const noGuests = () => ({ ...fourNodes(), guests: [] });

test('rules check gives each system its line, however much another has to say', async () => {
  const card = await answerOf('rules check', {}, noGuests(), seeing(systems));
  expect(card).toMatchObject({ title: 'House rules followed, 2 systems to improve: cluster off', tone: 'warning' });
  expect(card.details?.map(cardTextAsString)).toContain('VPN: 10.8.0.2 has no keepalive. To fix: set one.');
  expect(card.details).toContain('And 23 more: /pve system show system:ceph');
});

test('the weekly list counts advice, and posts no address', async () => {
  const told: Notice[] = [];
  const context: Partial<ScheduleContext> = {
    ...{ cluster: 'off', zone: 'UTC', root: '/pve ', clock: { now: () => NOW, wait: async () => {} } },
    ...{ reader: fakeView(noGuests()), nodes: fakeNodes([]), defaults, systems },
    kept: { entries: async () => [], entry: async () => undefined },
    postNotice: async (notice) => void told.push(notice),
  };
  await rulesWeekly.run(context as ScheduleContext);
  expect(told, 'advice alone is no reason to post').toEqual([]);
  await rulesWeekly.run({ ...context, reader: fakeView(fourNodes()) } as ScheduleContext);
  expect(told[0]?.card.lines).toContain('VPN: 1 thing to improve');
  expect(JSON.stringify(told)).not.toContain('10.8.0.2');
});
