import { expect, test } from 'vitest';
import { MINUTE } from '../../../src/core/basics/time-units.ts';
import { IS_FULL_RUN, SEED, storyCount } from '../../support/setup/extent.ts';
import { textOf } from './channel.ts';
import { describeScenario, GUESTS, scenarioOf } from './scenario.ts';
import { playOutage } from './story.ts';

// A seed chooses an outage, a version of Proxmox, HA's rules and the behaviour of the person on call. The guests
// write the time into a file every second. The person follows the cards, and restores the lost files.
//
// Afterwards, the test compares the statements on the cards with the files and with what HA did. It also fails if
// advice led to a refusal or to a loss that no plan had named, or if an alert lacks the data for its statements.
// Times may be off by 15 s, and an alert may be 75 s behind the cluster.

test('after a power cut the cards are true, and whoever follows them gets the lost files back', async () => {
  const { violations, confirmed } = await playOutage(scenarioOf(0));
  expect(violations).toEqual([]);
  expect([...confirmed]).toEqual(
    expect.arrayContaining(['copy kept', 'rejoin safe', 'loss', 'downtime', 'file got back']),
  );
});

/** These seeds have every kind of outage, set-up and person, and put every sort of claim to the test. */
const SAMPLE = [1, 2, 3, 77, 82, 95, 174];
/** In this one a job is disabled while its run waits for the absent node. */
const RUN_UNDER_WAY = 225_402_115;
/** In this one the node returns and replicates just before it is fenced, so the failover loses nothing. */
const NOTHING_LOST = 282_740_570;
/** In this one a second failover takes a recovered guest back to its original disks, to which no job leads. */
const BACK_ON_OLD_DISKS = 282_740_500;
/** In this one HA's rule is not strict, and a guest first fails over to a node without its disks. */
const LOOSE_RULE = 354_772_901;
/** In this one a failback is switched off while HA's master is silent. */
const SILENT_MASTER = 152_076_393;
/** In this one the node that would overwrite the lost changes fails too. */
const SENDER_DOWN = 152_076_394;
/** In this one a guest fails back while another keeps the alert open. */
const EARLY_FAILBACK = 240_914_534;

const SORTS_OF_CLAIM = [
  'copy kept',
  'copy to-be-overwritten',
  'copy overwritten',
  'rejoin safe',
  'rejoin unsafe',
  'ha start-elsewhere',
  'ha not-start',
  'ha move-back',
  'loss',
  'downtime',
  'event lost',
  'event fenced',
  'event booted',
  'event rejoined',
  'file got back',
];

const askedFor = process.env['BASCULE_OUTAGES'];
const count = Number(askedFor ?? storyCount(200));

if (askedFor === undefined) {
  test('the cards are true in a sample of outages that tests every sort of claim', async () => {
    const met = new Set<string>();
    const seeds = [
      ...SAMPLE,
      RUN_UNDER_WAY,
      NOTHING_LOST,
      ...(IS_FULL_RUN ? [BACK_ON_OLD_DISKS, SILENT_MASTER, SENDER_DOWN, EARLY_FAILBACK] : []),
    ];
    for (const scenario of seeds.map(scenarioOf)) {
      const { violations, confirmed } = await playOutage(scenario);
      expect.soft(violations, describeScenario(scenario)).toEqual([]);
      for (const sort of confirmed) met.add(sort);
    }
    expect(SORTS_OF_CLAIM.filter((sort) => !met.has(sort))).toEqual([]);
  });

  test('where no job leads to the old disks of a guest, the advice of the card brings it home', async () => {
    const { violations } = await playOutage(scenarioOf(LOOSE_RULE), async (world, { user }) => {
      const { home } = world.scenario;
      const cluster = world.simulator.world;
      const refusal = textOf((await user.types(`node return ${home}`)).card);
      const advice = /only copy of its lost changes\. Copy .* delete them, then \{root\}(replication add .*)/;
      expect(refusal).toMatch(advice);
      const add = advice.exec(refusal)![1]!;
      expect(world.truth.hasGotBack(world.truth.copies.find(({ vmid }) => vmid === GUESTS.notes)!)).toBe(true);

      // Whoever asks for the job too early loses nothing, and is led to the command that deletes the disks.
      const [look = ''] = /storage space .*/.exec(textOf((await user.types(add)).card)) ?? [];
      const [, volid = ''] =
        /pvesm free (\S+-101-\S+)/.exec((await user.types(look)).card.code?.join('\n') ?? '') ?? [];
      cluster.dropVolume(volid, home);
      expect((await user.types(add)).request?.state).toBe('done');
      await world.passes(3 * MINUTE);
      expect((await user.types(`node return ${home}`)).request?.state).toBe('done');
      await world.passes(3 * MINUTE);

      expect(cluster.guest(GUESTS.notes)).toMatchObject({ node: home, running: true });
      expect([...cluster.state.jobs.values()].filter(({ disable }) => disable)).toEqual([]);
      const alerts = await world.running.store.incidents({ states: ['open'] });
      expect(alerts.map(({ kind }) => kind)).not.toContain('failover-cleanup');
    });
    expect(violations).toEqual([]);
  });
}

for (let seed = SEED; seed < SEED + count; seed++) {
  const scenario = scenarioOf(seed);
  test(`the cards are true with ${describeScenario(scenario)}`, async () => {
    expect((await playOutage(scenario)).violations).toEqual([]);
  });
}
