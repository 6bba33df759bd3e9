import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { HOST, openSpareWorld, SPARE_HOST, siteGuest } from '../../support/fakes/spare-world.ts';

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

const HIDES_SECRETS = `@id("site.secrets")
forbid (principal == Person::"oscar", action == Action::"guest.see", resource is Guest)
when { resource.tags.contains("secret") };`;

test('a guest that is set aside stays hidden by its tag, and is not taken for a stranger with its number', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'bascule-rules-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, 'site.cedar'), HIDES_SECRETS);
  const guests = [siteGuest(100, 'dns'), siteGuest(101, 'wiki', { config: { tags: 'secret' } })];
  const stranger = { ...siteGuest(150, 'shop', { node: 'virt3' }), vmid: 101 };
  const world = await openSpareWorld({
    sites: {
      prod: { ...HOST, guests },
      lab: { ...SPARE_HOST, nodes: ['virt3'], firstAddress: 17, guests: [stranger] },
    },
    config: { policy: { directory } },
  });
  await world.carriesOut('shutdown 101 backup:yes aside:yes cluster:prod');
  await world.passes(2);

  for (const line of ['status prod', 'list cluster:prod', 'start 101 cluster:prod']) {
    expect.soft((await world.types(line)).text).toContain('101 wiki is set aside');
    expect.soft((await world.types(line, 'oscar')).text).not.toMatch(/wiki|set aside/);
  }
  expect.soft((await world.types('snapshot delete 101 old cluster:lab')).text).toContain('has no snapshot old');
  expect.soft((await world.types('status spare')).text).toContain('Node virt2 is up');
}, 200_000);

test('status counts the backup of a guest that was destroyed as soon as it is restored', async () => {
  const world = await openSpareWorld();
  await world.power('prod', 101, 'stop');
  await world.asRoot('prod', 'DELETE', '/nodes/virt1/lxc/101');
  await world.passes(3);
  await world.restoresInProxmox('prod', 101);
  await world.passes(3);
  expect((await world.types('status cluster:prod')).text).toContain('All guests have a backup');
}, 200_000);
