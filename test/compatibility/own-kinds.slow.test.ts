import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { demoWorld } from '../../adapters/simulator/cluster/demo-world.ts';
import type { Bot } from '../../src/bot.ts';
import { applyExceptions } from '../../src/core/alerts/exceptions.ts';
import type { Incident } from '../../src/core/alerts/incident.ts';
import type { Store } from '../../src/core/store/store.ts';
import { OPS, type World } from '../support/fakes/bot-world.ts';
import { letTimePass } from '../support/fakes/small-site.ts';
import { openTestWorld } from '../support/fakes/test-world.ts';
import { openTempFolder } from '../support/temp-folder.ts';
import { hasHistory, LAST_OF_FORMAT_8 } from './released-commits.ts';
import { startRelease } from './start-release.ts';

/** The real 0.14.0 raises the three alerts that it gave the kinds of others. Then today's bot takes over its store. */

const KEYS = ['guest/117/backup-test', 'backup-mounts', 'guest/104/failover'];
const TEN_MINUTES = 10;

const theThree = async (store: Store): Promise<Incident[]> => {
  const open = await store.incidents({ states: ['open'] });
  return KEYS.flatMap((key) => open.filter(({ news }) => news.some(({ incident }) => incident === key)));
};

/** Oscar types a line and confirms it. Meanwhile no guest that is new starts. */
async function carryOut(world: World, store: Store, line: string): Promise<void> {
  const known = new Set(world.simulator.world.state.guests.keys());
  const newest = async () => (await store.requests({ limit: 1 }))[0];
  const before = (await newest())?.id;
  await world.oscar.says(line);
  await expect.poll(async () => (await newest())?.id, { message: line }).not.toBe(before);
  await world.oscar.runsIt((await newest())!.id);
  world.tasks.hold(() => {
    for (const guest of world.simulator.world.state.guests.values())
      if (!known.has(guest.vmid)) guest.startFails = 'lxc_init: Failed to run lxc.hook.pre-start';
    return false;
  });
  await expect.poll(async () => (await newest())?.state, { timeout: 60_000 }).toMatch(/done|failed/);
}

async function raiseAll(world: World, bot: Bot, store: Store): Promise<void> {
  const old = Object.create(world, { bot: { value: bot } }) as World;
  await letTimePass(old, 40, TEN_MINUTES);
  await carryOut(world, store, 'backup test 117');
  world.guest(110)!.config['mp0'] = 'local-zfs:subvol-110-disk-1,mp=/srv,size=8G';
  const { resources } = world.simulator.world.state.ha;
  resources.set('ct:104', { ...resources.get('ct:103')!, sid: 'ct:104' });
  await letTimePass(old, 90, TEN_MINUTES);
}

const DECLARATIONS: Readonly<Record<string, (alerts: readonly Incident[]) => readonly string[]>> = {
  open: () => [],
  accepted: (alerts) => alerts.map(({ id }) => `alert silence id:${id} reason:known`),
  silenced: () =>
    ['kind:backup-verify-failed', 'kind:system-disk-left-out', 'vmid:104'].map(
      (what) => `alert silence ${what} for:3d`,
    ),
};

test.runIf(hasHistory).for(Object.keys(DECLARATIONS))(
  'alerts that are %s stay so, and nothing is posted again',
  async (state) => {
    const { folder } = openTempFolder();
    const spec = demoWorld();
    spec.ha = [{ sid: 'ct:103', state: 'started' }];
    spec.haRules = [...(spec.haRules ?? []), { name: 'db', nodes: 'ovh2:2,ovh4:1', resources: 'ct:104', strict: true }];
    spec.backupJobs = spec.backupJobs?.map((job) => ({ ...job, vmid: 'all' }));
    const store = { file: join(folder, 'bascule.sqlite') } as never;
    const world = await openTestWorld({ watch: true, automations: [], store, simulator: { speed: 1, world: spec } });
    world.simulator.backups.addRunOfEachJob();
    const standing = async (of: Store) => (await theThree(of)).map(({ id, heldFor }) => [id, heldFor]);

    let before: unknown;
    await world.restart(async () => {
      rmSync(folder, { recursive: true });
      mkdirSync(folder);
      const old = await startRelease(LAST_OF_FORMAT_8, world);
      try {
        await raiseAll(world, old.bot, old.store);
        const alerts = await theThree(old.store);
        expect(alerts.map(({ kind }) => kind)).toEqual([
          'backup-verify-failed',
          'system-disk-left-out',
          'ha-move-failing',
        ]);
        for (const line of DECLARATIONS[state]!(alerts)) await carryOut(world, old.store, line);
        await old.bot.incidents.tick();
        await old.bot.outbox.settled();
        before = await standing(old.store);
      } finally {
        await old.bot.stop();
      }
    });

    const posts = world.slack.messages(OPS).length;
    await letTimePass(world, 90, TEN_MINUTES);
    const alerts = await theThree(world.store);
    expect(alerts.map(({ kind }) => kind)).toEqual(['backup-test-failed', 'mount-not-backed-up', 'ha-may-not-start']);
    expect(await standing(world.store)).toEqual(before);
    const exceptions = await world.bot.incidents.exceptions('off');
    expect(alerts.map((alert) => applyExceptions(exceptions, alert) !== undefined)).toEqual(
      KEYS.map(() => state !== 'open'),
    );
    expect(
      world.slack
        .messages(OPS)
        .slice(posts)
        .map((one) => world.slack.visibleText(one)),
    ).toEqual([]);
  },
);
