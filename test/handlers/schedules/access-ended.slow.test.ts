import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { openStore } from '../../../adapters/store/index.ts';
import { accessAfterStart } from '../../../handlers/schedules/access-after-start.ts';
import { accessDeparted } from '../../../handlers/schedules/access-departed.ts';
import { accessEnded } from '../../../handlers/schedules/access-ended.ts';
import { keyDrift } from '../../../handlers/schedules/key-drift.ts';
import { scheduleSetting } from '../../../src/core/store/json-setting.ts';
import { saveStoreDoubt } from '../../../src/core/store/store-doubt.ts';
import { CANCEL_REQUEST } from '../../../src/core/text/common-words.ts';
import { accessIn, REFUSED } from '../../integration/ssh-access/ssh-access.ts';
import { openWorld, PEOPLE, type World } from '../../support/fakes/bot-world.ts';
import { ed25519 } from '../../support/platforms/github-keys.ts';
import { behaveAsReleased } from '../../support/released-program.ts';
import { sitePolicy } from '../site-policy.ts';

/** Oscar has access, and has added the key of his laptop. Then his access ends, in each of the ways that it can. */

let world: World;
const { inside, keysOf, grants, jump } = accessIn(() => world);
const LAPTOP = ed25519('laptop');
const USER = 'oscar-hub';
const CLOSED = { isLocked: true, hasSudo: false, hasOurKeys: false };
const OPEN = { isLocked: false, hasSudo: true, hasOurKeys: true };
const UNLOCKED = { ...CLOSED, isLocked: false };

async function open(policy = {}, cluster = {}): Promise<void> {
  const opened = await openWorld({
    ssh: true,
    simulator: { speed: 0 },
    token: 'root@pam!root',
    config: { policy: { preset: 'solo', ...policy } },
    cluster,
    automations: [accessAfterStart, accessDeparted, accessEnded, keyDrift],
  });
  world = opened;
  onTestFinished(() => opened.close());
}

function passes(seconds: number): void {
  world.clock.passes(seconds * 1000);
  world.tasks.passes(seconds * 1000);
}

/** Alice asks for something, and resolves the function with which she confirms it. */
async function asks(ask: string | (() => Promise<void>)) {
  passes(2);
  await world.settled();
  const before = world.alice.sees().length;
  await (typeof ask === 'string' ? world.alice.says(ask) : ask());
  await expect.poll(() => world.alice.sees().slice(before).join()).toContain(CANCEL_REQUEST);
  const id = (await world.store.requests({ states: ['waiting'] }))[0]!.id;
  const card = await world.alice.reads(id, CANCEL_REQUEST);
  return async (end = 'done') => {
    const typed = /by typing (.+?) before/.exec(card)?.[1];
    if (typed) await world.alice.confirms(typed);
    else await world.alice.runsIt(id);
    await expect.poll(async () => (await world.store.request(id))?.state).toBe(end);
    await world.settled();
    return card;
  };
}
const does = async (ask: Parameters<typeof asks>[0], end?: string) => (await asks(ask))(end);

async function granted(vmid: number, terms = 'for:1h'): Promise<void> {
  await does(`ssh grant person:oscar vmid:${vmid} sudo:yes ${terms}`);
  appendFileSync(inside(vmid, `home/${USER}/.ssh/authorized_keys`), `${LAPTOP} laptop\n`);
}

/** The schedules get two rounds after so many minutes. */
async function after(minutes: number): Promise<void> {
  for (const seconds of [minutes * 60, 60]) {
    passes(seconds);
    await world.settled();
    for (const name of ['access-after-start', 'access-departed', 'access-ended']) await world.runs(name);
  }
}

const passwdLine = (vmid: number) =>
  new RegExp(`^${USER}:.*`, 'm').exec(readFileSync(inside(vmid, 'etc/passwd'), 'utf8'))?.[0];
