import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { accessAfterStart } from '../../../handlers/schedules/access-after-start.ts';
import { queuedGrants } from '../../../handlers/schedules/queued-grants.ts';
import { CANCEL_REQUEST, RUN_IT } from '../../../src/core/text/common-words.ts';
import { accessIn, openSshAccessWorld } from '../../integration/ssh-access/ssh-access.ts';
import { OPS, type World } from '../../support/fakes/bot-world.ts';
import { ed25519 } from '../../support/platforms/github-keys.ts';

/**
 * A guest gets older disks, and with them the accounts and keys of that time. This site has not let the bot close them
 * again by itself, as it does in access-ended.slow.test.ts.
 */

let world: World;
let directory: string;
const { inside, keysOf } = accessIn(() => world);

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'policy-'));
  const forbid = 'forbid (principal == Automation::"access-after-start", action == Action::"ssh.revoke", resource);';
  writeFileSync(join(directory, 'site.cedar'), `@id("site.people-decide")\n${forbid}`);
  const config = { policy: { preset: 'solo', directory } };
  world = await openSshAccessWorld(
    { config, automations: [accessAfterStart, queuedGrants], token: 'root@pam!root' },
    'ask',
  );
  world.simulator.allowVms('200');
  world.guest(200)!.config.agent = '1';
});
afterAll(async () => {
  await world.close();
  rmSync(directory, { recursive: true });
});

function passes(seconds: number): void {
  world.clock.passes(seconds * 1000);
  world.tasks.passes(seconds * 1000);
}

/** Alice asks for something and confirms it. Resolves the card of its plan. */
async function does(ask: string | (() => Promise<void>)): Promise<string> {
  passes(2);
  const before = world.alice.sees().length;
  await (typeof ask === 'string' ? world.alice.says(ask) : ask());
  const answer = () => world.alice.sees().slice(before).join();
  await expect.poll(answer).toContain(CANCEL_REQUEST);
  const { id, plan } = await world.request();
  const card = await world.alice.reads(id, CANCEL_REQUEST);
  if (new RegExp(`(Confirm|${RUN_IT})…`).test(card)) await world.alice.confirms(plan.target.id);
  else await world.alice.runsIt(id);
  await world.becomes('done');
  await world.settled();
  return card;
}

const presses = (label: string) => does(() => world.alice.clicks(label));

/** Two minutes later, the newest card about access to that guest. */
async function reported(vmid: number): Promise<string> {
  passes(120);
  await world.runs('access-after-start');
  const title = new RegExp(`^.*(SSH access NOT|Resolved: SSH access).* ${vmid} `);
  return world.alice.sees().findLast((text) => title.test(text) && /^Alert /m.test(text)) ?? '';
}

const hasAccount = (vmid: number, user: string) =>
  new RegExp(`^${user}:`, 'm').test(readFileSync(inside(vmid, 'etc/passwd'), 'utf8'));
const hasSudo = (vmid: number, user: string) => existsSync(inside(vmid, `etc/sudoers.d/bascule-${user}`));

test.each([120, 200])('revoked keys that a rollback of %i brings back are reported, as are lost ones', async (vmid) => {
  await does(`ssh grant person:oscar vmid:${vmid} sudo:yes jump:no`);
  await does(`snapshot create ${vmid} before`);
  await does(`ssh revoke person:oscar vmid:${vmid}`);
  await does(`ssh grant person:alice vmid:${vmid} jump:no`);
  expect(accessAfterStart.schedule).toBe('* * * * *');
  expect(await reported(vmid)).toBe('');
  const plan = await does(`snapshot rollback ${vmid} before`);
  expect(plan).toContain('can come back: oscar (sudo).');
  expect(plan).toContain('can be lost: alice.');
  const card = await reported(vmid);
  expect(card).toContain('without a grant: oscar.');
  expect(card).toContain('Granted, but missing: alice.');

  await presses(`Remove oscar from ${vmid}`);
  expect([hasAccount(vmid, 'oscar-hub'), hasSudo(vmid, 'oscar-hub'), keysOf(vmid, 'oscar-hub')]).toEqual([
    false,
    false,
    '',
  ]);
  await reported(vmid);
  await presses(`Grant alice ${vmid} again`);
  expect(keysOf(vmid, 'alice-hub')).toContain(ed25519('alice'));
  expect(await reported(vmid)).toContain('Resolved');
});

test('a new grant replaces the keys and the sudo of an earlier one that came back', async () => {
  await does('ssh grant person:oscar vmid:120 for:1h');
  await does('snapshot rollback 120 before');
  expect(await reported(120)).toContain('sudo than granted: oscar');
  await presses('Grant oscar 120 again');
  expect(keysOf(120, 'oscar-hub').trim().split('\n')).toHaveLength(1);
  expect(hasSudo(120, 'oscar-hub')).toBe(false);
});

test('a revoke ends the keys of the present grant and of an earlier one together', async () => {
  await does('snapshot rollback 120 before');
  await does('ssh revoke person:oscar vmid:120');
  expect([hasAccount(120, 'oscar-hub'), keysOf(120, 'oscar-hub')]).toEqual([false, '']);
});

