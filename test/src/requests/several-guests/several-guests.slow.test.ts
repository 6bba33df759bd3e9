import { afterEach, describe, expect, test } from 'vitest';
import { setIdentity } from '../../../../adapters/simulator/cluster/identity.ts';
import type { SimulatedPveVersion } from '../../../../adapters/simulator/cluster/types.ts';
import { DEFAULT_PVE } from '../../../../adapters/simulator/cluster/versions.ts';
import type { RequestState } from '../../../../src/core/plans/request.ts';
import { APPROVAL_NEEDED } from '../../../../src/core/text/common-words.ts';
import { withHeldLocksOnly } from '../../../../src/requests/under-way.ts';
import { accessIn, openSshAccessWorld, REFUSED } from '../../../integration/ssh-access/ssh-access.ts';
import type { World } from '../../../support/fakes/bot-world.ts';

let world: World;
afterEach(() => world.close());
const { grants, jump, keysOf } = accessIn(() => world);

async function open(pve: SimulatedPveVersion = DEFAULT_PVE) {
  world = await openSshAccessWorld({ pve, automations: [], simulator: { speed: 1000 } }, 'ask');
  return world.simulator.faults;
}

/** Oscar types the line or does something else that makes a request. Nina approves it if that is needed. */
async function ask(how: string | (() => Promise<void>)): Promise<string> {
  const count = async () => (await world.store.requests({})).length;
  const before = await count();
  await (typeof how === 'string' ? world.oscar.says(how) : how());
  await world.slack.waitFor(async () => (await count()) > before, 'a new request');
  const { id } = await world.request();
  const card = await world.oscar.reads(`${id} · `);
  if (card.includes(APPROVAL_NEEDED)) await world.nina.clicks('Approve', id);
  else if ((await world.request()).state === 'waiting') await world.oscar.runsIt(id);
  return id;
}

async function ends(id: string, state: RequestState): Promise<string> {
  await world.slack.waitFor(async () => (await world.store.request(id))?.endedAt !== undefined, 'the run to end');
  await world.settled();
  const card = await world.oscar.reads(`${id} · `);
  expect((await world.store.request(id))?.state, card).toBe(state);
  return card;
}

const run = async (how: Parameters<typeof ask>[0], state: RequestState = 'done') => ends(await ask(how), state);
const touched = () => world.writes().map((call) => Number(/\/(\d{3})\b/.exec(call)?.[1]));
const goOn = () => world.oscar.clicks('Go on with the rest');

/** Resolves once the task for this guest is under way. It stays so until the tasks are released. */
async function holdAt(vmid: number, line: string): Promise<string> {
  const isReached = () => touched().includes(vmid);
  world.tasks.hold(isReached);
  const id = await ask(line);
  await world.slack.waitFor(isReached, `the turn of ${vmid}`);
  return id;
}

test('guests are rebooted in turn, and the card says where the run stands', async () => {
  await open();
  const id = await holdAt(120, 'reboot 102,120,200');
  await world.oscar.reads('Now: 120 staging', 'Done: 102 off-query', 'Not begun: 200 docker-staging');
  expect(touched()).toEqual([102, 120]);
  await world.restart();
  world.tasks.release();
  expect(await ends(id, 'done')).toMatch(/Done: reboot[\s\S]*✓ CT 102.*\n✓ CT 120.*\n✓ VM 200/);
  expect(touched()).toEqual([102, 120, 200]);
});

test('a failure stops the rest, finished guests stay, and the rest can be done the next morning', async () => {
  (await open()).onTask({ id: '117' }, { fail: 'out of space' });
  const card = await run('snapshot create 102,117,120,200 before', 'failed');
  expect(card).toMatch(/FAILED, 1 of 4 done[\s\S]*✗ 117 wiki: FAILED\n.*out of space/);
  expect(card).toContain('Not begun: 120 staging, 200 docker-staging');
  expect(touched()).toEqual([102, 117]);
  world.clock.passes(8 * 3_600_000);
  world.tasks.passes(8 * 3_600_000);
  await run(goOn);
  await run(() => world.oscar.clicks('Retry 117'));
  expect(touched()).toEqual([102, 117, 120, 200, 117]);
});

test('a guest that does not run again stops the reboots, and containers and VMs are offered together', async () => {
  await open();
  // Its task succeeds, but its init ends at once.
  let runs = true;
  Object.defineProperty(world.guest(102), 'running', { get: () => runs, set: () => (runs = false) });
  const id = await ask('reboot 102,120,200');
  await world.slack.waitFor(async () => {
    if (!runs) world.clock.passes(20_000);
    return (await world.request()).endedAt;
  }, 'the bot to give up');
  const card = await ends(id, 'failed');
  expect(card).toContain('CT 102 off-query is down');
  expect(card).not.toContain('Retry');
  expect(touched()).toEqual([102]);
  await run(goOn);
  expect(touched()).toEqual([102, 120, 200]);
});

test.each([false, true])('a stop undoes only the current guest (restart of the bot: %s)', async (restarts) => {
  await open();
  const id = await holdAt(117, 'snapshot create 102,117,120 before');
  await world.oscar.clicks('Stop, undo this guest');
  await world.oscar.reads('Finished guests stay');
  if (restarts) await world.restart();
  world.tasks.release();
  const card = await ends(id, 'failed');
  expect(card).toMatch(/Stopped, 1 of 3 done[\s\S]*117 wiki: Stopped, undone[\s\S]*vmid:117,120/);
  expect(touched()).toEqual([102, 117, 117]);
});