const account = (vmid: number) => ({
  isLocked: passwdLine(vmid)?.endsWith(':/bascule-locked/bin/bash/nologin'),
  hasSudo: existsSync(inside(vmid, `etc/sudoers.d/bascule-${USER}`)),
  hasOurKeys: keysOf(vmid, USER).includes('bascule:'),
});
const cards = (words: string) => world.alice.sees().filter((text) => text.includes(words));

test('an expiry locks the account without a word, and a new grant opens it without the keys that were added', async () => {
  await open();
  world.simulator.allowVms('200');
  world.guest(200)!.config.agent = '1';
  for (const vmid of [120, 110]) await granted(vmid);
  await granted(200, 'for:1h jump:no');
  await does('ct stop 110');
  await after(55);
  expect(account(120)).toEqual(OPEN);
  const messages = world.alice.sees().length;
  await after(5);
  expect([account(120), account(200), account(110)]).toEqual([CLOSED, CLOSED, OPEN]);
  expect(world.alice.sees()).toHaveLength(messages);
  await does('ct start 110');
  await after(0);
  expect([account(110), await grants(), jump()]).toEqual([CLOSED, [], '']);
  await world.alice.says('ssh who 120');
  await world.alice.reads('locked, since its access has ended');

  expect(await does('ssh grant person:oscar vmid:120 sudo:yes')).toContain('Set aside');
  expect(account(120)).toEqual(OPEN);
  expect(keysOf(120, USER)).not.toContain(LAPTOP);
});

test.each(['ssh extend person:oscar vmid:120 for:8h', 'ssh grant person:oscar vmid:120 sudo:yes for:8h'])(
  'the account is locked while `%s` waits, and the same request reopens it',
  async (line) => {
    await open();
    await granted(120);
    await does('ssh extend person:oscar vmid:120 for:70min');
    expect(keysOf(120, USER)).toContain(LAPTOP);
    await after(65);
    const confirm = await asks(line);
    await after(5);
    expect(account(120)).toEqual(CLOSED);
    await confirm();
    await after(1);
    expect(account(120)).toEqual(OPEN);
    expect(keysOf(120, USER)).not.toContain(LAPTOP);
  },
);

test('an account that Bascule did not create loses only its keys and its sudo', async () => {
  await open();
  await granted(120);
  const passwd = inside(120, 'etc/passwd');
  writeFileSync(passwd, readFileSync(passwd, 'utf8').replace(/bascule=[^:]*/, 'Oscar'));
  await after(60);
  expect([account(120), keysOf(120, USER)]).toEqual([UNLOCKED, `${LAPTOP} laptop\n`]);
});

test('a node that cannot lock removes keys and sudo, is reported once, and locks after its update', async () => {
  await open();
  const update = behaveAsReleased(world.simulator.sshd(world.guest(120)!.node).program);
  await granted(120);
  await does('ssh extend person:oscar vmid:120 for:70min');
  const messages = world.alice.sees().length;
  for (const minutes of [70, 10, 60]) await after(minutes);
  expect(account(120)).toEqual(UNLOCKED);
  expect(world.alice.sees().slice(messages)).toEqual([expect.stringMatching(/NOT closed.*bascule node update/s)]);
  update();
  await after(0);
  expect(account(120)).toEqual(CLOSED);
  expect(world.alice.sees().slice(messages)).toEqual([expect.stringContaining('Resolved')]);
});

test('person remove says so where a node cannot lock, and the removal of the account that it names works', async () => {
  await open();
  behaveAsReleased(world.simulator.sshd(world.guest(120)!.node).program);
  await granted(120);
  const removal = 'ssh revoke person:oscar vmid:120 account:remove';
  expect(await does('person remove oscar', 'failed')).toContain(removal);
  await world.alice.reads('partly done', 'bascule node update');
  await does(removal);
  expect(passwdLine(120)).toBeUndefined();
});

