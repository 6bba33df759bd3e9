import { HOUR, MINUTE } from '../../../../src/core/basics/time-units.ts';
import { ChatUser } from '../chat-user.ts';
import type { OracleReport } from '../oracle.ts';
import { excludeDisk, HINDRANCE_EVENTS, TROUBLE_EVENTS } from './events.ts';
import { approvesLate } from './late-approvals.ts';
import { Oracle } from './oracle.ts';
import { Person } from './person.ts';
import type { Scenario } from './scenario.ts';
import { carriesOutDeletions, considersDeletions } from './way-back.ts';
import { BackupWorld } from './world.ts';

/** The pauses before the polls in which the bot must notice a change. Backups are listed once an hour. */
const PAUSES = [MINUTE, HOUR + 5 * MINUTE, MINUTE];

/** Plays four nights: a good one, one with a trouble, one with two while the bot is hindered, and a good one. */
export async function playBackups(scenario: Scenario): Promise<OracleReport> {
  const world = await BackupWorld.open(scenario);
  const user = new ChatUser(world);
  const oracle = new Oracle(world, user);
  const person = new Person(world, user, oracle);

  async function botWatches({ isHindered } = { isHindered: false }): Promise<void> {
    if (!world.hasBot) return;
    for (const pause of PAUSES) {
      await world.pollsAfter(pause);
      await oracle.checkAlerts({ isInformed: false });
      oracle.checkClaims({ isInformed: false });
    }
    await oracle.checkAlerts({ isInformed: !isHindered });
    oracle.checkClaims({ isInformed: !isHindered });
  }

  async function personGlances(): Promise<void> {
    if (!world.hasBot) return;
    await person.glances();
    oracle.checkClaims({ isInformed: true });
  }

  try {
    const [first, second] = scenario.troubles;
    await world.backsUp();
    if (scenario.hindrance !== 'bot comes late') await world.startBot();
    await world.pollsAfter(MINUTE);

    const includeDisk = excludeDisk(world);
    const mendFirst = await TROUBLE_EVENTS[first](world);
    await world.backsUp(personGlances);
    await botWatches();

    world.tell(`TRUTH ${scenario.hindrance}`);
    const endHindrance = await HINDRANCE_EVENTS[scenario.hindrance](world);
    const mendSecond = await TROUBLE_EVENTS[second](world);
    await world.backsUp(personGlances);
    await botWatches({ isHindered: true });
    world.tell('TRUTH nothing hinders the bot any more');
    await endHindrance();
    await botWatches();

    await world.secondCopy.checkCard(user, oracle);
    if (scenario.excludedDisk) await person.asksAboutExcludedDisk();
    await person.listsBackups();
    if (scenario.deletesFailed && world.deletesFailedBackups()) {
      await botWatches();
      await person.listsBackups();
    }
    if (!scenario.onlyWatches) {
      await person.considersDeleting();
      await person.considersRestoringGuest();
      await person.restores('file');
      await person.restores('folder');
      await considersDeletions(world, user, oracle);
    }
    await personGlances();

    world.tell('TRUTH all is mended');
    await mendFirst();
    await mendSecond();
    includeDisk();
    if (scenario.excludedDisk) await world.pollsAfter(15 * MINUTE);
    await world.backsUp();
    for (const pause of PAUSES) await world.pollsAfter(pause);
    await oracle.checkAllIsWell();
    oracle.checkSkippedFolders();
    if (!scenario.onlyWatches) {
      await carriesOutDeletions(world, user, oracle);
      await approvesLate(world, user, oracle);
    }
    return oracle;
  } finally {
    if (process.env['BASCULE_STORY']) console.log([JSON.stringify(scenario), ...world.transcript].join('\n'));
    await world.close();
  }
}
