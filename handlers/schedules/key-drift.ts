import { z } from 'zod';
import { fail } from '../../src/core/failure.ts';
import type { KeysSeen } from '../../src/core/github.ts';
import { stamp } from '../../src/core/plan.ts';
import { GRANTS, type Grant, grantSchema, KEPT, QUEUE, readRecords } from '../../src/core/records-kept.ts';
import type { RequestState } from '../../src/core/request.ts';
import { defineSchedule, type Notice, type ScheduleContext } from '../../src/core/schedule.ts';
import { dateTime } from '../../src/core/text/format.ts';
import { changedCard, offersFor, settledCard, strangerCard, type Who } from '../ssh/parts/key-change-cards.ts';
import {
  type Change,
  changesOf,
  holds,
  isKept,
  keptSchema,
  lookAt,
  seenState,
  stateOf,
} from '../ssh/parts/key-changes.ts';
import { queuedSchema } from '../ssh/parts/queue.ts';

export const keyDrift = defineSchedule({
  name: 'key-drift',
  summary: "Compares people's keys on GitHub with the granted ones, and reports every change",
  schedule: '*/30 * * * *',
  budget: 20,
  after: ['ssh sync', 'ssh keep', 'ssh revoke', 'person remove'],
  run: (context) => run(context),
});

const noticeSchema = z.strictObject({
  key: z.string(),
  state: z.string(),
  at: z.number(),
  /** For what it has asked by itself, when, as which request, or why it may not. */
  asked: z
    .strictObject({ for: z.string(), at: z.number(), request: z.string().optional(), refused: z.string().optional() })
    .optional(),
});
type Told = z.infer<typeof noticeSchema>;

/** By person: the notice that stands open, and since when GitHub has not confirmed their keys. */
const memorySchema = z.strictObject({
  told: z.record(z.string(), noticeSchema),
  unsure: z.record(z.string(), z.number()),
});
type Memory = z.infer<typeof memorySchema>;

/** After so long without an answer from GitHub somebody must know that nothing is checked. */
const BLIND = 6 * 3_600_000;
/** After so long it asks once more for what it could not take away. */
const AGAIN = 6 * 3_600_000;

async function run(context: ScheduleContext): Promise<void> {
  const { kept, clock, cluster } = context;
  const memory = memorySchema.safeParse(await context.recall()).data ?? { told: {}, unsure: {} };
  const all = await readRecords(kept, GRANTS, grantSchema);
  const here = all.filter((grant) => grant.cluster === cluster && holds(grant, clock.now()));
  const watch = new Watch(context, memory, await context.people());
  for (const [person, grants] of Map.groupBy(here, ({ person }) => person)) await watch.person(person, grants);
  for (const person of Object.keys(memory.told))
    if (!here.some((grant) => grant.person === person))
      await watch.settle(person, 'they have no SSH access here any more');
  for (const person of Object.keys(memory.unsure))
    if (!here.some((grant) => grant.person === person)) await watch.sure(person);
  refuseBlind(memory, context);
}

/** Nothing is concluded while GitHub does not answer; but not for a day without a word. */
function refuseBlind({ unsure }: Memory, { clock, zone }: ScheduleContext): void {
  const long = Object.entries(unsure).filter(([, since]) => clock.now() - since >= BLIND);
  if (long.length === 0) return;
  fail('unavailable', {
    what: 'GitHub keys are NOT checked now',
    why: `GitHub has not confirmed the keys of ${long.map(([person]) => person).join(', ')} since ${dateTime(Math.min(...long.map(([, since]) => since)), zone)}`,
    next: 'check whether the bot can reach GitHub; a token in the config raises the rate limit',
  });
}

/** One round. What is told is remembered first, so that a restart edits the same notice. */
class Watch {
  readonly #context: ScheduleContext;
  readonly #memory: Memory;
  readonly #people: Awaited<ReturnType<ScheduleContext['people']>>;

  constructor(context: ScheduleContext, memory: Memory, people: Awaited<ReturnType<ScheduleContext['people']>>) {
    this.#context = context;
    this.#memory = memory;
    this.#people = people;
  }

