import { expect, test } from 'vitest';
import { IS_FULL_RUN, SEED, storyCount } from '../../support/setup/extent.ts';
import { badMomentScenarioOf, describeScenario, nightScenarioOf } from './scenario.ts';
import { playOutage } from './story.ts';

// The power is cut while a disk is being sent, and just after two snapshots, of which one may include RAM. One VM has
// an ISO image of the failed node, and another a cloud-init drive. By the cards' buttons alone, every guest must end
// at home, unless HA's load balancer moves it. It must keep what it wrote since the failover, and its replication
// must run.

/** The first has two nodes, and in the second HA starts the guest whose send was cut. */
const SAMPLE = IS_FULL_RUN ? [7, 2] : [7];

const askedFor = process.env['BASCULE_OUTAGES'];
const fresh = Array.from({ length: Number(askedFor ?? storyCount(20)) }, (_, index) => SEED + index);

for (const scenario of [...(askedFor === undefined ? SAMPLE : []), ...fresh].map(badMomentScenarioOf)) {
  test(`every guest ends at home, with its data and a working replication, with ${describeScenario(scenario)}`, async () => {
    expect((await playOutage(scenario)).violations).toEqual([]);
  });
}

for (const scenario of [...(askedFor === undefined ? [1] : []), ...fresh].map(nightScenarioOf)) {
  test(`no disk is rolled back while nobody answers, with ${describeScenario(scenario)}`, async () => {
    expect((await playOutage(scenario)).violations).toEqual([]);
  });
}
