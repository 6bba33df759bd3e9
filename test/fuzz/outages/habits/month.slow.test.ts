import { expect, test } from 'vitest';
import { IS_FULL_RUN, SEED } from '../../../support/setup/extent.ts';
import { scenarioOf } from '../hangs/scenario.ts';
import { MONTH, momentOf } from './habits.ts';
import { HOME_LAB, THREE_NODES, TWO_NODES } from './sites.ts';
import { withTeam } from './team.ts';

// This plays what teams do on purpose on one host, two nodes and three nodes, such as keeping a scratch guest or
// switching off the Backup Server by day. The team presses "This is expected…" on the first alert about each habit,
// and says which ones happen regularly. Any further warning, mention or page fails the test, as does a daily report
// that is not green or leaves out an exception. The test of hanging tasks then runs on the same sites with the same
// limits, while the habits go on.
//
// The bot has no node program there, and polls a few times after each change, so a false alarm that lasts only a
// minute or two can be missed. Add a new habit to `habits.ts` and to a site in `sites.ts`.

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
