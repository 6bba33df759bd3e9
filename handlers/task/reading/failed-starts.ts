import type { CardText } from '../../../src/core/chat/card.ts';
import type { HaService } from '../../../src/core/cluster/cluster.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { haGaveUp } from '../../../src/core/ha/ha.ts';
import { cardText } from '../../../src/core/text/card-text.ts';
import { guestPart, quoted } from '../../../src/core/text/parts.ts';
import { readTaskError } from './causes-and-log.ts';
import { findTasks } from './find-tasks.ts';
import { outcomeOfTask } from './words.ts';

const MAX_EXPLAINED = 5;

/** Quotes the last start of the guests that HA gave up on, where that failed. */
export async function readFailedStartLines(services: readonly HaService[], context: ReadContext): Promise<CardText[]> {
  const givenUp = services.filter(haGaveUp).slice(0, MAX_EXPLAINED);
  if (givenUp.length === 0 || !context.mayRun('task list')) return [];
  const lines = givenUp.map(async ({ sid, node }): Promise<readonly CardText[]> => {
    const vmid = Number(sid.slice('ct:'.length));
    const { tasks, gaps } = await findTasks([node], { vmid, since: 0 }, context);
    const start = tasks.find(({ type, id }) => id === String(vmid) && (type === 'vzstart' || type === 'qmstart'));
    if (!start) return gaps;
    if (outcomeOfTask(start) !== 'FAILED') return [];
    return [cardText`The start of ${guestPart({ vmid })} failed: ${quoted(await readTaskError(start, context))}`];
  });
  return [...new Set((await Promise.all(lines)).flat())];
}
