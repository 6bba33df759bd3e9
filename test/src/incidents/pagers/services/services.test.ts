import { expect, test } from 'vitest';
import { NODE_UNREACHABLE } from '../../../../../src/core/text/common-words.ts';
import { STAND_IN_NAMES } from '../../../../support/platforms/pager-services.ts';
import { PAGE, send, startService } from '../pager-calls.ts';
import { openWithPagers } from '../pager-world.ts';

test('every pager service gets the alert with a link to its card, and follow-ups that are silent where possible', async () => {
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
    const titles = delivered.map(({ text }) => text.split('\n')[0]);
    expect(titles, name).toEqual([
      `${NODE_UNREACHABLE}: ovh2`,
      `Acknowledged: ${NODE_UNREACHABLE}: ovh2`,
      'Resolved: ovh2 is back',
    ]);
    expect(delivered[0]?.text, name).toContain(`elsewhere.\nNext: /pve quorum\nAlert ${incident!.id} · cluster off`);
    expect(delivered.at(-1)?.link, name).toMatch(/^https:.*slack/);
    if (name === 'mattermost' || name === 'teams') continue;
    const rings = delivered.map(({ isLoud }) => isLoud);
    expect(rings, name).toEqual([true, false, false]);
  }
});

test.each(['telegram', 'matrix', 'mattermost', 'teams'] as const)(
  'in %s the words of a guest mention nobody and link nowhere',
  async (name) => {
    const { settings, delivered } = await startService(name);
    const words =
      '@room @channel _@all <!here> [pay](https://example.org) <https://example.org|pay> <a href="https://example.org">';
    await send(settings, { title: words, lines: [words, ...PAGE.lines], code: ['```', words] });
    expect(delivered[0]?.mentioned ?? []).toEqual([]);
    expect(delivered[0]?.link).toBeUndefined();
    expect(delivered[0]?.text).toContain('Next: ssh root@ovh1');
  },
);

test.each([
  ['telegram', '@alice'],
  ['matrix', '@alice:example.org'],
  ['matrix', '@room'],
  ['mattermost', '@channel'],
] as const)('in %s, %s of the config is mentioned by an alarm, and not by its end', async (name, mention) => {
  const { settings, delivered } = await startService(name);
  await send({ ...settings, mentions: [mention] });
  await send({ ...settings, mentions: [mention] }, { state: 'ok', callId: 'second' });
  expect(delivered.map(({ mentioned }) => mentioned)).toEqual([[mention], []]);
});
