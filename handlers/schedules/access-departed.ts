import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { type Departure, defineSchedule, type ScheduleContext } from '../../src/core/commands/schedule.ts';
import { unlessFailed } from '../../src/core/failure.ts';
import { type OwnedVm, STEPS_FOR_OWNED_VM } from '../../src/core/people/owned-vms.ts';
import { OPEN_REQUEST_STATES } from '../../src/core/plans/request.ts';
import type { Grant } from '../../src/core/store/kept-records.ts';
import { cardText, commandText, untyped } from '../../src/core/text/card-text.ts';
import { refreshOwnedVms } from '../ssh/accounts/owned-vms.ts';
import { kindAndVmid } from '../ssh/grants/granted-guest.ts';
import { readGrantHistory } from '../ssh/grants/history.ts';
import { otherPlacesOfKeys } from '../ssh/grants/known-findings.ts';
import { pauseSchema } from '../ssh/grants/memories.ts';
import { readHeldAccess } from '../ssh/grants/plan-revoke.ts';
import { nextPause, personNames, requestClosing, whyClosingFailed } from './access/closing.ts';
import { grantsToEnd, hasLeftLongAgo, isRemovalDue } from './access/leavers.ts';

const NAME = 'access-departed';

/** The alert about a person who has left is raised by the bot's check of itself, and stays if this may not act. */
export const accessDeparted = defineSchedule({
  name: NAME,
  summary: 'Ends the SSH grants of a person once every chat confirms that they have left',
  schedule: '* * * * *',
  budget: 200,
  runsWithoutChannel: true,
  isCheck: true,
  // Its first round marks the upgrade.
  runsAtStart: true,
  run: (context) => run(context),
});

const trySchema = pauseSchema.extend({ request: z.string().optional(), why: z.string().optional() });

const leaverSchema = z.object({
  /** By guest and read-only mode. */
  tries: z.record(z.string(), trySchema),
  /** The guests whose grants the bot has asked to end, and what else that disables. */
  guests: z.array(z.string()),
  disabled: z.array(z.string()),
  /** Where else their keys were seen. */
  places: z.string().optional(),
  /** The VMs that they own. */
  vms: z.string().optional(),
});
type Leaver = z.infer<typeof leaverSchema>;

/** `since` is the first round. Until then a leaver could be given a grant on purpose, and such a grant stays. */
const memorySchema = z.object({ since: z.number(), leavers: z.record(z.string(), leaverSchema) });

async function run(context: ScheduleContext): Promise<void> {
  const recalled = await context.recall(memorySchema);
  const memory: z.infer<typeof memorySchema> = { since: recalled?.since ?? context.clock.now(), leavers: {} };
  for (const departure of await context.departures()) {
    const key = `${departure.person}/${departure.at}`;
    const before = recalled?.leavers[key];
    const leaver = structuredClone(before) ?? (await noteLeaver(departure, context));
    const held = await readHeldAccess(context.kept, { person: departure.person, cluster: context.cluster });
    const grants = grantsToEnd(held, { leftAt: departure.at, since: memory.since, now: context.clock.now() });
    await endGrants(grants, leaver, context);
    memory.leavers[key] = leaver;
    const isWorthTelling = leaver.guests.length > 0 || leaver.places !== undefined;
    if (isWorthTelling && !isDeepStrictEqual(leaver, before)) await postEnd(departure, leaver, context);
  }
  if (!isDeepStrictEqual(memory, recalled)) await context.remember(memory);
}

async function noteLeaver({ person, at }: Departure, context: ScheduleContext): Promise<Leaver> {
  const leaver = { tries: {}, guests: [], disabled: [] };
  if (hasLeftLongAgo(at, context.clock.now())) return leaver;
  const login = (await context.people()).find(({ id }) => id === person)?.github;
  const onGithub = login ? await unlessFailed(() => context.github.keys(login, { mayBeEmpty: true })) : undefined;
  const theirs = (await readGrantHistory(context.kept))
    .map(({ grant }) => grant)
    .filter((one) => one.person === person);
  const fingerprints = [
    ...theirs.flatMap((grant) => grant.fingerprints),
    ...(onGithub?.keys ?? []).map((key) => key.fingerprint),
  ];
  const places = await otherPlacesOfKeys(fingerprints, context);
  const { owned } = await refreshOwnedVms(context);
  const isTheirs = (vm: OwnedVm) => vm.person === person || vm.fingerprints.some((one) => fingerprints.includes(one));
  const vms = owned
    .filter(isTheirs)
    .map(({ label }) => label)
    .join(', ');
  return { ...leaver, ...(places !== undefined && { places }), ...(vms && { vms }) };
}

/** Updates `leaver`. */
async function endGrants(grants: readonly Grant[], leaver: Leaver, context: ScheduleContext): Promise<void> {
  const before = leaver.tries;
  const now = context.clock.now();
  const open = grants.length > 0 ? await context.requests(OPEN_REQUEST_STATES) : [];
  leaver.tries = {};
  for (const grant of grants) {
    const key = `${grant.vmid}/${context.isReadOnly}`;
    const last = before[key];
    if (last) leaver.tries[key] = last;
    if (!isRemovalDue(last, open, now)) continue;
    const label = `${kindAndVmid(grant)} ${grant.guest}`;
    const failure = last?.request && (await whyClosingFailed([last.request], last.last, context));
    const { request, refused = failure } = await requestClosing(grant, { locks: true }, context);
    const why = refused && `Not ended yet in ${label}, so the bot tries again: ${refused}`;
    leaver.tries[key] = { ...nextPause(last, now), ...(request && { request: request.id }), ...(why && { why }) };
    if (!request || leaver.guests.includes(label)) continue;
    leaver.guests.push(label);
    leaver.disabled.push(...request.plan.risks.flatMap(({ code, says }) => (code === 'foreign-lines' ? says : [])));
  }
}

async function postEnd(
  { person, at }: Departure,
  { tries, guests, disabled, places, vms }: Leaver,
  context: ScheduleContext,
) {
  const name = (await personNames(context))(person);
  const failures = Object.values(tries).flatMap(({ why }) => why?.split('\n') ?? []);
  const ending = [
    `Bascule ends their grants: ${guests.join(', ')}.`,
    'Open sessions and processes go on. In a guest that is off, the keys are removed after its start.',
  ];
  await context.postNotice({
    key: `${NAME}/${context.cluster}/${person}/${at}`,
    card: {
      title: `SSH access ${guests.length > 0 ? 'ENDS' : 'REMAINS'}: ${name} has left the chat`,
      tone: (places ?? vms) === undefined && failures.length === 0 ? 'plain' : 'warning',
      lines: [
        ...(guests.length > 0 ? ending : []),
        ...[...disabled, ...failures].map(untyped),
        ...(places
          ? [`The nightly check has seen a key of theirs that was added by hand, for ${places}. Delete it there.`]
          : []),
        ...(vms ? [`They keep root in ${vms}. There, ${STEPS_FOR_OWNED_VM}.`] : []),
        cardText`Next: to end their sessions and roles too, ${commandText('person remove', { person })}`,
      ],
      footer: context.cluster,
    },
  });
}