test('access ends also on a cluster that has no channel, where a failure goes to the log', async () => {
  await open({}, { alerts: [] });
  behaveAsReleased(world.simulator.sshd(world.guest(110)!.node).program);
  for (const vmid of [120, 110]) await granted(vmid);
  const messages = world.alice.sees().length;
  for (const seconds of [3600, 60, 60]) {
    passes(seconds);
    world.bot.schedules.tick();
    await world.settled();
  }
  expect([account(120), account(110)]).toEqual([CLOSED, UNLOCKED]);
  expect(world.logged.join()).toContain('Ended SSH access NOT closed');
  expect(world.alice.sees()).toHaveLength(messages);
  expect(await world.store.undelivered()).toEqual([]);
});

test('an extension that is asked for after the end names the grant with the same sudo, unless that was revoked', async () => {
  await open();
  for (const vmid of [120, 110]) await granted(vmid);
  await does('ssh revoke person:oscar vmid:110');
  await after(60);
  await world.alice.says('ssh extend person:oscar vmid:120 for:2h');
  await world.alice.reads('The access ended', 'ssh grant person:oscar vmid:120 for:2h sudo:yes');
  await world.alice.says('ssh extend person:oscar vmid:110 for:2h');
  expect(await world.alice.reads('has no access to this guest')).not.toContain('sudo');
});

test('a revoke whose lock fails has ended the grant all the same, and the lock follows', async () => {
  await open();
  await does('ssh grant person:oscar vmid:120');
  world.simulator.onSsh({ verb: 'ct.user.ensure', mode: 'run' }, REFUSED);
  await does('ssh revoke person:oscar vmid:120 account:keep', 'failed');
  expect(await grants()).toEqual([]);
  await after(1);
  expect(account(120)).toEqual(CLOSED);
});

test('a read-only bot and a policy that forbids it only report', async () => {
  const forbid =
    'principal == Automation::"access-ended", action == Action::"ssh.revoke", resource == Guest::"off/110"';
  await open(sitePolicy(`@id("site.no-locks")\nforbid (${forbid});`).policy);
  for (const vmid of [110, 120]) await granted(vmid);
  await world.alice.says('readonly on reason:audit');
  await world.alice.reads('audit');
  for (const minutes of [60, 30]) await after(minutes);
  expect([account(110), account(120), cards('NOT closed').length]).toEqual([OPEN, OPEN, 2]);
  await world.alice.says('readonly off reason:done');
  await expect.poll(() => world.alice.sees().at(-1)).toMatch(/off/i);
  await after(1);
  expect([account(110), account(120), cards('NOT closed').length]).toEqual([OPEN, CLOSED, 1]);
});

test('removals find the accounts of ended grants, and delete only those without other keys', async () => {
  await open();
  await granted(120);
  await does('ssh grant person:oscar vmid:110 for:1h');
  await after(60);
  await does('ssh revoke person:oscar');
  expect([passwdLine(110), account(120)]).toEqual([undefined, CLOSED]);
  await world.alice.says('ssh revoke person:oscar vmid:120');
  await world.alice.reads('is locked', 'account:remove');
  await does('person remove oscar');
  await world.alice.reads('NOT everywhere', `open sessions and cron jobs of ${USER}`);
  await does('ssh revoke person:oscar vmid:120 account:remove');
  expect(passwdLine(120)).toBeUndefined();
});

test('accounts of grants that ended before the upgrade are listed once, and only the button closes them', async () => {
  await open();
  for (const vmid of [110, 120]) await granted(vmid);
  await does('snapshot create 120 before');
  await world.restart(async () => {
    // The last release leaves no memory of this schedule.
    const store = await openStore(world.config.store);
    await store.saveSetting(scheduleSetting('off', 'access-ended', 'kept'), 'null');
    await store.close();
    passes(7200);
  });
  for (const minutes of [1, 30]) await after(minutes);
  await does('ct reboot 110');
  await after(2);
  expect([account(110), account(120)]).toEqual([UNLOCKED, UNLOCKED]);
  expect(cards('Accounts still OPEN')).toEqual([expect.stringContaining('1 key added by hand')]);
  await does(() => world.alice.clicks('Close oscar in 2 guests'));
  expect([account(110), account(120)]).toEqual([CLOSED, CLOSED]);

  await after(24 * 60);
  await does('snapshot rollback 120 before');
  await after(1);
  expect(account(120)).toEqual(CLOSED);
});

