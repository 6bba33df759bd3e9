import { expect, test } from 'vitest';
import { openSpareWorld } from '../../support/fakes/spare-world.ts';

test('summaries follow the alerts and the guests that are set aside, and are green again after the end', async () => {
  const world = await openSpareWorld();
  const answer = async (line: string) => (await world.types(line)).text;
  const isGreen = async (line: string) => (await answer(line)).includes('✅');
  expect(await isGreen('status cluster:prod')).toBe(true);

  world.guest('prod', 101)!.lock = 'backup';
  await world.passes(25, 5);
  for (const line of ['status', 'status cluster:prod', 'list cluster:prod', 'show 101'])
    expect(await answer(line)).toMatch(/^⚠️.*Guest LOCKED.*101 wiki/s);
  expect(await isGreen('quorum cluster:prod')).toBe(true);
  world.guest('prod', 101)!.lock = undefined;
  await world.passes(3);
  expect(await isGreen('status cluster:prod')).toBe(true);

  await world.carriesOut('shutdown 101 backup:yes aside:yes cluster:prod');
  await world.passes(2);
  expect(await isGreen('status cluster:prod')).toBe(false);
  const wayOn = 'restore vmid:101 overwrite:yes start:yes cluster:spare';
  for (const line of ['status', 'list cluster:prod', 'start wiki'])
    expect(await answer(line)).toMatch(
      new RegExp(`101 wiki is set aside.*${wayOn}.*recover vmid:101 target:virt1`, 's'),
    );

  await world.carriesOut('recover vmid:101 target:virt1 cluster:prod');
  await world.passes(3);
  expect(await answer('status cluster:prod')).toMatch(/^✅.*3 guests have a backup/s);
}, 200_000);
