import { expect, test } from 'vitest';
import { accessMinutesOf } from '../../../src/access/access-length.ts';
import { SILENCE_RECORDS } from '../../../src/core/alerts/incident.ts';
import { formatStamp } from '../../../src/core/plans/plan.ts';
import { GRANT_RECORDS } from '../../../src/core/store/kept-records.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

let world: World;

/** A full minute, so many hours from now. */
const inHours = (hours: number) => new Date((Math.floor(world.clock.now() / 60_000) + hours * 60) * 60_000);
const recordsOf = async (shelf: string) => (await world.store.keptRecords(shelf)).map(({ value }) => value);
const endingAt = (end: Date) => expect.objectContaining({ until: formatStamp(end.getTime()) });

test('SSH access ends exactly at until:, and policies learn how long that is', async () => {
  world = await openTestWorld({ ssh: true, simulator: { speed: 0 } });
  for (const [command, rest, hours] of [
    ['ssh grant', '@alice 102,103', 3],
    ['ssh extend', '@alice 103', 5],
    ['ct create', 'name:shop person:@alice', 7],
  ] as const) {
    const end = inHours(hours);
    await world.oscar.says(`${command} ${rest} until:${end.toISOString()}`);
    await world.nina.clicks('Approve');
    const { plan } = await world.becomes('done', command);
    await world.settled();
    expect(await recordsOf(GRANT_RECORDS)).toContainEqual(endingAt(end));
    expect(accessMinutesOf(plan) / 60).toBeCloseTo(hours, 1);
  }
  await world.oscar.says(`ssh grant @alice 103 until:${inHours(24 * 400).toISOString()}`);
  await world.oscar.reads('longer than the config allows');
});

test('a silence ends exactly at until:, and needs no reason', async () => {
  world = await openTestWorld();
  const end = inHours(5);
  await world.oscar.says(`alert silence node:ovh2 until:${end.toISOString()}`);
  await world.oscar.clicks('Run it');
  await world.becomes('done', 'alert silence');
  expect(await recordsOf(SILENCE_RECORDS)).toEqual([endingAt(end)]);
});
