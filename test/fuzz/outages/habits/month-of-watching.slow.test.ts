import { expect, test } from 'vitest';
import { HOUR, MINUTE, toMs } from '../../../../src/core/basics/time-units.ts';
import { IS_FULL_RUN, SEED } from '../../../support/setup/extent.ts';
import { SeededRandom } from '../../requests/seeded-random.ts';
import { STORAGE, scenarioOf } from '../hangs/scenario.ts';
import { FULL_STORAGE, LINE_DROPS, MONTH, momentOf, NAS_SLEEPS, REBOOTS_IN_TURN, SCRATCH_GUEST } from './habits.ts';
import { type Team, withTeam } from './team.ts';
import { setUpToWatch } from './watch-setup.ts';

// This plays one host and two nodes, with and without SSH, using the config, token and node rights that `bascule
// init` produces for `watch`. The line drops and a NAS sleeps every night, and the team declares one at once and the
// other in the morning. The seed adds slow storages and pools for up to six hours, real hangs and failed disks, and a
// power cut ends the month. Each real fault must be posted. Mere slowness may cost a warning only without SSH, and a
// mention only for a pool that stays slow. `BASCULE_DAYS=6` sets the length, and runs all four sites.

const SITES = [
  { name: 'one host without SSH', nodes: 1, hasSsh: false },
  { name: 'two nodes with SSH', nodes: 2, hasSsh: true },
  { name: 'one host with SSH', nodes: 1, hasSsh: true },
  { name: 'two nodes without SSH', nodes: 2, hasSsh: false },
] as const;
const DAYS = Number(process.env['BASCULE_DAYS'] ?? (IS_FULL_RUN ? MONTH : 2));

const SPELLS = [20, 3 * MINUTE, 20 * MINUTE, 2 * HOUR, 6 * HOUR];
const TIMEOUT = { kind: 'answer', status: 596, reason: 'Connection timed out' } as const;
const NAS = { path: new RegExp(`/storage/${STORAGE}/`), alert: new RegExp(`${STORAGE} does NOT ANSWER`) };
const POOL = { path: /pve1\/disks\/(zfs|list)/, alert: /(ZFS|disks) does NOT ANSWER/ };

test.each(DAYS > 2 ? SITES : SITES.slice(0, 2))(
  `in ${DAYS} untidy days on $name, a watching bot costs one alert and one declaration for each habit, and reports each real fault (seed ${SEED})`,
  async ({ name, nodes, hasSsh }) => {
    const random = new SeededRandom(SEED + 2 * nodes + Number(hasSsh));
    const isLate = (SEED + nodes) % 2 === 0;
    const declared = [
      SCRATCH_GUEST,
      FULL_STORAGE,
      { ...LINE_DROPS, isDeclaredAfterwards: isLate },
      { ...NAS_SLEEPS, isDeclaredAfterwards: !isLate },
    ];
    const habits = DAYS > 2 ? [...declared, REBOOTS_IN_TURN] : declared;
    const site = { name, nodes, habits, setUp: (world: Team['world']) => setUpToWatch(world, hasSsh) };
    await withTeam(site, { ...scenarioOf(SEED), hasWebhooks: false }, async (team) => {
      keepBusy(team);
      for (let day = 1; day <= DAYS; day++) {
        // The first two days have one of everything, and later ones are mostly quiet.
        const happens = (onDay: number, share: number) => (day <= 2 ? day === onDay : random.chance(share));
        const length = () => (day === 1 ? 6 * HOUR : random.pick(SPELLS));
        await team.livesUntil(momentOf(day, 1) - 10);
        if (day <= 2 || random.chance(0.3)) await hasSlowSpell(team, NAS, length(), hasSsh);
        for (const hour of [7.6, 8.1]) await team.livesUntil(momentOf(day, hour));
        if (happens(1, 0.15)) await hasSlowSpell(team, POOL, random.pick(SPELLS), hasSsh);
        else if (happens(2, 0.15)) await hangs(team, random.pick([NAS, POOL]));
        if (happens(1, 0.2)) await nasSpinsDown(team);
        if (happens(2, 0.25)) await diskFails(team);
        expect(team.complaints).toEqual([]);
      }
      expect([team.reports, team.declared.size]).toEqual([DAYS, declared.length]);
      expect(await tones(team)).toEqual(['good', 'good']);

      for (const node of team.world.simulator.nodes) await team.world.simulator.unplug(node);
      const { pages } = await team.hears(/NO ANSWER/, () => looks(team, 1, 3, 20, 20));
      expect(pages, 'a power cut').toBeGreaterThan(0);
      expect(team.world.simulator.world.harms.take()).toEqual([]);
    });
  },
);

