import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { accessAfterStart } from '../../../../../handlers/schedules/access-after-start.ts';
import { OPS, PEOPLE } from '../../../../support/fakes/bot-world.ts';
import {
  type Answered,
  HOST,
  openSpareWorld,
  SPARE_HOST,
  type SpareWorld,
  siteGuest,
} from '../../../../support/fakes/spare-world.ts';
import { githubPlatform } from '../../../../support/platforms/github.ts';
import { ed25519 } from '../../../../support/platforms/github-keys.ts';
import { everyNth, IS_FULL_RUN } from '../../../../support/setup/extent.ts';
import { sitePolicy } from '../../../site-policy.ts';

const RECOVER = 'recover virt1 cluster:spare seen:"its power supply is dead"';
/** All are protected, which must not keep an undo from removing the one that has not started. */
const TWELVE = Array.from({ length: 12 }, (_, n) =>
  siteGuest(100 + n, `app${n}`, { protection: true, ...(n > 9 && { kind: 'qemu' }) }),
);
const VMIDS = TWELVE.map(({ vmid }) => vmid);
/** Each guest is restored, and then started. */
const STEPS = Array.from({ length: 2 * TWELVE.length }, (_, n) => n);

const runningIn = (world: SpareWorld, cluster: string) => VMIDS.filter((vmid) => world.guest(cluster, vmid)?.running);

async function approvedRecovery() {
  const world = await openSpareWorld({ sites: { prod: { ...HOST, guests: TWELVE } } });
  await world.dies('prod', 3);
  const plan = await world.types(RECOVER);
  await world.approves(plan);
  return { world, plan };
}

/** Lets time pass until the call of that step is under way. */
async function reachStep(world: SpareWorld, { request }: Answered, n: number): Promise<void> {
  const isSent = async () => (await world.store.steps(request!.id)).some((row) => row.n === n && row.sent > 0);
  const look = async () => (await isSent()) || world.passes(0.1, 0.1).then(() => false);
  await expect.poll(look, { interval: 10, timeout: 120_000 }).toBe(true);
}

test('twelve guests come back on one approval, although the bot is restarted during the steps', async () => {
  const { world, plan } = await approvedRecovery();

  for (const n of everyNth(11, STEPS)) {
    await reachStep(world, plan, n);
    await world.stopBot();
    await world.startBot();
  }
  const { request, text } = await world.finishes(plan);

  expect(request?.state, text).toBe('done');
  expect(runningIn(world, 'spare')).toEqual(VMIDS);
  expect(VMIDS.slice(0, 10).map((vmid) => world.readNote('spare', vmid))).toEqual(Array(10).fill('night'));
  expect(world.spare.effects.all.filter(({ kind }) => kind === 'start')).toHaveLength(12);
  expect(text).toMatch(/Nothing keeps virt1 from booting.*virt1\/lxc\/100 .*virt1\/qemu-server\/111/s);
});

test.each(IS_FULL_RUN ? STEPS : [2])(
  'a host that boots in step %i ends the run, and every second copy is paged',
  async (n) => {
    const { world, plan } = await approvedRecovery();
    await reachStep(world, plan, n);

    const heard = await world.hears(async () => {
      await world.prod.plug('virt1');
      await world.finishes(plan);
      await world.passes(2, 0.5);
    });

    const twice = runningIn(world, 'spare');
    // The host takes a moment to answer.
    expect(twice.length).toBeLessThanOrEqual(n / 2 + 3);
    expect(VMIDS.filter((vmid) => world.guest('spare', vmid))).toEqual(twice);
    expect([runningIn(world, 'prod'), world.readNote('prod', 100)]).toEqual([VMIDS, 'morning']);
    const alerts = (await world.store.incidents({ states: ['open'] })).filter(({ kind }) => kind === 'guest-twin-runs');
    const paged = alerts.flatMap(({ news }) => news.at(-1)?.guests ?? []).map(({ vmid }) => vmid);
    expect(paged.toSorted((a, b) => a - b)).toEqual(twice);
    expect(heard.pages.some(({ title }) => title.includes('TWICE'))).toBe(twice.length > 0);
  },
);

