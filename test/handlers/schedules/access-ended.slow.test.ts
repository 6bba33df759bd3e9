import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { openStore } from '../../../adapters/store/index.ts';
import { accessAfterStart } from '../../../handlers/schedules/access-after-start.ts';
import { accessDeparted } from '../../../handlers/schedules/access-departed.ts';
import { accessEnded } from '../../../handlers/schedules/access-ended.ts';
import { accessReconcile } from '../../../handlers/schedules/access-reconcile.ts';
import { keyDrift } from '../../../handlers/schedules/key-drift.ts';
import { scheduleSetting } from '../../../src/core/store/json-setting.ts';
import { saveStoreDoubt } from '../../../src/core/store/store-doubt.ts';
import { CANCEL_REQUEST } from '../../../src/core/text/common-words.ts';
import { noticeMessageKey } from '../../../src/messages/keys.ts';
import { accessIn, REFUSED } from '../../integration/ssh-access/ssh-access.ts';
import { OPS, openWorld, PEOPLE, type World } from '../../support/fakes/bot-world.ts';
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

async function open(policy = {}, cluster = {}, config = {}): Promise<void> {
  const opened = await openWorld({
    ssh: true,
    simulator: { speed: 0 },
    token: 'root@pam!root',
    config: { policy: { preset: 'solo', ...policy }, ...config },
    cluster,
    automations: [accessAfterStart, accessDeparted, accessEnded, keyDrift, accessReconcile],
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
async function after(
  minutes: number,
  schedules = ['access-after-start', 'access-departed', 'access-ended'],
): Promise<void> {
  for (const seconds of [minutes * 60, 60]) {
    passes(seconds);
    await world.settled();
    for (const name of schedules) await world.runs(name);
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
const alerts = async () => (await world.store.incidents({ states: ['open'] })).map(({ key }) => key).sort();
function editPasswd(vmid: number, from: string | RegExp, to: string): void {
  const passwd = inside(vmid, 'etc/passwd');
  writeFileSync(passwd, readFileSync(passwd, 'utf8').replace(from, to));
}
const reopen = (vmid: number) => editPasswd(vmid, '/bascule-locked/bin/bash/nologin', '/bin/bash');
const forbidding = (schedule: string) =>
  sitePolicy(
    `@id("site.no")\nforbid (principal == Automation::"${schedule}", action == Action::"ssh.revoke", resource);`,
  ).policy;

test('an expiry locks the account, says only which other keys that disables, and a new grant opens it without the keys that were added', async () => {
  await open();
  world.simulator.allowVms('200');
  world.guest(200)!.config.agent = '1';
  for (const vmid of [120, 110]) await granted(vmid);
  await does('ssh grant person:oscar vmid:200 sudo:yes for:1h jump:no');
  await does('ct stop 110');
  await after(55);
  expect(account(120)).toEqual(OPEN);
  const messages = world.alice.sees().length;
  await after(5);
  expect([account(120), account(200), account(110)]).toEqual([CLOSED, CLOSED, OPEN]);
  expect(world.alice.sees().slice(messages)).toEqual([
    expect.stringMatching(/CT 120.*disables 1 key added by hand: laptop/s),
  ]);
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

test('an account that was given a full name loses its keys and sudo, and is an alert until it is deleted', async () => {
  await open();
  await granted(120);
  editPasswd(120, /bascule=[^:]*/, 'Oscar');
  await after(60);
  expect([account(120), keysOf(120, USER), await alerts()]).toEqual([
    UNLOCKED,
    `${LAPTOP} laptop
`,
    ['ssh-access/120'],
  ]);
  await world.alice.says('status');
  expect(await world.alice.reads('nodes up', 'SSH access NOT closed')).not.toMatch(/^✅/);
  await does('person remove oscar');
  await world.alice.reads('NOT everywhere', `the account ${USER} in CT 120`);
  await does(() => world.alice.clicks('Delete account of oscar in 120'));
  await after(0);
  expect([passwdLine(120), await alerts()]).toEqual([undefined, []]);
});

test('a node that cannot lock removes keys and sudo, is reported once, and locks after its update', async () => {
  await open();
  const update = behaveAsReleased(world.simulator.sshd(world.guest(120)!.node).program);
  await granted(120);
  await does('ssh extend person:oscar vmid:120 for:70min');
  for (const minutes of [70, 10, 60]) await after(minutes);
  expect(account(120)).toEqual(UNLOCKED);
  expect(cards('· warning')).toEqual([expect.stringMatching(/NOT closed.*bascule node update/s)]);
  update();
  await after(0);
  expect(account(120)).toEqual(CLOSED);
  expect(cards('· warning')).toEqual([expect.stringContaining('Resolved')]);
  expect(await alerts()).toEqual([]);
});

test.each([
  ['is forbidden', () => open(forbidding('access-ended'))],
  ['is switched off', () => open({}, {}, { automations: { 'access-ended': { enabled: false } } })],
])('where access-ended %s, neither the night nor a reboot locks the account, which is an alert', async (how, opens) => {
  await opens();
  const schedules = ['access-after-start', ...(how === 'is forbidden' ? ['access-ended'] : [])];
  await granted(120);
  await after(60, [...schedules, 'access-reconcile']);
  await does('ct reboot 120');
  await after(2, schedules);
  expect([account(120), await grants(), await alerts()]).toEqual([UNLOCKED, [], ['ssh-access/120']]);
});

test('an account that an admin has reopened is an alert once anybody has seen it, and no reboot locks it', async () => {
  await open();
  await granted(120);
  await after(60);
  reopen(120);
  await world.nina.says('ssh who 120');
  await world.nina.reads('may log in');
  await after(1);
  await world.alice.reads('NOT closed', 'Somebody has opened it again');
  await does('ct reboot 120');
  await after(2);
  expect([account(120), await alerts()]).toEqual([UNLOCKED, ['ssh-access/120']]);
  await does(() => world.alice.clicks('Close oscar in 120'));
  await after(0);
  expect([account(120), await alerts()]).toEqual([CLOSED, []]);
});

test('an idle day reads a copy and an open account ever more rarely, and never a VM that root has not allowed', async () => {
  await open(forbidding('access-ended'));
  await granted(117, 'for:30d');
  await granted(120);
  await does('clone 117 trial newid:150');
  await does('ct start 150');
  Object.assign(world.guest(200)!, { startedAt: world.tasks.now() });
  const schedules = ['access-after-start', 'access-ended'];
  for (const minutes of [60, 240, 480]) await after(minutes, schedules);
  expect(await alerts()).toEqual(['ssh-access/120', 'ssh-access/150']);
  const reads: number[] = [];
  for (const node of world.simulator.nodes) {
    const program = world.simulator.nodeProgram(node);
    const answer = program.answer.bind(program);
    program.answer = (input) => {
      const { verb, args } = JSON.parse(input.toString());
      if (verb === 'ct.users') reads.push(args.vmid);
      return answer(input);
    };
  }
  for (let hours = 0; hours < 24; hours += 2) await after(119, schedules);
  expect(new Set(reads)).toEqual(new Set([120, 150]));
  expect(reads.filter((vmid) => vmid === 150).length).toBeLessThanOrEqual(2);
  expect(reads.length).toBeLessThanOrEqual(8);
});

test('the notices of 0.14.0 point to the alert after the upgrade, and its earlier account still waits for a person', async () => {
  await open();
  for (const vmid of [110, 120]) await granted(vmid);
  const place = { platform: 'slack', channel: OPS } as const;
  await world.bot.outbox.show(noticeMessageKey('off', 'old', 0), place, { title: 'An old notice', tone: 'warning' });
  await world.alice.reads('An old notice');
  await world.restart(async () => {
    passes(7200);
    const now = world.clock.now();
    // As the store's migration leaves it.
    const guests = { 110: { owners: { [USER]: 'access-ended' } } };
    const store = await openStore(world.config.store);
    const memory = { since: now, seenUntil: now, guests, notices: ['old'] };
    await store.saveSetting(scheduleSetting('off', 'access-ended', 'kept'), JSON.stringify(memory));
    await store.close();
  });
  await after(1);
  expect([cards('An old notice'), cards('it is an alert now').length]).toEqual([[], 1]);
  expect([account(110), await alerts()]).toEqual([UNLOCKED, ['ssh-access/110', 'ssh-access/120']]);
});

test('a closing that a broken line leaves in doubt blocks nothing, is tried again, and spares a newer grant', async () => {
  await open();
  for (const vmid of [110, 120]) await granted(vmid);
  const mend = [110, 120].map((vmid) => {
    const program = world.simulator.nodeProgram(world.guest(vmid)!.node);
    const answer = program.answer.bind(program);
    const error = { kind: 'in-doubt', what: 'unknown', why: 'no result', next: '' };
    program.answer = async (input) => {
      const { id, verb, mode } = JSON.parse(input.toString());
      if (verb !== 'ct.user.ensure' || mode === 'dry-run') return answer(input);
      const body =
        mode === 'run' ? { ok: false, error } : { ok: true, result: { state: 'unknown', evidence: 'no answer' } };
      return { code: mode === 'run' ? 9 : 0, stdout: JSON.stringify({ v: 1, id, ...body }), stderr: '' };
    };
    return () => Object.assign(program, { answer });
  });
  await after(60);
  const closings = await world.store.requests({ commands: ['ssh revoke'] });
  expect(closings.map(({ state, note }) => [state, /it is unknown whether/.test(note)])).toEqual(
    closings.map(() => ['failed', true]),
  );
  expect(await alerts()).toEqual(['ssh-access/110', 'ssh-access/120']);
  for (const one of mend.toReversed()) one();
  await does('ssh grant person:oscar vmid:120 sudo:yes');
  await after(5);
  expect([account(110), account(120), await alerts()]).toEqual([CLOSED, OPEN, []]);
});

test('under a ChrootDirectory the lock sets the keys aside, and keys under an earlier lock are an alert', async () => {
  await open();
  const chroot = (vmid: number) =>
    appendFileSync(
      inside(vmid, 'etc/ssh/sshd_config'),
      `
Match User ${USER}
  ChrootDirectory /srv
`,
    );
  const hasKeyFile = (vmid: number) => existsSync(inside(vmid, `home/${USER}/.ssh/authorized_keys`));
  for (const vmid of [110, 120]) await granted(vmid);
  chroot(120);
  await after(60);
  expect([hasKeyFile(110), hasKeyFile(120), await alerts()]).toEqual([true, false, []]);
  chroot(110);
  await after(1, ['access-reconcile']);
  await world.alice.reads('NOT closed', 'ChrootDirectory');
  await does(() => world.alice.clicks('Close oscar in 110'));
  await after(0);
  expect([hasKeyFile(110), await alerts()]).toEqual([false, []]);
});

test('access ends after a new MAC address, and a key that is deleted on GitHub leaves a copy too', async () => {
  await open();
  world.github.change('oscar-hub', ed25519('oscar'), ed25519('stolen'));
  await granted(117, 'for:8h');
  await granted(120);
  await does('clone 117 trial newid:150');
  await does('ct start 150');
  await after(2);
  const { config } = world.guest(120)!;
  config['net0'] = String(config['net0']).replace(/hwaddr=[^,]+/, 'hwaddr=BC:24:11:5A:17:C3');
  world.github.change('oscar-hub', ed25519('oscar'));
  await after(60, ['access-ended', 'key-drift', 'access-after-start']);
  const keys = ['oscar', 'stolen'].filter((name) => keysOf(150, USER).includes(ed25519(name)));
  expect([account(120), keys, account(150)]).toEqual([CLOSED, ['oscar'], OPEN]);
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
  expect([account(110), account(120), await alerts()]).toEqual([OPEN, OPEN, ['ssh-access/110', 'ssh-access/120']]);
  await world.alice.says('readonly off reason:done');
  await expect.poll(() => world.alice.sees().at(-1)).toMatch(/off/i);
  await after(1);
  expect([account(110), account(120), await alerts()]).toEqual([OPEN, CLOSED, ['ssh-access/110']]);
});

test('removals find the accounts of ended grants, and delete them whatever keys were added, which the plan names', async () => {
  await open();
  for (const vmid of [110, 120]) await granted(vmid);
  await after(60);
  expect(await does('ssh revoke person:oscar vmid:110')).toMatch(
    /removed with the account: laptop.*account:keep|account:keep.*removed with the account: laptop/s,
  );
  expect([passwdLine(110), account(120)]).toEqual([undefined, CLOSED]);
  await does('person remove oscar');
  expect([passwdLine(120), keysOf(120, USER)]).toEqual([
    undefined,
    `${LAPTOP} laptop
`,
  ]);
});

test('accounts of grants that ended before the upgrade are alerts, and only the button closes them', async () => {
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
  expect(cards('before Bascule locked accounts')).toEqual(
    Array(2).fill(expect.stringContaining('1 key added by hand')),
  );
  for (const vmid of [110, 120]) await does(() => world.alice.clicks(`Close oscar in ${vmid}`));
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
  expect([account(117), account(150), await alerts()]).toEqual([CLOSED, CLOSED, []]);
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

test('the grants of somebody who leaves end as by expiry unless most leave, and they get no new one', async () => {
  await open();
  await granted(120, 'for:8h');
  async function leave(...names: (keyof typeof PEOPLE)[]): Promise<void> {
    for (const [name, { slack }] of Object.entries(PEOPLE))
      world.slack.world.users.get(slack)!.deleted = names.some((one) => one === name);
    await world.bot.selfMonitor.pass();
    await after(1);
  }
  await leave('oscar', 'nina', 'vera');
  expect(account(120)).toEqual(OPEN);
  await world.alice.reads('oscar still has SSH access', 'most people were gone at once');
  await leave();
  await leave('oscar', 'nina');
  expect([account(120), await grants(), jump()]).toEqual([CLOSED, [], '']);
  expect(cards('oscar has left the chat')).toHaveLength(1);
  await world.alice.says('ssh grant person:oscar vmid:110');
  await world.alice.reads('has left the chat, and so gets no SSH access');

  await leave('oscar', 'nina');
  await world.alice.reads('oscar may still have SSH access', 'Remove all access');
  await does('person remove oscar');
  await leave('oscar', 'nina');
  expect((await alerts()).filter((key) => key.includes('oscar'))).toEqual([]);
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