/** The bot polls after each of these steps of minutes. */
async function looks(team: Team, ...steps: number[]): Promise<void> {
  for (const minutes of steps) await team.livesUntil(team.world.now() + minutes * MINUTE);
}

async function tones({ user }: Team) {
  return [(await user.types('alert list')).card.tone, (await user.types('cluster status')).card.tone];
}

/** Each of these reads takes 45 seconds meanwhile. */
async function isSlow(team: Team, path: RegExp, seconds: number): Promise<void> {
  const { world } = team;
  const began = world.now();
  world.tell(`${path} is slow for ${seconds} s`);
  world.simulator.onRequest({ path, times: Infinity }, { ...TIMEOUT, busyMs: toMs(45) });
  for (const minutes of [0.25, 2, 9, 20, 130, Infinity])
    await team.livesUntil(began + Math.min(minutes * MINUTE, seconds));
  world.simulator.faults.clear();
  await looks(team, 7, 3, 2);
}

/** Without SSH, a slow spell gets a quiet card. That of a pool calls people if it lasts. */
async function hasSlowSpell(team: Team, what: typeof NAS, seconds: number, hasSsh: boolean): Promise<void> {
  const { alerts, mentions, pages } = await team.hears(what.alert, () => isSlow(team, what.path, seconds));
  const cards = what === POOL ? 1 : team.world.simulator.nodes.length;
  expect(alerts, 'a slow spell').toBeLessThanOrEqual(!hasSsh && seconds >= 10 * MINUTE ? cards : 0);
  expect(mentions, 'a slow spell').toBeLessThanOrEqual(Number(!hasSsh && what === POOL && seconds >= HOUR));
  expect(pages, 'a slow spell').toBe(0);
}

/** Some processes always wait for the disks, which shows in the load average. */
function keepBusy({ world }: Team): void {
  const { workers } = world.simulator.world;
  workers.waitingOn = (node) => workers.heldOn(node).length + 1.2;
}

/** The NAS has spun down before each of two lists, and wakes too late for it. Any alert is a complaint. */
async function nasSpinsDown(team: Team): Promise<void> {
  const { simulator } = team.world;
  for (let nap = 0; nap < 2; nap++) {
    const wakes = { ...TIMEOUT };
    simulator.onRequest({ path: NAS.path }, wakes);
    await looks(team, 60);
    expect(simulator.faults.isArmed(wakes), 'the NAS still sleeps').toBe(false);
    await looks(team, 2, 6);
    expect(await tones(team), 'a NAS that has woken').toEqual(['good', 'good']);
  }
}

async function hangs(team: Team, { path, alert }: typeof NAS): Promise<void> {
  const { world, user } = team;
  world.tell(`${path} hangs`);
  world.simulator.onRequest({ path, times: Infinity }, TIMEOUT);
  const { alerts } = await team.hears(alert, () => looks(team, 60, 7, 40, 360));
  expect(alerts, 'a hang').toBe(1);
  const open = await world.running.store.incidents({ states: ['open'] });
  const { id } = open.find(({ key }) => key.startsWith('storage/stalls/'))!;
  expect((await user.types(`alert silence id:${id} reason:known`)).request?.state).toBe('done');
  expect(await tones(team), 'a silenced hang').not.toContain('good');
  if (path === NAS.path) expect((await user.types('backup list')).card.title).not.toMatch(/cannot be read|OVERDUE/);
  world.simulator.faults.clear();
  await looks(team, 2, 11, 2);
}

async function diskFails(team: Team): Promise<void> {
  const node = team.world.simulator.world.node('pve1');
  node.pools = new Map([['local-zfs', 'DEGRADED']]);
  // The failing disk makes the first answer slow.
  team.world.simulator.onRequest({ path: POOL.path }, { ...TIMEOUT });
  const { alerts } = await team.hears(/DEGRADED/, () => looks(team, 15, 2, 4, 4));
  expect(alerts, 'a failed disk').toBe(1);
  node.pools.clear();
  await looks(team, 15, 30);
}
