import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { demoWorld, type Simulator, startSimulator } from '../../../../adapters/simulator/index.ts';
import { DAY, toMs } from '../../../../src/core/basics/time-units.ts';
import type { Card } from '../../../../src/core/chat/card.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { NOT_ALLOWED, RUN_IT } from '../../../../src/core/text/common-words.ts';
import { type Name, openWorld, type World } from '../../../support/fakes/bot-world.ts';
import { atDiscord } from '../../../support/fakes/discord-people.ts';
import { site } from '../../../support/fakes/policy-questions.ts';
import { type FakeDiscord, startDiscord } from '../../../support/platforms/discord.ts';
import { origin } from '../typed-lines.ts';

/** From the typed line to the guests of a request. Nina does not see 302, and may not shut down VMs. */

const POLICY = `
@id("site.hidden") forbid (principal == Person::"nina", action == Action::"guest.see", resource is Guest)
when { resource.vmid == 302 };
@id("site.no-vm") forbid (principal == Person::"nina", action == Action::"vm.shutdown", resource);`;

const demo = demoWorld();
const GUESTS = [
  { vmid: 301, name: 'web1', tags: 'shop;front', pool: 'staging' },
  { vmid: 302, name: 'web2', tags: 'shop;front;secret', pool: 'staging' },
  { vmid: 303, name: 'db1', tags: 'shop;db', pool: 'staging/eu', kind: 'qemu' as const },
  { vmid: 304, name: 'golden', tags: 'shop', running: false, template: true },
  { vmid: 305, name: 'twin' },
  { vmid: 306, name: 'twin' },
].map((guest) => ({ node: 'ovh1', ...guest }));
const pools = [...(demo.pools ?? []), { id: 'staging' }, { id: 'staging/eu' }];
const SHOP = { ...demo, pools, guests: [...(demo.guests ?? []), ...GUESTS] };

let world: World;
let deliveries = 0;

async function answer(who: Name, text: string): Promise<string> {
  const cards: Card[] = [];
  deliveries += 1;
  const reply = async (card: Card) => void cards.push(card);
  await world.bot.receiver.command({ ...origin(who), delivery: `several-${deliveries}`, input: { text }, reply });
  return cards.flatMap(({ title, lines = [] }) => [title, ...lines.map(cardTextAsString)]).join('\n');
}

async function requestOf(text: string, who: Name = 'oscar') {
  const before = await world.store.requests({});
  const said = await answer(who, text);
  expect((await world.store.requests({})).length, said).toBe(before.length + 1);
  return world.becomes('waiting');
}

async function refusalOf(text: string, who: Name = 'oscar'): Promise<string> {
  const before = await world.store.requests({});
  const said = await answer(who, text);
  expect((await world.store.requests({})).length).toBe(before.length);
  return said;
}

async function approve(id: string): Promise<void> {
  const hasConfirm = (await world.oscar.reads(id)).includes(`[${RUN_IT}]`);
  await (hasConfirm ? world.oscar.runsIt(id) : world.alice.clicks('Approve', id));
  await world.becomes('done');
}

