import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { HOUR, toMs } from '../../src/core/basics/time-units.ts';
import { hasElapsed } from '../../src/core/clock.ts';
import { defineSchedule, type ScheduleContext } from '../../src/core/commands/schedule.ts';
import { parseStamp } from '../../src/core/plans/plan.ts';
import { OPEN_REQUEST_STATES } from '../../src/core/plans/request.ts';
import type { Grant } from '../../src/core/store/kept-records.ts';
import { cardText, commandText } from '../../src/core/text/card-text.ts';
import { isGrantActive } from '../ssh/github/key-changes.ts';
import { kindAndVmid } from '../ssh/grants/granted-guest.ts';
import { queuedForGrant, readHeldAccess } from '../ssh/grants/plan-revoke.ts';
import { personNames, requestClosing } from './access/closing.ts';

const NAME = 'access-departed';

/** The alert about a person who has left is raised by the bot's check of itself, and stays if this may not act. */
export const accessDeparted = defineSchedule({
  name: NAME,
  summary: 'Ends the SSH grants of a person once every chat confirms that they have left',
  schedule: '* * * * *',
  budget: 200,
  runsWithoutChannel: true,
  isCheck: true,
  run: (context) => run(context),
});

/** For each person and guest, when the bot last asked. */
const memorySchema = z.record(z.string(), z.number());

/** The bot waits this long after a refusal or a failed run. */
const RETRY_AFTER_MS = toMs(6 * HOUR);

async function run(context: ScheduleContext): Promise<void> {
  const { clock } = context;
  const recalled = (await context.recall(memorySchema)) ?? {};
  const memory: typeof recalled = {};
  for (const { person, at } of await context.departures()) {
    const ending: Grant[] = [];
    for (const grant of await findGrantsToEnd(person, at, context)) {
      const key = `${person}/${grant.vmid}/${context.isReadOnly}`;
      const askedAt = recalled[key];
      const isDue = askedAt === undefined || hasElapsed(RETRY_AFTER_MS, askedAt, clock.now());
      memory[key] = isDue ? clock.now() : askedAt;
      if (isDue && (await requestClosing(grant, true, context)).request) ending.push(grant);
    }
    if (ending.length > 0) await postEnd(person, at, ending, context);
  }
  if (!isDeepStrictEqual(memory, recalled)) await context.remember(memory);
}

/** Lists one grant for each guest. What was granted after the person left was granted in that knowledge, and stays. */
async function findGrantsToEnd(person: string, leftAt: number, context: ScheduleContext): Promise<readonly Grant[]> {
  const { clock, cluster, kept } = context;
  const held = await readHeldAccess(kept, { person, cluster });
  const waiting = held.queued.filter(({ kind }) => kind === 'grant').map(({ grant }) => grant);
  const grants = [...held.grants, ...waiting].filter(
    (grant) =>
      isGrantActive(grant, clock.now()) &&
      parseStamp(grant.from) <= leftAt &&
      queuedForGrant(held, grant)?.kind !== 'revoke',
  );
  if (grants.length === 0) return [];
  const asked = (await context.requests(OPEN_REQUEST_STATES)).filter(
    ({ actor, options }) => actor.id === NAME && options['person'] === person,
  );
  const byGuest = new Map(grants.map((grant) => [String(grant.vmid), grant]));
  for (const { options } of asked) byGuest.delete(options['vmid'] ?? '');
  return [...byGuest.values()];
}

/** If a request fails later, its own card says so. */
async function postEnd(person: string, leftAt: number, grants: readonly Grant[], context: ScheduleContext) {
  const name = (await personNames(context))(person);
  await context.postNotice({
    key: `${NAME}/${context.cluster}/${person}/${leftAt}`,
    card: {
      title: `SSH access ENDS: ${name} has left the chat`,
      tone: 'plain',
      lines: [
        `Bascule ends their grants: ${grants.map((grant) => `${kindAndVmid(grant)} ${grant.guest}`).join(', ')}.`,
        'Open sessions and processes go on. In a guest that is off, the keys are removed after its start.',
        cardText`Next: to end their sessions and roles too, ${commandText('person remove', { person })}`,
      ],
      footer: context.cluster,
    },
  });
}
