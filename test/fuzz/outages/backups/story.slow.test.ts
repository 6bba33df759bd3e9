import { expect, test } from 'vitest';
import { SEED, storyCount } from '../../../support/setup/extent.ts';
import { ALERT_KINDS } from './failures.ts';
import { LATE_APPROVAL_RULES } from './late-approvals.ts';
import { describeScenario, scenarioOf } from './scenario.ts';
import { playBackups } from './story.ts';
import { DELETIONS } from './way-back.ts';

// This plays four nights on one node and a simulated Backup Server, with a token that has today's privileges or those
// of an earlier release. A seed chooses two failures, such as a crashed upload, a lost chunk or a failed sync. It
// also chooses whether the server collects garbage, whether failed backups are deleted, and what hinders the bot in
// the third night, such as lost rights or a crash. The test checks that:
//
// - every backup that a card shows as usable can be restored, unless no job of the server has met its bad chunk yet,
//   in any backup;
// - `backup list` shows every intact backup of a guest without known damage, `restore` picks the newest, and `backup
//   delete` warns about the last;
// - a destroy or rollback asks again if the backup on its card vanishes or fails before the approval, and the nightly
//   backup voids no approval;
// - no list calls a backup usable that lacks the VM's system disk, `restore` warns of it, and an excluded data disk
//   raises nothing;
// - after a successful restore of a container's file or folder, names, bytes, owners and modes equal those in the
//   backup;
// - any other restore names the cause of its failure and changes nothing, except for a file whose result says that
//   its owner is unknown;
// - `backup jobs` calls no more guests copied than a filtered sync has brought to a second datastore, also when one
//   stops arriving;
// - each lasting failure has an open alert within 67 minutes, which stays open until the failure is fixed and then
//   ends.
//
// The clock jumps between a few polls, so this does not test how soon an alert comes. A new kind of lasting failure
// also needs an entry in `failures.ts`. The sample in the slow tests fails if it leaves one of these rules untested.

/**
 * These seeds have every kind of token, and put every rule to the test. In 1353, a backup fails its verification and is
 * deleted, without a garbage collection. The last damages one backup twice.
 */
const SAMPLE = [50, 73, 7046, 7125, 1353, 7147, 7152, 225_401_962, 9116];

const RULES = [
  ...Object.keys(ALERT_KINDS).flatMap((sort) => [`${sort} is posted`, `${sort} stays open`]),
  ...DELETIONS.flatMap((one) => [`${one} is quiet with a way back`, `${one} warns without a way back`]),
  ...DELETIONS.map((one) => `quiet ${one} leaves a backup`),
  ...LATE_APPROVAL_RULES,
  'alerts end',
  'backup that only failed verification does not count',
  'damage outlives the deleted backup',
  'damaged backup does not count',
  'excluded data disk raises nothing',
  'excluded disk is named',
  'green file equals its source',
  'green folder equals its source',
  'guest comes from its newest usable backup',
  'guest that stops arriving is not called copied',
  'incomplete backup is marked',
  'last backup is guarded',
  'lost owner is told',
  'refusal has a cause',
  'refused restore changes nothing',
  'skipped folder is told',
  'sound backup is listed',
  'unfinished backup does not count',
  'usable backup',
  'what is called copied can be restored',
];

const askedFor = process.env['BASCULE_OUTAGES'];
const count = Number(askedFor ?? storyCount(200));

if (askedFor === undefined) {
  test('backups and restores are green only on proof, in a sample of stories that tests every rule', async () => {
    const met = new Set<string>();
    for (const scenario of SAMPLE.map(scenarioOf)) {
      const { violations, confirmed } = await playBackups(scenario);
      expect.soft(violations, describeScenario(scenario)).toEqual([]);
      for (const rule of confirmed) met.add(rule);
    }
    expect(RULES.filter((rule) => !met.has(rule))).toEqual([]);
  });
}

for (let seed = SEED; seed < SEED + count; seed++) {
  const scenario = scenarioOf(seed);
  test(`backups and restores are green only on proof with ${describeScenario(scenario)}`, async () => {
    expect((await playBackups(scenario)).violations).toEqual([]);
  });
}