describe('in one cluster', () => {
  let discord: FakeDiscord;
  beforeAll(async () => {
    discord = await startDiscord();
    const config = { policy: { directory: site({ 'house.cedar': POLICY }) } };
    world = await openWorld({ discord, ssh: true, automations: [], simulator: { world: SHOP }, config });
  });
  afterAll(async () => {
    await world.close();
    await discord.stop();
  });

  test.each([
    ['oscar', 'reboot WEB2, web1, 302,', 'ct reboot', '302,301'],
    ['oscar', 'reboot tag:SHOP', 'ct reboot', '301,302,303'],
    ['oscar', 'reboot db1,tag:shop', 'vm reboot', '303,301,302'],
    ['oscar', 'ct reboot pool:Staging', 'ct reboot', '301,302'],
    ['oscar', 'reboot pool:staging/eu', 'vm reboot', '303'],
    ['oscar', 'migrate web1, ovh2', 'ct migrate', '301'],
    ['oscar', 'reboot tag:front at:22:00', 'ct reboot', '301,302'],
    ['nina', 'reboot tag:shop', 'ct reboot', '301,303'],
  ] as const)('%s’s %s is %s for %s', async (who, text, command, vmid) => {
    const request = await requestOf(text, who);
    expect(request).toMatchObject({ command, options: { vmid } });
    expect(request.plan.members !== undefined).toBe(vmid.includes(','));
    await answer(who, `run cancel ${request.id}`);
  });

  test.each([
    ['reboot web1,wbe2x', /No guest named wbe2x/],
    ['reboot web1,ovh1', /ovh1 is a node/],
    ['reboot web1,twin', /Several guests are called twin.*305, 306/s],
    ['reboot web1,golden', /golden/],
    ['reboot tag:frnt', /No guest with tag:frnt.*did you mean tag:front/s],
    ['reboot pool:nothing', /one of these pools: .*staging\/eu/],
    ['reboot web1 wbe2', /Did you mean.*reboot vmid:web1,web2/s],
    ['reboot web1, maybe', /closest command.*reboot vmid:web1$/ms],
    ['reboot web1 tag:db', /one list with commas/],
    ['resize tag:shop swap:1G', /vm resize .* no option swap:/],
    ['set tag:front address:10.1.0.9', /cannot share address:10.1.0.9/],
    ['set web1 tag:x', /tags:/],
    ['destroy web1,web2', /can destroy data/],
    ['destroy tag:shop', /can destroy data/],
  ])('%s makes no request', async (text, says) => {
    expect(await refusalOf(text, 'alice')).toMatch(says);
  });

  test('the tag of a hidden guest is like one that does not exist', async () => {
    const unknown = await refusalOf('reboot tag:secrex', 'nina');
    expect(unknown).not.toContain('secret');
    expect(await refusalOf('reboot tag:secret', 'nina')).toBe(unknown.replaceAll('secrex', 'secret'));
  });

  test('a rule on VMs holds although the list begins with a container', async () => {
    expect(await refusalOf('shutdown web1,db1', 'nina')).toMatch(new RegExp(`${NOT_ALLOWED}.*db1`, 's'));
  });

  test.each([
    ['All of these guests', '301,302,303'],
    ['Only the containers', '301,302'],
  ])('ct reboot of a tag that has a VM offers: %s', async (label, vmid) => {
    await world.oscar.says('ct reboot tag:shop');
    await world.oscar.reads('takes only containers', 'VM 303 db1');
    await world.oscar.clicks(label);
    await expect.poll(() => world.request()).toMatchObject({ state: 'waiting', options: { vmid } });
  });

  test.each([
    ['oscar', 'reboot', 'web1,web', ['web1,302']],
    ['oscar', 'reboot', 'web1,tag:sec', ['web1,tag:secret']],
    ['oscar', 'ssh grant', 'pool:sta', ['pool:staging', 'pool:staging/eu']],
    ['nina', 'reboot', 'tag:sec', []],
    ['oscar', 'ct destroy', 'tag:', []],
  ] as const)('for %s, %s completes %s', async (who, command, typed, values) => {
    const query = { ...origin(who), command, option: 'vmid', typed, options: {}, limit: 25 };
    expect((await world.bot.receiver.complete(query)).map(({ value }) => value)).toEqual(values);
  });

  test('Discord takes a selection in its field', async () => {
    const oscar = atDiscord(discord, world)('oscar');
    oscar.uses('snapshot create', { vmid: 'db1, tag:front', snapshot: 'from-discord' });
    await oscar.reads('from-discord', 'db1', 'web1', 'web2');
    expect((await world.request()).options['vmid']).toBe('303,301,302');
  });

  test('a command with a list of its own takes a tag too', async () => {
    const { plan } = await requestOf('backup cover tag:front');
    expect(plan.guests?.map(({ vmid }) => vmid)).toEqual([301, 302]);
  });

  test.each(['db', 'front'])('a guest that gets the tag %s after the plan is left alone', async (tag) => {
    const { id } = await requestOf(`snapshot create tag:${tag} early`);
    world.guest(305)!.config['tags'] = tag;
    await approve(id);
    delete world.guest(305)!.config['tags'];
    expect((await world.request()).id).toBe(id);
    expect(world.writes().join()).not.toContain('/305/');
  });

  test.each([
    ['shutdown tag:shop', /status\/shutdown$/],
    ['migrate tag:shop ovh2', /migrate$/],
    ['start tag:shop', /status\/start$/],
    ['reboot web1,web2,db1', /status\/reboot$/],
    ['resize tag:shop cores:3', /config$/],
    ['set pool:staging,db1 tags:sale', /config$/],
    ['snapshot create tag:shop before', /snapshot$/],
    ['backup run tag:shop storage:backups', /vzdump$/],
    ['replication add tag:shop ovh3', /replication$/],
  ])('%s runs for two containers and a VM', async (text, call) => {
    const before = world.writes().length;
    await approve((await requestOf(text)).id);
    expect(
      world
        .writes()
        .slice(before)
        .filter((write) => call.test(write)),
    ).toHaveLength(3);
  });

  test('SSH access is granted and removed for a pool', async () => {
    const access = () =>
      Promise.all(
        [301, 302].map(async (vmid) =>
          JSON.stringify(await world.store.keptRecords('grants')).includes(`"vmid":${vmid}`),
        ),
      );
    await approve((await requestOf('ssh grant @oscar pool:staging')).id);
    expect(await access()).toEqual([true, true]);
    await approve((await requestOf('ssh revoke @oscar pool:staging')).id);
    expect(await access()).toEqual([false, false]);
  });
});

