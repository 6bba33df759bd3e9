import { expect, onTestFinished, test } from 'vitest';
import { untidyWorld, UNTIDY_VMIDS as VMIDS } from '../../../adapters/simulator/cluster/untidy-world.ts';
import { haltGuest } from '../../../adapters/simulator/cluster/world.ts';
import { openShells } from '../../../adapters/simulator/shell/index.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { letTimePass } from '../../support/fakes/small-site.ts';
import { labels } from '../../support/fakes/somebody.ts';
import { openUntidySite } from '../../support/fakes/untidy-site.ts';
import { IS_FULL_RUN } from '../../support/setup/extent.ts';

/**
 * Each row is a failure of the untidy site, and each of its guests a cell. The recovery plan is read first. Then people only
 * press buttons and paste lines, and every guest must come back as the plan has said.
 */

type Way = 'approval' | 'root' | 'after' | 'none';
type Ways = Record<number, Way | 'unknown'>;

const SEEN = { seen: 'its lights are dark' };

async function readPage(world: World): Promise<string> {
  const files = () => [...world.slack.world.files.values()].map(({ content }) => String(content));
  const pages = () => files().filter((text) => text.startsWith('# Recovery plan'));
  const before = pages().length;
  await world.oscar.says('recovery plan');
  await expect.poll(() => pages().length).toBeGreaterThan(before);
  return pages().at(-1) ?? '';
}

function wayIn(words: string): Ways[number] {
  if (/is unknown/.test(words)) return 'unknown';
  if (/needs root/.test(words)) return 'root';
  if (/Once that runs again|bring that back first/.test(words)) return 'after';
  return /with one approval/.test(words) ? 'approval' : 'none';
}