test.each<[string, SimulatedPveVersion, () => unknown, RegExp]>([
  [
    'is locked',
    DEFAULT_PVE,
    () => (world.guest(120)!.config['lock'] = 'rollback'),
    /Stopped, nothing changed[\s\S]*rollback/,
  ],
  ['has another uid', DEFAULT_PVE, () => setIdentity(world.simulator.world, world.guest(120)!), /another guest/],
  [
    'has another MAC address and no uid',
    '9.2',
    () => (world.guest(120)!.config['net0'] = 'name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:00:77'),
    /another guest/,
  ],
])('the run ends at a guest that %s by its turn, and undoes nothing', async (_, pve, change, cause) => {
  await open(pve);
  const id = await holdAt(102, 'snapshot create 102,120,200 before');
  change();
  world.tasks.release();
  expect(await ends(id, 'failed')).toMatch(cause);
  expect(touched()).toEqual([102]);
});

test('a setting that somebody changes before the turn of its guest is not overwritten', async () => {
  await open();
  const id = await holdAt(102, 'resize 102,120 cores:3 disk:+1G');
  world.guest(120)!.config['cores'] = 6;
  world.tasks.release();
  expect(await ends(id, 'failed')).toContain('changed the setting cores of CT 120');
  expect(world.guest(120)?.config['cores']).toBe(6);
});

test('an unknown result holds up only its own guest, which is not offered again', async () => {
  (await open()).onRequest({ method: 'POST', path: /117\/status/, times: 9 }, { kind: 'drop' });
  const id = await ask('reboot 102,117,120');
  expect(await ends(id, 'in-doubt')).toMatch(/UNKNOWN, 1 of 3 done[\s\S]*117 wiki: result UNKNOWN/);
  const holders = [102, 117, 120].map((vmid) => world.store.lockHolder([`guest/off/${vmid}`], ''));
  expect(await Promise.all(holders)).toEqual([undefined, id, undefined]);
  const [seenBySchedules] = await withHeldLocksOnly([await world.request()], world.store);
  expect(seenBySchedules?.plan.locks).toEqual(['guest/off/117']);
  await run(goOn);
  expect(touched()).toEqual([102, 117, 120]);
});

test.each([
  ['set 102,115,200 tags:+new onboot:no notes:"+Ask first"', /✓ Changed.*102[\s\S]*✓ Changed.*200/],
  ['resize 120,200,201 cores:3', /Done, 2 with WARNINGS[\s\S]*Restart needed: VM 200[\s\S]*Restart 2 guests/],
  ['backup run 102,120 storage:backups', /102 off-query is backed up.*\n.*120 staging is backed up/],
  ['migrate 120,200 ovh3', /120 staging runs on ovh3[\s\S]*200 docker-staging runs on ovh3/],
])('%s reports the result of each guest', async (line, result) => {
  await open();
  expect(await run(line)).toMatch(result);
});

test('five plain successes share one line, and Details has the result of each', async () => {
  await open();
  const [shown, details] = (await run('set 102,103,115,120,200 tags:+new')).split('Changed: tags of 102');
  expect(shown).toMatch(/Done: 102 off-query, 103 nutrition, 115 matomo, 120 staging, 200 docker-staging/);
  expect(details).toMatch(/Changed: tags of 200/);
});

describe('SSH access', () => {
  const GRANT = 'ssh grant person:@alice vmid:102,103,120';

  test('each grant of one run has its login line, and is extended and revoked by itself', async () => {
    await open();
    const card = await run(GRANT);
    for (const vmid of [102, 103, 120]) expect(card).toContain(`alice-hub@10.1.0.${vmid}`);
    const before = keysOf(120, 'alice-hub');
    await run('ssh extend person:@alice vmid:102 for:2d');
    await run('ssh revoke person:@alice vmid:103');
    expect(keysOf(120, 'alice-hub')).toBe(before);
    expect(keysOf(102, 'alice-hub')).not.toBe(before);
    expect(
      jump()
        .match(/\d+(?=:alice)/g)
        ?.sort(),
    ).toEqual(['102', '120']);
  });

  test('a grant that fails half way is undone, and the one before it stays', async () => {
    (await open()).onSsh({ node: 'ovh2', verb: 'ct.keys.set', mode: 'run' }, REFUSED);
    expect(await run(GRANT, 'failed')).toMatch(/103 nutrition: FAILED, undone[\s\S]*alice-hub@10.1.0.102/);
    expect(await grants()).toMatchObject([{ vmid: 102 }]);
    expect(keysOf(102, 'alice-hub')).toContain('ssh-ed25519');
  });

  test('an undo that fails for the same reason as its step is reported', async () => {
    const faults = await open();
    for (const verb of ['ct.keys.set', 'ct.user.remove']) faults.onSsh({ node: 'ovh2', verb, mode: 'run' }, REFUSED);
    expect(await run(GRANT, 'failed')).toMatch(/partly done[\s\S]*Still there:\nRemoving alice-hub in CT 103 did not/);
  });

  test.each([
    ['failed', REFUSED],
    ['in-doubt', { kind: 'answer', stdout: 'nonsense', code: 0 }],
  ] as const)('access to the others ends although the first container is broken (%s)', async (state, fault) => {
    const faults = await open();
    await run(GRANT);
    faults.onSsh({ node: 'ovh1', verb: 'ct.keys.set', times: 1000 }, fault);
    const id = await ask('ssh revoke person:@alice vmid:102,103,120');
    const card = await ends(id, state);
    expect(card).toContain('2 of 3 done');
    expect(card).toContain(`journalctl -t bascule-node -g ${id}`);
    expect(await grants()).toMatchObject([{ vmid: 102 }]);
    expect(await world.store.lockHolder(['guest/off/120', 'access/off/120'], '')).toBeUndefined();
    expect(await world.store.lockHolder(['guest/off/102'], '')).toBe(state === 'in-doubt' ? id : undefined);
  });
});