describe('with a second cluster, whose token sees no pools', () => {
  let lab: Simulator;
  beforeAll(async () => {
    const many = Array.from({ length: 101 }, (_, n) => ({
      vmid: 500 + n,
      node: 'ovh1',
      name: `lab${n}`,
      tags: 'many',
    }));
    const roles = demo.roles?.map((role) => ({ ...role, privs: role.privs.filter((one) => one !== 'Pool.Audit') }));
    lab = await startSimulator({ world: { ...demo, roles, guests: [...(demo.guests ?? []), ...many] } });
    const entry = {
      urls: lab.urls,
      token: lab.token('bascule@pve!operate'),
      fingerprints: [lab.fingerprint],
      zone: 'UTC',
    };
    const config = { limits: { changesPerGuest: 1 } };
    world = await openWorld({ automations: [], simulator: { world: SHOP }, others: { lab: entry }, config });
  });
  afterAll(async () => {
    await world.close();
    await lab.close();
  });

  test.each([
    ['reboot tag:dev', /which cluster.*off: 2 guests with tag:dev.*lab: 2 guests/is],
    ['reboot web1,lab1', /different clusters.*off: CT 301 web1.*lab: CT 501 lab1/s],
    ['reboot tag:shpo', /no tag shpo.*did you mean tag:shop/s],
    ['reboot pool:web cluster:lab', /guests of pool web are unknown.*Pool.Audit/s],
    ['reboot pool:nothing', /which cluster.*Pool.Audit/is],
    ['reboot tag:many', /101 guests are too many.*at most 100/s],
  ])('%s makes no request', async (text, says) => {
    expect(await refusalOf(text)).toMatch(says);
  });

  test('a tag finds its cluster, and counts as a change of each guest', async () => {
    expect((await requestOf('reboot tag:front')).options).toEqual({ vmid: '301,302', cluster: 'off' });
    expect(await refusalOf('reboot db1,web2')).toContain('too many changes to guest 302');
  });

  test('an expired request for both kinds shows a line that takes both', async () => {
    await requestOf('reboot tag:dev cluster:off');
    world.clock.passes(toMs(DAY));
    await world.oscar.reads('Expired', '/pve reboot vmid:120,200');
  });
});