test('a rollback brings back what had ended, which is closed again unless the bot is in doubt', async () => {
  await open();
  await granted(120);
  await does('snapshot create 120 before');
  await after(60);
  await does('snapshot rollback 120 before');
  await after(1);
  expect([account(120), cards('closed again').length, cards('NOT as granted')]).toEqual([CLOSED, 1, []]);

  await saveStoreDoubt(world.store, { from: 0, until: world.clock.now(), isProven: true });
  await does('snapshot rollback 120 before');
  await after(1);
  expect(account(120)).toEqual(OPEN);
  await world.alice.reads('NOT as granted', 'without a grant: oscar');
});

test('a line that the history does not know waits for a person, and keeps its account open', async () => {
  await open();
  await granted(120);
  appendFileSync(inside(120, `home/${USER}/.ssh/authorized_keys`), `${ed25519('lost')} bascule:forgotten\n`);
  await does('snapshot create 120 before');
  await after(60);
  expect(account(120).isLocked).toBe(true);
  await does('snapshot rollback 120 before');
  await after(1);
  expect(account(120)).toEqual({ ...OPEN, hasSudo: false });
  expect(keysOf(120, USER)).not.toContain(ed25519('oscar'));
  await world.alice.reads('NOT as granted', 'bascule:forgotten');
});

test('in a copy a current grant is reported, and closed when it ends', async () => {
  await open();
  await granted(117, 'for:3h');
  await does('clone 117 trial newid:150');
  await does('ct start 150');
  await after(175);
  expect([account(150), cards('NOT as granted').length]).toEqual([OPEN, 1]);
  await after(4);
  expect([account(117), account(150), cards('NOT as granted')]).toEqual([CLOSED, CLOSED, []]);
});

test('a key that is deleted on GitHub is removed, also after a rollback, and a new one is not added', async () => {
  await open();
  world.github.change('oscar-hub', ed25519('oscar'), ed25519('stolen'));
  await granted(120, 'for:8h');
  await does('snapshot create 120 before');
  world.github.change('oscar-hub', ed25519('oscar'), ed25519('new'));
  const keys = () => ['oscar', 'stolen', 'new'].filter((name) => keysOf(120, USER).includes(ed25519(name)));
  passes(3600);
  await world.runs('key-drift');
  expect(keys()).toEqual(['oscar']);
  await does('snapshot rollback 120 before');
  await after(1);
  expect([keys(), account(120)]).toEqual([['oscar'], OPEN]);
});

test('the grants of somebody who leaves end as by expiry, unless others leave too', async () => {
  await open();
  await granted(120, 'for:8h');
  async function leave(...names: (keyof typeof PEOPLE)[]): Promise<void> {
    for (const [name, { slack }] of Object.entries(PEOPLE))
      world.slack.world.users.get(slack)!.deleted = names.some((one) => one === name);
    await world.bot.selfMonitor.pass();
    await after(1);
  }
  await leave('oscar', 'nina');
  expect(account(120)).toEqual(OPEN);
  await leave();
  await leave('oscar');
  expect([account(120), await grants(), jump()]).toEqual([CLOSED, [], '']);
  expect(cards('oscar has left the chat')).toHaveLength(1);
});

test('a name that goes to another GitHub account gets a new home, and stays open when its first holder is removed', async () => {
  await open();
  await does('person add person:vera github:vera-hub name:dev');
  await does('ssh grant person:vera vmid:120 for:1h');
  await after(60);
  await does('person add person:vera github:vera-hub name:vera');
  await does('person add person:nina github:nina-hub name:dev');
  expect(await does('ssh grant person:nina vmid:120')).toContain('The account dev of vera is removed first');
  await does('person remove vera');
  expect(readFileSync(inside(120, 'etc/passwd'), 'utf8')).toMatch(/^dev:.*:\/home\/dev\.2:\/bin\/bash$/m);
  expect(keysOf(120, 'dev.2')).toContain(ed25519('nina'));
});
