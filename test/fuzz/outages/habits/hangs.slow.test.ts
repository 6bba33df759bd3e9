import { expect, test } from 'vitest';
import { IS_FULL_RUN, SEED, storyCount } from '../../../support/setup/extent.ts';
import type { Question } from '../hangs/ground-truth.ts';
import { describeTrouble, type Scenario, scenarioOf, type Trouble } from '../hangs/scenario.ts';
import { Story, TROUBLES_AT } from '../hangs/story.ts';
import { SERVER_SLEEPS_BY_DAY } from './habits.ts';
import { ONE_HOST, type Site, THREE_NODES, TWO_NODES } from './sites.ts';
import { withTeam } from './team.ts';

/** Each of these troubles lies close to an exception of its site. */
const SAMPLE: readonly [Site, Trouble[], Question[]][] = [
  [
    ONE_HOST,
    [
      { task: 'snapshot backup', way: 'never begins' },
      { task: 'sync', way: 'hangs' },
    ],
    ['backup', 'server job'],
  ],
  [TWO_NODES, [{ task: 'startall', way: 'hangs' }, { loss: 'backups of one guest vanish' }], ['guest', 'backup']],
  [
    THREE_NODES,
    [
      { task: 'replication', way: 'hangs' },
      { task: 'HA start', way: 'hangs' },
    ],
    ['replica', 'guest'],
  ],
];

function canHappenOn({ nodes, habits }: Site, trouble: Trouble): boolean {
  // The troubles begin by day, when nothing can be deleted from a sleeping server.
  if ('loss' in trouble) return !habits.includes(SERVER_SLEEPS_BY_DAY);
  // Without the standby node, that reboot would cost the quorum, and HA would reset the last node.
  if (trouble.task === 'startall') return nodes < 3;
  if (trouble.task === 'HA start') return nodes === 3;
  return nodes > 1 || !['move', 'replication'].includes(trouble.task);
}

function testStory(site: Site, scenario: Scenario, mustBeTold: readonly Question[] = []): void {
  const troubles = scenario.troubles.map(describeTrouble).join(', ');
  test(`the exceptions on ${site.name} hide no fault, with seed ${scenario.seed}: ${troubles}`, () =>
    withTeam(site, scenario, async (team) => {
      await team.livesUntil(TROUBLES_AT);
      expect.soft(team.complaints).toEqual([]);
      expect(team.declared.size).toBeGreaterThan(2);
      const story = new Story(team.world, team.user, team);
      await story.play();
      expect(story.oracle.violations).toEqual([]);
      for (const question of mustBeTold) expect(story.oracle.confirmed).toContain(`${question} is told`);
    }));
}

const askedFor = process.env['BASCULE_OUTAGES'];
const count = Number(askedFor ?? storyCount(44));

for (const [site, sample, questions] of SAMPLE) {
  if (askedFor === undefined && (IS_FULL_RUN || site !== THREE_NODES))
    testStory(site, { ...scenarioOf(site.nodes), troubles: sample }, questions);
  for (let seed = SEED; seed < SEED + count; seed++) {
    const scenario = scenarioOf(seed);
    const troubles = scenario.troubles.filter((trouble) => canHappenOn(site, trouble));
    if (troubles.length > 0) testStory(site, { ...scenario, troubles });
  }
}