  async person(person: string, grants: readonly Grant[]): Promise<void> {
    const { kept, clock, github } = this.#context;
    const look = await lookAt(grants, this.#people.find(({ id }) => id === person)?.github, github);
    if (look.state === 'unsure') {
      this.#memory.unsure[person] ??= clock.now();
      return this.#remember();
    }
    await this.sure(person);
    if (look.state === 'stranger') {
      const told = await this.#open(person, `stranger ${look.why}`);
      return this.#tell(told, strangerCard(this.#who(person, grants[0]!.login, told), grants, look), person, [
        'revoke',
      ]);
    }
    const changes = changesOf(grants, look.seen);
    if (changes.length === 0)
      return this.settle(person, `${this.#whySame(person, look.seen)}${await this.#waiting(person)}`);
    const entry = await kept.entry(KEPT, person);
    if (isKept(keptSchema.safeParse(entry?.value).data, look.seen))
      return this.settle(person, `the old keys are kept: ${await this.#whoDecided(entry?.run)}`);
    const told = await this.#open(person, seenState(look.seen));
    const say = (note?: string) =>
      this.#tell(told, changedCard(this.#who(person, look.seen.login, told), changes, note), person, [
        'apply',
        'keep',
        'revoke',
      ]);
    await say(await this.#takeAway(person, changes, told, say));
  }

  /** The notice that stands open says how it ended; nothing where there is none. */
  async settle(person: string, why: string): Promise<void> {
    const told = this.#memory.told[person];
    if (!told) return;
    await this.#context.tell({ key: told.key, card: settledCard(this.#who(person, undefined, told), why) });
    delete this.#memory.told[person];
    await this.#remember();
  }

  async sure(person: string): Promise<void> {
    if (this.#memory.unsure[person] === undefined) return;
    delete this.#memory.unsure[person];
    await this.#remember();
  }

  /** The notice of this change: the one that stands, or a new one, and then an older one says so. */
  async #open(person: string, state: string): Promise<Told> {
    const { clock } = this.#context;
    const known = this.#memory.told[person];
    if (known?.state === state) return known;
    if (known) await this.settle(person, 'the keys have changed again, see the newer message');
    const told: Told = { key: `key-drift/${person}/${stamp(clock.now())}`, state, at: clock.now() };
    this.#memory.told[person] = told;
    await this.#remember();
    return told;
  }

  /** Asks to end what its owner took away, where the config wants that: not twice in a row for the same keys and containers. */
  async #takeAway(
    person: string,
    changes: readonly Change[],
    told: Told,
    say: (note: string) => Promise<void>,
  ): Promise<string | undefined> {
    const { clock, defaults, reader } = this.#context;
    const gone = changes.filter(({ removed }) => removed.some(({ refused }) => refused === undefined));
    if (defaults.ssh.removedKeys !== 'apply' || gone.length === 0) return this.#noteOf(told);
    const guests = await reader.guests();
    const running = gone.filter(({ grant }) =>
      guests.some((one) => one.vmid === grant.vmid && one.status === 'running'),
    );
    const keys = running.flatMap(({ grant, removed }) => removed.map((key) => `${grant.vmid} ${key.fingerprint}`));
    const now = { for: stateOf(running.length, keys), at: clock.now() };
    const lately = told.asked?.for === now.for && now.at - told.asked.at < AGAIN;
    if (lately || (await this.#asking(person))) return this.#noteOf(told);
    told.asked = now;
    await this.#remember();
    // Nobody loses access before it is said whose, which key, and why it may have gone.
    await say('The removed keys lose their access now (house.ssh.removedKeys: apply).');
    const { request, refused } = await this.#context.ask('ssh sync', { person, only: 'removals' });
    told.asked = { ...now, ...(request ? { request: request.id } : { refused: refused ?? 'refused' }) };
    await this.#remember();
    return this.#noteOf(told);
  }

  /** What became of what it asked for by itself, in words. */
  async #noteOf({ asked }: Told): Promise<string | undefined> {
    if (asked?.refused !== undefined) return `Old keys were NOT removed automatically: ${asked.refused}`;
    if (asked?.request === undefined) return undefined;
    const ended = await this.#context.requests(['failed', 'in-doubt', 'denied', 'withdrawn', 'expired', 'superseded']);
    const stuck = ended.find(({ id }) => id === asked.request);
    return stuck
      ? `Old keys were NOT removed everywhere: request ${stuck.id}. The bot tries again in some hours.`
      : `Old keys are removed automatically (house.ssh.removedKeys: apply): request ${asked.request}.`;
  }

  async #asking(person: string): Promise<boolean> {
    const open: readonly RequestState[] = ['waiting', 'approved', 'running', 'undoing', 'in-doubt'];
    const requests = await this.#context.requests(open);
    return requests.some(({ command, plan }) => command === 'ssh sync' && plan.target.id === person);
  }

  #whySame(person: string, seen: KeysSeen): string {
    return this.#memory.told[person]?.state === seenState(seen)
      ? 'the new keys were applied'
      : 'GitHub shows the granted keys again';
  }

  /** Containers that did not run when keys were taken away. */
  async #waiting(person: string): Promise<string> {
    const { kept, cluster } = this.#context;
    const places = (await readRecords(kept, QUEUE, queuedSchema))
      .filter(({ kind, grant }) => kind === 'keys' && grant.person === person && grant.cluster === cluster)
      .map(({ grant }) => `CT ${grant.vmid}`);
    return places.length > 0 ? `; in ${places.join(', ')} once it runs` : '';
  }

  async #whoDecided(run: string | undefined): Promise<string> {
    const request = (await this.#context.requests(['done'])).find(({ id }) => id === run);
    return request
      ? `${request.requester} decided that (run ${request.id})`
      : `decided in run ${run ?? 'of an earlier version'}`;
  }

  #who(person: string, login: string | undefined, { at }: Told): Who {
    const name = this.#people.find(({ id }) => id === person)?.name ?? person;
    return { id: person, name, ...(login ? { login } : {}), at, zone: this.#context.zone };
  }

  async #tell(told: Told, card: Notice['card'], person: string, which: Parameters<typeof offersFor>[1]): Promise<void> {
    const { kept, clock, cluster } = this.#context;
    const elsewhere = (await readRecords(kept, GRANTS, grantSchema)).some(
      (grant) => grant.person === person && grant.cluster !== cluster && holds(grant, clock.now()),
    );
    const offers = offersFor(person, which, elsewhere ? cluster : undefined);
    return this.#context.tell({ key: told.key, card, offers });
  }

  #remember(): Promise<void> {
    return this.#context.remember(this.#memory);
  }
}
