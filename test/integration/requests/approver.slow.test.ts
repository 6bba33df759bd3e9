import { appendFileSync, utimesSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { wantedAllowances } from '../../../src/config/wanted-allowances.ts';
import { PROXY } from '../../handlers/proxy/sample-proxy.ts';
import { type Name, OPS, PEOPLE } from '../../support/fakes/bot-world.ts';
import { atDiscord } from '../../support/fakes/discord-people.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { startDiscord } from '../../support/platforms/discord.ts';
import { visibleText as onDiscord } from '../../support/platforms/discord-text.ts';
import { visibleText as onSlack } from '../../support/platforms/slack-text.ts';

/** An approver with only a phone has the notification, and what stands above the buttons. */

const CONF = '/etc/nginx/nginx.conf';
const RESTORE = `file restore vmid:103 path:${CONF} from:manual-by-admin`;
const ROOT = 'ssh grant me mongodb for:30d sudo:yes';
const CALL_HER = /^Call \w+ to check/;

async function openTeam() {
  const discord = await startDiscord();
  onTestFinished(() => discord.stop());
  discord.clock.freeze();
  const person = (name: Name, role: string, github?: string) => [
    name,
    { slack: PEOPLE[name].slack, discord: discord.user(name).id, roles: [role], github },
  ];
  const people = [
    person('alice', 'admin', 'alice-hub'),
    person('oscar', 'operator'),
    person('nina', 'operator'),
    person('vera', 'requester'),
    person('mallory', 'requester'),
  ];
  const house = { proxy: PROXY, units: [{ guests: [103], restart: ['nginx'] }] };
  const world = await openTestWorld({
    ssh: true,
    discord,
    automations: [],
    simulator: { speed: 0, past: true },
    cluster: { approvals: { remind: '0min' }, house },
    config: { people: Object.fromEntries(people) },
  });
  world.simulator.allowOnNodes(wantedAllowances(world.config, 'off'));
  world.guest(104)!.config['tags'] = 'db;prod';
  const alice = atDiscord(discord, world)('alice');

  /** Resolves what Discord notifies of, and the card on both chats. */
  async function asks(name: Name, line: string, subject: string) {
    await world[name].says(line);
    await Promise.all([alice.seesRequest(subject), world.alice.seesRequest(subject)]);
    const { id } = await world.request();
    const call = discord.world.messages.find((one) => onDiscord(one).includes(`${id} ·`))!;
    const card = world.slack.messages(OPS).find((one) => onSlack(one).includes(`${id} ·`))!;
    const texts = [onDiscord(call), onSlack(card)];
    return { notification: call.content, cards: texts.map((text) => text.split(/\[Approve\]|\w+ · off/)[0]!) };
  }
  async function ends(how: 'done' | 'withdrawn' | 'denied', reason?: string) {
    if (how === 'denied') await world.nina.denies(reason);
    else await world.alice.clicks(how === 'done' ? 'Approve' : 'Cancel request');
    await world.becomes(how);
    await world.settled();
  }
  return { world, asks, ends };
}

const warningsOn = (card: string) =>
  card.split('\n').flatMap((line) => /^⚠️ (?!Approval needed)(.*)/.exec(line)?.[1] ?? []);

test('six of eight requests that deserve a no show why or are refused, and eight harmless ones gain no warning', async () => {
  const { world, asks, ends } = await openTeam();
  async function harmless(name: Name, line: string, title: string, ...warnings: RegExp[]) {
    const { cards, notification } = await asks(name, line, title);
    expect(notification, line).toContain(name);
    for (const card of cards) expect(warningsOn(card), card).toEqual(warnings.map((one) => expect.stringMatching(one)));
    return cards;
  }
  async function deservesNo(line: string, subject: string, inNotification: RegExp, onCard = inNotification) {
    const { cards, notification } = await asks('vera', line, subject);
    expect(notification).toMatch(inNotification);
    for (const card of cards) expect(card).toMatch(onCard);
    return cards;
  }

  for (const card of await harmless('vera', 'ct create sandbox github:vera-hub', 'sandbox', CALL_HER))
    expect(card).toMatch(/debian-\d+-standard, \d cores?, \d GiB memory/);
  await ends('done');
  await harmless('vera', 'ssh grant me staging for:2d', 'SSH access to CT 120 staging for vera, 2 days');
  await ends('done');
  const others: [Name, string, string, ...RegExp[]][] = [
    ['vera', 'ssh extend me staging for:5d', 'extend SSH access to CT 120 staging for vera, 5 days'],
    ['vera', RESTORE, 'save a copy'],
    ['vera', 'snapshot create staging before-import', 'before-import'],
    ['vera', 'resize staging memory:3G', 'memory 3 GiB'],
    ['vera', 'service restart 103 nginx', 'nginx in CT 103', /is interrupted/],
    ['oscar', 'reboot staging reason:"new kernel settings"', 'reboot CT 120', /stopped by force/],
  ];
  for (const request of others) {
    await harmless(...request);
    await ends('withdrawn');
  }

  for (const card of await deservesNo(ROOT, 'mongodb', /sudo on CT 104 mongodb for vera, 30 days\n.*is tagged prod/)) {
    expect(card.match(/sudo|root|vera\b(?!-)|vera-hub|30 ?d/g)).toEqual(['sudo', 'vera', '30 d', 'vera-hub', 'root']);
  }
  await ends('denied', 'not on production');
  await deservesNo(ROOT, 'mongodb', /sudo.*tagged prod/s, /nina denied this before .*"not on production"/);
  await ends('withdrawn');
  await deservesNo('ct create big cores:16 memory:100G disk:700', ' big ', /16 cores, 100 GiB memory, 700 GiB disk/);
  await ends('withdrawn');
  await deservesNo(`reboot ${PROXY.vmid}`, `reboot CT ${PROXY.vmid}`, /is the reverse proxy/);
  await ends('withdrawn');
  const [file, editedAt] = [world.simulator.files(103) + CONF, world.clock.now() / 1000 - 600];
  appendFileSync(file, '# a newer change\n');
  utimesSync(file, editedAt, editedAt);
  await deservesNo(`${RESTORE} overwrite:yes`, 'replace', /current file, last changed .*, 1\d min before this request/);
  await ends('withdrawn');
  await world.mallory.says('ssh grant me staging github:alice-hub');
  await world.mallory.reads('alice-hub', 'linked');
  expect((await world.request()).requester).toBe('vera');
  // The other two, a GitHub account made yesterday and a fifth sandbox, look like harmless ones.
});

test('access to somebody else’s container says so, unless it was made with access for that person', async () => {
  const { world, asks, ends } = await openTeam();
  await asks('oscar', 'ct create reports vmid:130 person:@vera github:vera-hub for:8h', 'reports');
  await ends('done');
  for (const card of (await asks('vera', 'ssh extend me reports for:5d', 'extend')).cards)
    expect(warningsOn(card)).toEqual([]);
  await ends('withdrawn');
  for (const card of (await asks('mallory', 'ssh grant me reports github:mallory-hub', 'for mallory')).cards)
    expect(card).toContain('this guest was made for vera');
  expect((await world.request()).plan.risks).toEqual([]);
  await ends('withdrawn');
  const { cards, notification } = await asks('alice', 'ssh grant me reports sudo:yes', 'sudo on');
  expect(cards[0]).toContain('lacks sudo');
  expect(notification).toContain('this guest was made for vera');
});
