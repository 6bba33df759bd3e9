import { expect, test } from 'vitest';
import { NODE_UNREACHABLE } from '../../../../src/core/text/common-words.ts';
import { buildPagerMessage } from '../../../../src/incidents/pagers/message.ts';
import { drawnCard } from '../../../support/fakes/wording.ts';
import { STAND_IN_NAMES } from '../../../support/platforms/pager-services.ts';
import { cardContext, moved, news, of, T } from '../failover/failover-samples.ts';
import { startService } from './pager-calls.ts';
import { openWithPagers } from './pager-world.ts';

test('a pager is not told "Resolved" of a failover whose guest never started again', () => {
  const failed = moved(103, 'robotoff', T, { kind: 'ha-failover-failed', endedAt: undefined, facts: {} });
  const incident = of(failed, news({ kind: 'node-back', severity: 'info', phase: 'ends', text: 'ovh2 is back' }));
  const call = { state: 'ok', round: 0, count: 2 } as const;
  const page = buildPagerMessage({ pager: 'phone', incident, call, card: drawnCard(incident, cardContext), root: '' });
  expect(page.title).toBe('ovh2 is back, 103 robotoff NOT started again');
});

test('every service gets the alarm with a link, and its acknowledgement and end quietly under titles of their own', async () => {
  const services = await Promise.all(STAND_IN_NAMES.map(startService));
  const { world, take, lost, back } = await openWithPagers(
    Object.fromEntries(services.map(({ name, settings }) => [name, settings])),
  );
  await world.bot.incidents.take('off', [lost({ text: `${lost().text}\nNext: {root}quorum` })]);
  await world.settled();
  await take();
  const [incident] = await world.store.incidents({ states: ['open'] });
  await world.bot.incidents.acknowledge(incident!.id, 'oscar');
  await take();
  await take(back());
  for (const { name, delivered } of services) {
    expect(
      delivered.map(({ text }) => text.split('\n')[0]),
      name,
    ).toEqual([`${NODE_UNREACHABLE}: ovh2`, `Acknowledged: ${NODE_UNREACHABLE}: ovh2`, 'Resolved: ovh2 is back']);
    expect(delivered[0]?.text, name).toContain(`elsewhere.\nNext: /pve quorum\nAlert ${incident!.id} · cluster off`);
    expect(delivered.at(-1)?.link, name).toMatch(/^https:.*slack/);
    if (name === 'mattermost' || name === 'teams') continue;
    expect(
      delivered.map(({ isLoud }) => isLoud),
      name,
    ).toEqual([true, false, false]);
  }
});
