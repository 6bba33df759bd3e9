import { DateTime } from 'luxon';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { read } from '../../../integration/manual/pages.ts';
import { OPS, type World } from '../../../support/fakes/bot-world.ts';
import { listen } from '../../../support/platforms/loopback.ts';
import { openTempFolder } from '../../../support/temp-folder.ts';
import { container, MINUTE, ON_CALL, onCopies, openSite, passes, runsEnd, turnClocks, vm, vmidsOf } from './site.ts';

const [NEVER_BOOTS, USB, LARGE, NO_AGENT, DAMAGED] = [101, 102, 103, 104, 111];
const GUESTS = [
  vm(100, 'erp'),
  vm(NEVER_BOOTS, 'vault'),
  vm(USB, 'zigbee', { agent: '1', usb0: 'host=10c4:ea60' }),
  { ...vm(LARGE, 'archive'), disk: 300 },
  vm(NO_AGENT, 'router', {}),
  ...['wiki', 'git', 'mail', 'dns', 'proxy', 'shop'].map((name, index) => container(105 + index, name)),
  vm(DAMAGED, 'ledger'),
];

function msUntil({ clock }: World, hour: number, minute: number): number {
  const now = DateTime.fromMillis(clock.now(), { zone: 'Europe/Paris' });
  const next = now.set({ hour, minute, second: 1 });
  return (next > now ? next : next.plus({ days: 1 })).toMillis() - clock.now();
}

test('in 35 nights every guest boots from its backup or is named with the reason, and only damage mentions on-call', async () => {
  const pages: unknown[] = [];
  const pager = await listen(({ body }) => {
    pages.push(String(body));
    return { status: 200, json: {} };
  });
  const pagers = { phone: { service: 'webhook', url: `http://127.0.0.1:${pager.port}/` } };
  const world = await openSite(GUESTS, { config: { automations: { 'backup-tests': {} }, pagers } });
  const { simulator, slack } = world;
  onCopies(world, (copy, original) => Object.assign(copy, { hangsAtBoot: original === NEVER_BOOTS }));

  for (let night = 1; night <= 35; night++) {
    const wait = msUntil(world, 4, 40);
    simulator.backups.addRunOfEachJob(Math.floor((world.clock.now() + wait - 100 * MINUTE) / 1000));
    for (const { vmid } of GUESTS)
      for (const { volid } of simulator.backups.of(vmid).slice(0, -3)) simulator.world.dropVolume(volid, 'pve');
    if (night >= 10) for (const { volid } of simulator.backups.of(DAMAGED)) simulator.backups.damage(volid);
    await passes(world, wait);
    // The second round finds the night's next test, if it has one.
    for (let round = 0; round < 2; round++) {
      world.bot.schedules.tick();
      await world.bot.schedules.settled();
      await runsEnd(world);
      if (round === 0) turnClocks(world, 11 * MINUTE);
    }
    await world.bot.pagers.pass();
    expect(vmidsOf(world), `the guests after night ${night}`).toEqual(GUESTS.map(({ vmid }) => vmid));
  }
  await pager.close();

  await world.oscar.says('backup list');
  const list = await world.oscar.reads('Booted from a backup within 31 days', 'Last successful');
  expect(list).toContain('within 31 days: 7 of 12');
  expect(list).toMatch(/101 vault: test FAILED .*guest agent of the copy did not answer/);
  expect(list).toMatch(/102 zigbee: not tested: .*usb0/);
  expect(list).toMatch(/103 archive: not tested: .*(space|free)/);
  expect(list).toMatch(/104 router: restored and started .*boot not checked/);
  expect(list).toMatch(/111 ledger: test FAILED .*did not unpack/);

  const tests = (await world.store.requests({ commands: ['backup test'], limit: 100 })).toReversed();
  const nightsOf = (vmid: number) =>
    tests
      .filter(({ plan }) => plan.target.vmid === vmid)
      .map(({ createdAt }) => 1 + Math.round((createdAt - tests[0]!.createdAt) / (24 * 60 * MINUTE)));
  const [first = 0, second = 0, third = 0, ...more] = nightsOf(NEVER_BOOTS);
  expect([second - first, third - second >= 21, more]).toEqual([1, true, []]);
  expect(nightsOf(DAMAGED).slice(0, 2)).toEqual([10, 11]);
  expect(nightsOf(NO_AGENT)).toHaveLength(2);

  const posts = slack.messages(OPS);
  const titleOf = (post: (typeof posts)[number]) => slack.visibleText(post).split('\n')[0];
  const calls = slack.world.messages.filter((post) => JSON.stringify(post).includes(ON_CALL)).map(titleOf);
  expect(calls.length).toBeGreaterThan(0);
  expect(calls.filter((title) => !title?.includes('No USABLE backup'))).toEqual([]);
  expect(pages).toEqual([]);
  expect(posts.map(titleOf).filter((title) => /Schedule|DOWN|NOT RESPONDING/.test(title ?? ''))).toEqual([]);
  expect(posts.some((post) => /Daily report.*Booted from a backup.*102 zigbee/s.test(slack.visibleText(post)))).toBe(
    true,
  );
  expect(simulator.world.volumes.filter(({ vmid }) => vmid && !world.guest(vmid))).toEqual([]);
});

const MANUAL = read('docs/backups.md');
const [, TURNED_OFF = ''] = /To turn the tests off, write `(.*?)`/.exec(MANUAL) ?? [];
const [, POLICY = ''] = /```cedar\n(.*?)```/s.exec(MANUAL) ?? [];

test.each([
  ['without the manual’s policy, the tagged guest is tested first', 'backup-tests: {}', '', [100]],
  ['the manual’s policy leaves the tagged guest out, and the next is tested', 'backup-tests: {}', POLICY, [101]],
  ['the manual’s setting stops all tests', TURNED_OFF, '', []],
])('in one night, %s', async (_, setting, policy, expected) => {
  const { folder, put } = openTempFolder();
  put('site.cedar', policy);
  const config = { automations: parse(setting), policy: { directory: folder } };
  const world = await openSite([container(100, 'archive'), container(101, 'wiki')], { config });
  world.guest(100)!.config['tags'] = 'no-test';
  await passes(world, msUntil(world, 4, 40));
  for (let minutes = 0; minutes <= 140; minutes += 11) {
    world.bot.schedules.tick();
    await world.bot.schedules.settled();
    await runsEnd(world);
    await passes(world, 11 * MINUTE);
  }
  const tests = await world.store.requests({ commands: ['backup test'] });
  expect(tests.map(({ plan, state }) => [plan.target.vmid, state])).toEqual(expected.map((vmid) => [vmid, 'done']));
});
