import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { removeTokenLine, successorTokenScript } from '../../../../../adapters/proxmox/replace-token.ts';
import { userConfigWarnings } from '../../../../../adapters/simulator/cluster/user-config.ts';
import { DAY } from '../../../../../src/core/basics/time-units.ts';
import { runWithPveum } from '../token-programs.ts';
import { OLD, openWithToken } from './installation.ts';

test('a Proxmox token keeps the rights and the end that the site gave it, and the next run finishes one that was stopped', async () => {
  const { read, doctor, init, simulator, asRoot, ids, rightsOf } = await openWithToken();
  const { state } = simulator.world;
  state.acl.push({ path: '/vms/101', role: 'NoAccess', ugid: OLD, propagate: false });
  state.tokens.get(OLD)!.expire = 4_000_000_000;
  const rights = rightsOf(OLD);
  const said = await init({ replace: 'pve-token' }, { asRoot, stopsEarly: true });
  expect(rightsOf(`${OLD}-gen2`)).toEqual(rights);
  expect(state.tokens.get(`${OLD}-gen2`)).toMatchObject({ expire: 4_000_000_000, privsep: true });
  expect(said).not.toContain(state.tokens.get(`${OLD}-gen2`)!.secret);
  expect(await doctor()).toMatch(/^WARN .*STILL WORKS.* pveum user token remove bascule@pve operate$/);
  expect(await init({}, { asRoot })).toMatch(/^ok .*refused by https:/);
  expect(ids()).toEqual([`${OLD}-gen2`]);
  expect(read('bascule.env')).toBe(`THE_SECRET=${simulator.token(`${OLD}-gen2`)}\n`);
});

test('a Proxmox token leaves no rights that Proxmox would warn of', async () => {
  const { init, simulator, asRoot, ids } = await openWithToken();
  await init({ replace: 'pve-token' }, { asRoot });
  expect(ids()).toEqual([`${OLD}-gen2`]);
  expect(userConfigWarnings(simulator.world.state)).toEqual([]);
});

test.each([
  [{ 'max-lifetime': 30 * DAY }, 400, 30],
  [{ 'max-lifetime': 30 * DAY }, -1, 30],
  [{ 'require-expiry': 1 }, -1, 365],
  [undefined, 3, 365],
])('a Proxmox token under the policy %j, with %i days left, gets %i days', async (policy, left, days) => {
  const { folder, simulator } = await openWithToken();
  const now = Number(execFileSync('date', ['+%s']));
  const { tokens } = simulator.world.state;
  tokens.get(OLD)!.expire = now + left * DAY;
  runWithPveum(successorTokenScript('pve', OLD), simulator, folder, policy);
  expect((tokens.get(`${OLD}-gen2`)!.expire - now) / DAY).toBeCloseTo(days, 1);
});

test('a Proxmox token that has expired is deleted too, since a new date would revive it', async () => {
  const { doctor, init, simulator, asRoot, ids } = await openWithToken();
  simulator.expireToken(OLD);
  await init({ replace: 'pve-token' }, { asRoot, stopsEarly: true });
  expect(await doctor()).toMatch(/^WARN .*NOT deleted.* pveum user token remove bascule@pve operate$/);
  expect(await init({}, { asRoot })).toMatch(/^ok /);
  expect(ids()).toEqual([`${OLD}-gen2`]);
});

test('a Proxmox token whose name somebody has given to a new token leaves that one alone', async () => {
  const { init, asRoot, ids } = await openWithToken();
  await init({ replace: 'pve-token' }, { asRoot, stopsEarly: true });
  asRoot({ script: `${removeTokenLine('pve', OLD)}\npveum user token add bascule@pve operate` });
  expect(await init({}, { asRoot })).toMatch(/^ok /);
  expect(ids()).toContain(OLD);
});

test('a Proxmox token that was deleted is made again under its name, which is then not revoked', async () => {
  const { config, init, simulator, asRoot, rightsOf } = await openWithToken();
  const rights = rightsOf(OLD);
  asRoot({ script: removeTokenLine('pve', OLD) });
  expect(await init({ replace: 'clusters.off.token' }, { asRoot })).toMatch(/^ok .*refused by/m);
  expect(config().clusters['off']!.token).toBe(simulator.token(OLD));
  expect(rightsOf(OLD)).toEqual(expect.arrayContaining(rights));
});

test('a Proxmox token from a file is taken once, and only if it works as the old one did', async () => {
  const { read, put, init, simulator, asRoot } = await openWithToken();
  const bring = (token: string) => init({ 'pve-token-file': put('new', token) });
  const old = simulator.token(OLD);
  expect(await bring(old.replace('operate', 'gone'))).toContain('does not accept it');
  expect(await bring(simulator.token('bascule@pve!watch'))).toContain('can only read');
  expect(read('bascule.env')).toBe(`THE_SECRET=${old}\n`);
  const printed = asRoot({ script: successorTokenScript('pve', OLD) });
  expect(await bring(printed)).toMatch(/is saved[\s\S]*NOT finished/);
  expect(await bring(printed)).toMatch(/^NOT finished/);
  expect(await bring(old)).toContain('was replaced before');
});