function forecastForNode(page: string, node: string): Ways {
  const part = page.split(/^(?=## )/m).find((one) => one.startsWith(`## If ${node} fails`)) ?? '';
  const waiting = [...part.matchAll(/^- \*\*(?:CT|VM) (\d+) (.*)$/gm)].map(([, vmid, words = '']) => [
    vmid,
    wayIn(words),
  ]);
  const started = [...part.matchAll(/^\*\*(?:CT|VM) (\d+) \S+\*\* \((.*)$/gm)].map(([, vmid, words = '']) => [
    vmid,
    wayIn(words) === 'after' ? 'after' : 'approval',
  ]);
  return Object.fromEntries([...waiting, ...started]);
}

function forecastForPool(page: string, storage: string): Ways {
  const rows = page.matchAll(new RegExp(`^\\| ${storage} on pve2 \\| (.*) \\| (.*) \\|$`, 'gm'));
  return Object.fromEntries(
    [...rows].flatMap(([, guests = '', words = '']) =>
      guests.split(', ').map((one) => [Number.parseInt(one, 10), wayIn(words)]),
    ),
  );
}

const runs = (world: World, vmid: number): boolean => {
  const guest = world.guest(vmid);
  return guest?.running === true && world.simulator.world.node(guest.node).powered;
};

const newestButton = (world: World, label: RegExp): string | undefined =>
  world.slack.world.messages
    .flatMap((message) => (message.deleted ? [] : labels(message)))
    .findLast((one) => label.test(one));

async function pressAndApprove(world: World, label: RegExp): Promise<void> {
  const [last] = await world.store.requests({ limit: 1 });
  await expect
    .poll(async () => newestButton(world, label) ?? letTimePass(world, 0.25, 0.25), { timeout: 30_000, interval: 300 })
    .toBeTypeOf('string');
  const button = newestButton(world, label) ?? '';
  if (button.endsWith('…')) await world.oscar.fills(button, SEEN);
  else await world.oscar.clicks(button);
  await expect
    .poll(async () => (await world.store.requests({ limit: 1 }))[0]?.id, { timeout: 30_000 })
    .not.toBe(last?.id);
  await world.nina.clicks('Approve');
  const stateLater = async () => {
    for (const clock of [world.tasks, world.clock]) clock.passes(3000);
    world.simulator.haRound();
    return (await world.request()).state;
  };
  await expect.poll(stateLater, { interval: 100, timeout: 120_000 }).toMatch(/done|failed/);
  await world.settled();
}

async function pasteRootLines(world: World): Promise<void> {
  const shells = await openShells(world.simulator);
  const clock = setInterval(() => world.tasks.passes(5000), 20);
  onTestFinished(() => clearInterval(clock));
  for (const note of (await world.request()).plan.notes ?? []) {
    const [, node, lines = ''] = /as root on (\w+): (.*)$/.exec(note) ?? [];
    if (node === undefined) continue;
    await world.oscar.reads(lines);
    expect(await shells.type(node, lines), note).toMatchObject({ code: 0, err: '' });
  }
  clearInterval(clock);
  await shells.close();
}

/** Resolves how each of these guests has come back. */
async function bringBack(world: World, vmids: readonly number[], button: RegExp): Promise<Ways> {
  const ways: Ways = Object.fromEntries(vmids.map((vmid) => [vmid, 'none']));
  const note = (way: Way) => {
    for (const vmid of vmids) if (ways[vmid] === 'none' && runs(world, vmid)) ways[vmid] = way;
  };
  await pressAndApprove(world, button);
  note('approval');
  await pasteRootLines(world);
  note('root');
  if (!newestButton(world, /^Recover the guests that waited/)) return ways;
  await letTimePass(world, 1);
  await pressAndApprove(world, /^Recover the guests that waited/);
  note('after');
  await pasteRootLines(world);
  note('root');
  return ways;
}

const disksOf = (world: World) =>
  world.simulator.world.volumes.filter(
    ({ content, volid }) => /images|rootdir/.test(content) && !volid.includes('cloudinit'),
  );

async function expectAsForecast(world: World, forecast: Ways, fail: () => Promise<void>, button: RegExp) {
  const vmids = Object.keys(forecast).map(Number);
  const disks = disksOf(world);
  await fail();
  expect(vmids.filter((vmid) => runs(world, vmid))).toEqual([]);
  const outcome = await bringBack(world, vmids, button).finally(() => {
    if (process.env['BASCULE_STORY'])
      console.log(
        world.oscar
          .sees()
          .filter((text) => !text.startsWith('file '))
          .join('\n\n'),
      );
  });
  if (process.env['BASCULE_STORY']) console.log(JSON.stringify({ forecast, outcome }));
  const promised = vmids.map((vmid) => [vmid, forecast[vmid] === 'unknown' ? outcome[vmid] : forecast[vmid]]);
  expect(outcome).toEqual(Object.fromEntries(promised));
  expect(disks.filter((disk) => !disksOf(world).includes(disk))).toEqual([]);
  return outcome;
}

async function loseNode(world: World, node: string): Promise<Ways> {
  const forecast = forecastForNode(await readPage(world), node);
  const own = [...world.simulator.world.state.guests.values()].filter((guest) => guest.node === node && guest.running);
  expect(Object.keys(forecast).map(Number)).toEqual(expect.arrayContaining(own.map(({ vmid }) => vmid)));
  const fail = async () => {
    await world.simulator.unplug(node);
    await letTimePass(world, 6);
  };
  return expectAsForecast(world, forecast, fail, new RegExp(`^Start guests of ${node} elsewhere`));
}

/** The node boots its guests, and those that were recovered must not be among them. */
async function bringNodeBack(world: World, node: string, outcome: Ways): Promise<void> {
  await world.simulator.plug(node);
  await letTimePass(world, 6, 2);
  const { simulator } = world;
  expect(simulator.nodes.flatMap((name) => [...simulator.world.node(name).strays])).toEqual([]);
  const recovered = Object.keys(outcome)
    .map(Number)
    .filter((vmid) => outcome[vmid] !== 'none');
  expect(recovered.filter((vmid) => world.guest(vmid)?.node === node || !runs(world, vmid))).toEqual([]);
}

/** The pool is gone at a boot, so its guests do not start. */
async function losePool(world: World, storage: string): Promise<Ways> {
  const forecast = forecastForPool(await readPage(world), storage);
  const fail = async () => {
    const cluster = world.simulator.world;
    for (const vmid of Object.keys(forecast)) haltGuest(cluster.guest(Number(vmid))!);
    if (storage === 'local-lvm') cluster.thinPools.setFault('pve2', 'inactive');
    else cluster.node('pve2').exported = new Set([storage]);
    await letTimePass(world, 16, 2);
  };
  return expectAsForecast(world, forecast, fail, /^Recover guests of pve2/);
}

const count = (ways: Ways) =>
  Object.fromEntries([...Map.groupBy(Object.values(ways), String)].map(([way, { length }]) => [way, length]));

const LONG = { timeout: 240_000 };

test('a node fails, and a second one after it has returned', LONG, async () => {
  const world = await openUntidySite();
  const outcome = await loseNode(world, 'pve2');
  expect(count(outcome)).toEqual({ approval: 6, root: 5, none: 4 });
  await bringNodeBack(world, 'pve2', outcome);
  await world.oscar.reads('pve2 keeps the old disks', `vm-${VMIDS.privileged}-disk-0`);
  // Its hook script is missing on the other nodes. The guest that HA had given up runs, and is not named.
  await world.oscar.reads(
    'pve2 is back, 205 build NOT started again',
    '107 shop was down',
    '205 build was restored on',
  );
  await world.oscar.reads('Guest DOWN: 205 build');
  expect(world.oscar.sees().join('\n')).not.toMatch(
    /(?<!back, 205 build )NOT started again|Failover from pve[13]|shop from pve[13]/,
  );
  if (!IS_FULL_RUN) return;
  await bringNodeBack(world, 'pve1', await loseNode(world, 'pve1'));
});

test('a thin pool fails in a running node', LONG, async () => {
  expect(count(await losePool(await openUntidySite(), 'local-lvm'))).toEqual({ approval: 3, root: 3, none: 1 });
});

test.runIf(IS_FULL_RUN)('a ZFS pool fails in a running node', LONG, async () => {
  expect(count(await losePool(await openUntidySite(), 'local-zfs'))).toEqual({ approval: 3, root: 2, none: 2 });
});

test.runIf(IS_FULL_RUN)('the node fails that has the Backup Server and all awkward guests', LONG, async () => {
  const site = untidyWorld('9.3');
  const guests = site.guests?.map((guest) => (guest.vmid === VMIDS.backupServer ? { ...guest, node: 'pve2' } : guest));
  const world = await openUntidySite({ simulator: { world: { ...site, guests } } });
  const outcome = await loseNode(world, 'pve2');
  expect(outcome).toMatchObject({ [VMIDS.backupServer]: 'approval', [VMIDS.protected]: 'after' });
  await bringNodeBack(world, 'pve2', outcome);
});