test('an untidy spare takes what its recovery plan has promised, from the channel of the host and by the policies of both', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'policies-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const rule = 'forbid (principal == Person::"oscar", action == Action::"ct.restore", resource in Cluster::"prod");';
  writeFileSync(join(directory, 'site.cedar'), `@id("site.home")\n${rule}`);
  const onOtherBridge = { config: { net0: 'name=eth0,bridge=vmbr1,hwaddr=BC:24:11:00:00:01,ip=dhcp' } };
  const stranger = { node: 'virt2', config: { net0: 'name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:00:02,ip=dhcp' } };
  const world = await openSpareWorld({
    sites: {
      prod: { ...HOST, guests: [...(HOST.guests ?? []), siteGuest(103, 'dmz', onOtherBridge)] },
      spare: { ...SPARE_HOST, disks: { id: 'tank', type: 'zfspool' }, guests: [siteGuest(100, 'other', stranger)] },
    },
    cluster: (name) => (name === 'prod' ? { channels: [OPS] } : {}),
    config: { policy: { directory } },
    before: (site) => site.restoresInProxmox('spare', 101, { start: false, storage: 'tank' }),
  });
  const forecast = (await world.types('recovery plan')).text;
  expect(forecast).toMatch(/apart from 2 guests.*100 dns .*has its number.*103 dmz .*vmbr1/s);
  await world.dies('prod', 3);
  const presses = async (who: 'alice' | 'oscar') => {
    const before = world.slack.world.messages.length;
    await world.person(who).types('Recover on spare…', 'no lights', 'seen');
    const answer = () =>
      world.slack.world.messages.slice(before).find((one) => /approv|allowed/i.test(world.slack.visibleText(one)));
    await expect.poll(answer).toBeDefined();
    return answer()!;
  };

  expect((await world.types(RECOVER)).text).toContain('wrong channel');
  expect((await world.types('recover virt1')).buttons).toContain('Recover on spare…');
  expect(world.slack.visibleText(await presses('oscar'))).toContain('site.home');
  const message = await presses('alice');
  const [request] = await world.store.requests({ states: ['waiting'] });
  const text = world.slack.visibleText(message);
  expect(text).toMatch(/pct restore 104 .*pct restore 103 /s);
  const result = await world.carriesOut({ text, buttons: [], message, request });

  expect(result.request?.state, result.text).toBe('done');
  expect(runningIn(world, 'spare')).toEqual([100, 101, 102]);
  expect(world.spare.world.state.keptConfigs).toHaveLength(1);
  expect(world.readNote('spare', 101)).toBe('night');
});

test('somebody who may not see the lost cluster is refused as if there were none', async () => {
  const rule = 'forbid (principal == Person::"oscar", action == Action::"cluster.see", resource == Cluster::"prod");';
  const world = await openSpareWorld({ config: sitePolicy(`@id("site.apart")\n${rule}`) });
  await world.dies('prod', 3);
  const answerTo = async (words: string) => {
    const { request, text } = await world.types(`recover ${words} cluster:spare seen:"no lights"`, 'oscar');
    expect(request).toBeUndefined();
    return text;
  };

  for (const words of ['virt1', '101']) expect(await answerTo(words)).not.toMatch(/prod|wiki|site\.apart/);
  const [ofHidden, ofNone] = [await answerTo('101 lost:prod'), await answerTo('101 lost:none')];
  expect(ofHidden.replaceAll('prod', 'none')).toBe(ofNone);
  expect((await world.types(RECOVER)).request?.state).toBe('waiting');
});

test('access that has ended since the backup is closed on the spare', async () => {
  const github = await githubPlatform(Date.now);
  onTestFinished(() => github.close());
  github.person('oscar-hub', ed25519('oscar'));
  const people = {
    alice: { slack: PEOPLE.alice.slack, roles: ['admin'] },
    nina: { slack: PEOPLE.nina.slack, roles: ['admin'] },
    oscar: { slack: PEOPLE.oscar.slack, roles: ['operator'], github: 'oscar-hub' },
  };
  const world = await openSpareWorld({
    sites: { prod: { ...HOST, guests: [siteGuest(101, 'wiki')] } },
    config: { people, github: { apiUrl: github.apiUrl, webUrl: github.webUrl } },
    automations: [accessAfterStart],
  });
  const accessOnSpare = () => {
    const inside = (path: string) => join(world.spare.files(101), path);
    const keys = readFileSync(inside('home/oscar-hub/.ssh/authorized_keys'), 'utf8');
    return { hasKey: keys.includes('bascule:'), hasSudo: existsSync(inside('etc/sudoers.d/bascule-oscar-hub')) };
  };
  for (const line of [
    'ssh grant person:oscar vmid:101 sudo:yes jump:no',
    'backup run 101',
    'ssh revoke person:oscar vmid:101',
  ]) {
    const { request, text } = await world.carriesOut(`${line} cluster:prod`);
    expect(request?.state, text).toBe('done');
  }
  await world.dies('prod', 3);

  await world.carriesOut(RECOVER);
  await world.passes(4);
  await world.bot.runner.settled();

  expect(accessOnSpare()).toEqual({ hasKey: false, hasSudo: false });
  const [closing] = await world.store.requests({ limit: 1 });
  expect(closing).toMatchObject({ cluster: 'spare', command: 'ssh revoke', state: 'done' });
});