test('a copy is checked when it is started later, and keys that GitHub no longer has are found', async () => {
  await does('ssh grant person:oscar vmid:110 sudo:yes');
  await does('backup run vmid:110 storage:backups');
  expect(await does('ct restore 110')).toContain('nobody granted them here: oscar (sudo)');
  const copy = (await world.request()).plan.guests!.find(({ isNew }) => isNew)!.vmid;
  world.github.change('oscar-hub', ed25519('oscar-new'));
  await world.alice.says(`ssh revoke person:oscar vmid:${copy}`);
  await world.alice.reads('Not checked for old keys', `ct start ${copy}`);
  await does('ssh revoke person:oscar');
  await world.alice.reads('SSH access removed, NOT checked everywhere', `Not checked: CT ${copy}`);
  expect(await reported(copy)).toBe('');
  await does(`ct start ${copy}`);
  expect(await reported(copy)).toContain('without a grant: oscar');

  const byHand = `${ed25519('other')}\n`;
  writeFileSync(inside(copy, 'home/oscar-hub/.ssh/authorized_keys'), byHand, { flag: 'a' });
  await does('ssh revoke person:oscar');
  await world.alice.reads('SSH access removed', `CT ${copy}`, 'the account is removed');
  expect([keysOf(copy, 'oscar-hub'), hasAccount(copy, 'oscar-hub')]).toEqual([byHand, false]);
});

test('a VM whose agent stays silent after a start is reported as not checked, until it answers', async () => {
  const vm = Object.assign(world.guest(200)!, { isAgentSilent: true, startedAt: world.tasks.now() });
  expect(await reported(200)).toContain('Resolved');
  passes(300);
  expect(await reported(200)).toContain('NOT checked');
  await does('ssh grant person:oscar vmid:120');
  await does('ssh revoke person:oscar');
  await world.alice.reads('SSH access removed', 'Not checked: VM 200');
  vm.isAgentSilent = false;
  expect(await reported(200)).toContain('Resolved');
});

test('a revoke that waited for a start locks an account that has keys of an earlier grant', async () => {
  await does('ssh grant person:oscar vmid:120');
  await does('snapshot rollback 120 before');
  await does('ct stop 120');
  await does('ssh revoke person:oscar vmid:120');
  await does('ct start 120');
  await world.runs('queued-grants');
  await world.alice.reads('SSH access removed, but CHECK it', 'other key of oscar-hub in CT 120');
  await world.settled();
  expect(readFileSync(inside(120, 'etc/passwd'), 'utf8')).toContain('/home/oscar-hub:/bascule-locked/');
  expect(await reported(120)).not.toContain('without a grant: oscar');
});

test('keys that return with a replacing restore are named, reported and removed', async () => {
  await does('ssh grant person:oscar vmid:110');
  await does('backup run vmid:110 storage:backups');
  await does('ssh revoke person:oscar vmid:110');
  await does('ct stop 110');
  expect(await does('ct restore 110 overwrite:yes')).toContain('can come back: oscar');
  await does('ct start 110');
  expect(await reported(110)).toContain('without a grant: oscar');
  await presses('Remove oscar from 110');
  expect(hasAccount(110, 'oscar-hub')).toBe(false);
});

test('a failover while the bot is down is found after its start, and reported once, as is a recovery', async () => {
  await does('ssh grant person:oscar vmid:103');
  await does('ssh grant person:oscar vmid:104');
  passes(900);
  await world.simulator.replicationRound();
  await does('ssh revoke person:oscar vmid:103');
  await does('ssh revoke person:oscar vmid:104');
  await world.restart(async () => {
    await world.simulator.unplug('ovh2');
    const runsElsewhere = () => {
      passes(20);
      world.simulator.haRound();
      return world.guest(103)!.running && world.guest(103)!.node !== 'ovh2';
    };
    await expect.poll(runsElsewhere).toBe(true);
  });
  expect(await reported(103)).toContain('without a grant: oscar');
  const messages = world.slack.messages(OPS).length;
  await reported(103);
  expect(world.slack.messages(OPS)).toHaveLength(messages);
  await presses('Remove oscar from 103');
  expect(hasAccount(103, 'oscar-hub')).toBe(false);

  expect(await does('ct recover 104 seen:"power is off in the panel"')).toContain('can come back: oscar');
  expect(await reported(104)).toContain('without a grant: oscar');
});

test('a revoke goes on while GitHub is down, and says that it could not look for other keys', async () => {
  await does('ssh grant person:alice vmid:117 jump:no');
  world.github.down.add('api').add('web');
  passes(3600);
  expect(await does('ssh revoke person:alice vmid:117')).toContain('the keys of alice-hub on GitHub');
  await world.alice.reads('NOT checked everywhere: alice', 'Could not be read: the keys of alice-hub on GitHub');
  expect(keysOf(117, 'alice-hub')).toBe('');
  await world.alice.says('ssh revoke person:alice vmid:117');
  await world.alice.reads('The search for other keys could not read the keys of alice-hub on GitHub');
  world.github.down.clear();
});

test('a clone names the keys that come along, which keep their end and are reported at its start', async () => {
  await does('ssh grant person:oscar vmid:117 for:1h');
  expect(await does('clone 117 trial newid:150')).toContain('nobody granted them here: oscar');
  await does('ct start 150');
  expect(keysOf(150, 'oscar-hub')).toContain('expiry-time=');
  expect(await reported(150)).toMatch(/without a grant: oscar.*\[Remove/s);
});
