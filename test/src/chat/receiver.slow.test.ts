import { expect, test } from 'vitest';
import type { Card } from '../../../src/core/chat/card.ts';
import { NOT_ALLOWED } from '../../../src/core/text/common-words.ts';
import { OPS } from '../../support/fakes/bot-world.ts';
import { openWithSchedule } from '../schedules/morning-schedule.ts';

test('no chat can pass for a schedule', async () => {
  const { world } = await openWithSchedule();
  const said: Card[] = [];
  const reply = async (card: Card) => {
    said.push(card);
    return undefined;
  };
  const actor = { platform: 'bot', id: 'morning', name: 'morning' } as const;
  const place = { platform: 'slack', channel: OPS } as const;
  const { receiver } = world.bot;
  await receiver.command({ delivery: 'x', actor, place, input: { text: 'ct start 115' }, reply });
  await receiver.click({ delivery: 'y', actor, place, ref: 'z', reply });
  expect(said.map(({ lines }) => lines?.[0])).toEqual(Array(2).fill('No chat can speak for a schedule of the bot'));
  expect(
    await receiver.complete({ actor, place, command: 'ct start', option: 'vmid', typed: '', options: {}, limit: 5 }),
  ).toEqual([]);
  expect(await receiver.home(actor)).toEqual([]);
  // Nor can somebody whose account is called like one.
  await receiver.command({
    delivery: 'w',
    actor: { platform: 'slack', id: 'automation:morning', name: 'morning' },
    place,
    input: { text: 'ct start 115' },
    reply,
  });
  expect(said.at(-1)?.title).toBe(`ct start ${NOT_ALLOWED}: 115`);
  expect(world.writes()).toEqual([]);
});
