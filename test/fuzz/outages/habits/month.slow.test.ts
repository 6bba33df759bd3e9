import { expect, test } from 'vitest';
import { IS_FULL_RUN, SEED } from '../../../support/setup/extent.ts';
import { scenarioOf } from '../hangs/scenario.ts';
import { MONTH, momentOf } from './habits.ts';
import { HOME_LAB, THREE_NODES, TWO_NODES } from './sites.ts';
import { withTeam } from './team.ts';

const DAYS = IS_FULL_RUN ? MONTH : 2;
/** The stories of hanging tasks begin with two such days on two nodes. One host has its month in month-of-watching. */
const SITES = IS_FULL_RUN ? [TWO_NODES, THREE_NODES, HOME_LAB] : [THREE_NODES, HOME_LAB];

test.each(SITES)(
  `on $name, each habit costs at most one alert and one declaration, and the rest of ${DAYS} days is quiet and green`,
  (site) =>
    withTeam(site, scenarioOf(SEED), async (team) => {
      await team.livesUntil(momentOf(DAYS, 19));
      expect(team.complaints).toEqual([]);
      expect(team.reports).toBe(DAYS);
      for (const command of ['alert list', 'cluster status'])
        expect((await team.user.types(command)).card, command).toMatchObject({ tone: 'good' });
    }),
);
