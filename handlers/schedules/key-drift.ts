import type { z } from 'zod';
import { defineSchedule, type Notice, type ScheduleContext } from '../../src/core/commands/schedule.ts';
import { fail, unlessFailed } from '../../src/core/failure.ts';
import type { FetchedGithubKeys } from '../../src/core/people/github.ts';
import { OWNED_VMS_MEMORY, ownedVmsSchema } from '../../src/core/people/owned-vms.ts';
import { formatStamp } from '../../src/core/plans/plan.ts';
import { describeRequestState, OPEN_REQUEST_STATES } from '../../src/core/plans/request.ts';
import {
  GRANT_RECORDS,
  type Grant,
  grantSchema,
  IGNORED_KEY_CHANGE_RECORDS,
  QUEUED_GRANT_RECORDS,
  readRecords,
} from '../../src/core/store/kept-records.ts';
import { formatIsoDateTime } from '../../src/core/text/format.ts';
import {
  accountTakeoverCard,
  holderCard,
  type KeyChangeSubject,
  keyChangeOffers,
  keysChangedCard,
  keysOutdatedCard,
  keysResolvedCard,
  noKeyCard,
  noKeyLine,
  otherPlacesLine,
  ownedVmsLine,
} from '../ssh/github/key-change-cards.ts';
import {
  distinctChangedKeys,
  findKeyChanges,
  type GrantKeyChange,
  hashGithubKeys,
  isCoveredByKeepDecision,
  isGrantActive,
  keepDecisionSchema,
  lookUpGrantedKeys,
} from '../ssh/github/key-changes.ts';
import { kindAndVmid, mayBeGrantedGuest } from '../ssh/grants/granted-guest.ts';
import { keyDriftMemorySchema, otherPlacesOfKeys } from '../ssh/grants/known-findings.ts';
import { isPerhapsRevoked } from '../ssh/grants/perhaps-revoked.ts';
import { queuedAccessSchema } from '../ssh/grants/queue.ts';
import {
  canKeepOldKeys,
  changesToApply,
  doubtfulHolders,
  dueRemoval,
  type Holder,
  hasKey,
  unconfirmedTooLong,
} from './key-drift/decisions.ts';
import { checkVmOwners } from './key-drift/vm-owners.ts';

export const keyDrift = defineSchedule({
  name: 'key-drift',
  summary: "Compares people's keys on GitHub with the granted ones, reports every change and removes deleted keys",
  schedule: '*/30 * * * *',
  budget: 20,
  runsWithoutChannel: true,
  after: ['ssh sync', 'ssh keep', 'ssh revoke', 'person remove', 'vm create'],
  run: (context) => run(context),
});

type Memory = z.infer<typeof keyDriftMemorySchema>;
type OpenNotice = Memory['told'][string];

async function run(context: ScheduleContext): Promise<void> {
  const { kept, clock, cluster } = context;
  const memory = (await context.recall(keyDriftMemorySchema)) ?? { told: {}, unsure: {} };
  const all = await readRecords(kept, GRANT_RECORDS, grantSchema);
  const here = all.filter((grant) => grant.cluster === cluster && isGrantActive(grant, clock.now()));
  await checkVmOwners(here, context);
  const check = new KeyCheck(context, memory, await context.people());
  const holders: Holder[] = [];
  for (const [person, grants] of Map.groupBy(here, ({ person }) => person))
    holders.push(await check.lookUp(person, grants));
  const doubtful = doubtfulHolders(holders);
  for (const holder of holders) await check.checkPerson(holder, doubtful.includes(holder));
  for (const person of Object.keys(memory.told))
    if (!here.some((grant) => grant.person === person))
      await check.resolve(person, 'they have no SSH access here any more');
  for (const person of Object.keys(memory.unsure))
    if (!here.some((grant) => grant.person === person)) await check.forgetSilence(person);
  failIfGitHubStaysSilent(memory, context);
}

interface Difference {
  readonly person: string;
  readonly seen: FetchedGithubKeys;
  readonly changes: readonly GrantKeyChange[];
  /** The current grants that have no key. */
  readonly keyless: readonly Grant[];
  readonly isDoubtful: boolean;
}

const MOST_GONE =
  'GitHub shows no keys for most people at once, which may be its error. So the bot removes none by itself.';

/** Nothing is concluded while GitHub does not answer, but that must not go on for a day without a word. */
function failIfGitHubStaysSilent({ unsure }: Memory, { clock, zone }: ScheduleContext): void {
  const overdue = unconfirmedTooLong(unsure, clock.now());
  if (overdue.length === 0) return;
  const people = overdue.map(([person]) => person).join(', ');
  const earliest = Math.min(...overdue.map(([, since]) => since));
  fail('unavailable', {
    what: 'GitHub keys are NOT checked now',
    why: `GitHub has not confirmed the keys of ${people} since ${formatIsoDateTime(earliest, zone)}`,
    next: 'check whether the bot can reach GitHub; a token in the config raises the rate limit',
  });
}

/** One round of the check. A notice is remembered before it is posted, so that a restart edits the same one. */
class KeyCheck {
  readonly #context: ScheduleContext;
  readonly #memory: Memory;
  readonly #people: Awaited<ReturnType<ScheduleContext['people']>>;

  constructor(context: ScheduleContext, memory: Memory, people: Awaited<ReturnType<ScheduleContext['people']>>) {
    this.#context = context;
    this.#memory = memory;
    this.#people = people;
  }

  async lookUp(person: string, grants: readonly Grant[]): Promise<Holder> {
    const login = this.#people.find(({ id }) => id === person)?.github;
    return { person, grants, answer: await lookUpGrantedKeys(grants, login, this.#context.github) };
  }

  async checkPerson({ person, grants, answer }: Holder, isDoubtful: boolean): Promise<void> {
    const { kept, clock } = this.#context;
    if (answer.state === 'unsure') {
      this.#memory.unsure[person] ??= clock.now();
      return this.#remember();
    }
    await this.forgetSilence(person);
    if (answer.state === 'stranger') {
      const notice = await this.#openNotice(person, `stranger ${answer.why}`);
      // A person is checked only if they have a grant.
      const who = this.#who(person, grants[0]!.login, notice);
      return this.#post(notice, accountTakeoverCard(who, grants, answer), person, ['revoke']);
    }
    const found = findKeyChanges(grants, answer.seen);
    const keyless = grants.filter((grant) => !hasKey(grant));
    if (keyless.length === 0) {
      if (found.length === 0)
        return this.resolve(
          person,
          `${this.#whySame(person, answer.seen)}${await this.#queuedNote(person)}`,
          answer.seen,
        );
      const entry = await kept.entry(IGNORED_KEY_CHANGE_RECORDS, person);
      if (isCoveredByKeepDecision(keepDecisionSchema.safeParse(entry?.value).data, answer.seen))
        return this.resolve(person, `the old keys are kept: ${await this.#whoDecided(entry?.run)}`);
    }
    const changes = await this.#withoutPerhapsRevoked(found);
    if (changes.length + keyless.length === 0)
      return this.resolve(person, 'the granted keys are no longer in their guests');
    await this.#report({ person, changes, keyless, seen: answer.seen, isDoubtful });
  }

  async #report({ person, changes, keyless, seen, isDoubtful }: Difference): Promise<void> {
    const notice = await this.#openNotice(person, hashGithubKeys(seen));
    const withdrawn = distinctChangedKeys(changes, 'removed').flatMap((key) => (key.refused ? [] : key.fingerprint));
    notice.withdrawn = [...new Set([...(notice.withdrawn ?? []), ...withdrawn])];
    notice.hasNewKeys ||= changes.some(({ added }) => added.length > 0);
    notice.isDoubtful ||= isDoubtful;
    await this.#remember();
    const who = this.#who(person, seen.login, notice);
    const warnings = [
      ...(notice.isDoubtful && withdrawn.length > 0 ? [MOST_GONE] : []),
      ...(keyless.length > 0 ? [noKeyLine(who.name, keyless)] : []),
      ...(await this.#linesOfOtherPlaces(notice.withdrawn)),
    ];
    await this.#tellHolder(notice, who, keyless);
    if (changes.length === 0) return this.#post(notice, noKeyCard(who, warnings), person, ['revoke']);
    const post = (note?: string) => {
      const isRemoving = notice.asked !== undefined && notice.asked.refused === undefined;
      const keep = canKeepOldKeys(changes, isRemoving) ? (['keep'] as const) : [];
      return this.#post(notice, keysChangedCard(who, changes, note, warnings), person, ['apply', ...keep, 'revoke']);
    };
    await post(await this.#removeDeletedKeys(person, changes, notice, post));
  }

  async #linesOfOtherPlaces(deleted: readonly string[]): Promise<readonly string[]> {
    const places = await otherPlacesOfKeys(deleted, this.#context);
    const { owned = [] } = (await this.#context.recall(ownedVmsSchema, OWNED_VMS_MEMORY)) ?? {};
    const vms = owned.filter(({ fingerprints }) => fingerprints.some((one) => deleted.includes(one)));
    return [
      ...(places === undefined ? [] : [otherPlacesLine(places)]),
      ...(vms.length === 0 ? [] : [ownedVmsLine(vms.map(({ label }) => label))]),
    ];
  }

  /** They may not read the channel of the alerts, so they are told once where their grant was asked for. */
  async #tellHolder(notice: OpenNotice, who: KeyChangeSubject, [grant]: readonly Grant[]): Promise<void> {
    if (!grant || notice.isTold) return;
    await this.#context.tellPerson(who.id, { key: `${notice.key}/holder`, card: holderCard(who), below: grant.id });
    notice.isTold = true;
    await this.#remember();
  }

  /** The access check reports such grants. Applying new keys to one would give the access back. */
  async #withoutPerhapsRevoked(changes: readonly GrantKeyChange[]): Promise<readonly GrantKeyChange[]> {
    const context = this.#context;
    if (!context.storeDoubt) return changes;
    const guests = await unlessFailed(() => context.reader.guests());
    const standing: GrantKeyChange[] = [];
    for (const change of changes) {
      const guest = guests?.find((one) => one.status === 'running' && mayBeGrantedGuest(one, change.grant));
      if (!guest || !(await unlessFailed(() => isPerhapsRevoked(change.grant, guest, context)))) standing.push(change);
    }
    return standing;
  }

  /** Rewrites the person's open notice, if there is one, to say how it ended. */
  async resolve(person: string, why: string, seen?: FetchedGithubKeys): Promise<void> {
    const notice = this.#memory.told[person];
    if (!notice) return;
    const deleted = notice.withdrawn?.filter((one) => !seen?.keys.some(({ fingerprint }) => fingerprint === one));
    await this.#context.postNotice({
      key: notice.key,
      card: keysResolvedCard(this.#who(person, undefined, notice), why, await this.#linesOfOtherPlaces(deleted ?? [])),
    });
    delete this.#memory.told[person];
    await this.#remember();
  }

  async forgetSilence(person: string): Promise<void> {
    if (this.#memory.unsure[person] === undefined) return;
    delete this.#memory.unsure[person];
    await this.#remember();
  }

  /** Returns the notice of this change: the open one, or a new one, to which an older one then points. */
  async #openNotice(person: string, state: string): Promise<OpenNotice> {
    const { clock } = this.#context;
    const known = this.#memory.told[person];
    if (known?.state === state) return known;
    if (known)
      await this.#context.postNotice({ key: known.key, card: keysOutdatedCard(this.#who(person, undefined, known)) });
    const notice: OpenNotice = {
      key: `key-drift/${person}/${formatStamp(clock.now())}`,
      state,
      at: clock.now(),
      ...(known?.isTold && { isTold: true }),
    };
    this.#memory.told[person] = notice;
    await this.#remember();
    return notice;
  }

  /**
   * Asks to remove the keys that their owner deleted on GitHub, where the config wants that, and returns the note for the
   * card. It does not ask twice in a row for the same keys and containers.
   */
  async #removeDeletedKeys(
    person: string,
    changes: readonly GrantKeyChange[],
    notice: OpenNotice,
    post: (note: string) => Promise<void>,
  ): Promise<string | undefined> {
    const { clock, defaults, isReadOnly, reader } = this.#context;
    const { removedKeys } = defaults.ssh;
    const gone = changesToApply(changes, { removedKeys, isReadOnly, isDoubtful: notice.isDoubtful });
    if (gone.length === 0) return this.#noteOf(notice);
    const removal = dueRemoval(gone, await reader.guests(), notice.asked, clock.now());
    if (!removal) return this.#noteOf(notice);
    const open = await this.#context.requests(OPEN_REQUEST_STATES);
    const sync = open.find(({ command, plan }) => command === 'ssh sync' && plan.target.id === person);
    if (sync) return `Old keys are not removed yet: request ${sync.id} (${describeRequestState(sync)}) must end first.`;
    notice.asked = removal;
    await this.#remember();
    // Nobody loses access before a card has said whose key it is, which one, and why it may have gone.
    await post('The removed keys lose their access now (house.ssh.removedKeys: apply).');
    const { request, refused } = await this.#context.requestCommand('ssh sync', { person, only: 'removals' });
    if (request) notice.asked = { ...removal, request: request.id };
    else notice.asked = { ...removal, refused: refused ?? 'refused' };
    await this.#remember();
    return this.#noteOf(notice);
  }

  /** Says in words what became of the removal that the bot asked for by itself. */
  async #noteOf({ asked }: OpenNotice): Promise<string | undefined> {
    if (asked?.refused !== undefined) return `Old keys were not removed automatically: ${asked.refused}`;
    if (asked?.request === undefined) return undefined;
    const ended = await this.#context.requests(['failed', 'in-doubt', 'denied', 'withdrawn', 'expired', 'superseded']);
    const stuck = ended.find(({ id }) => id === asked.request);
    if (stuck) return `Old keys were not removed everywhere: request ${stuck.id}. The bot tries again in some hours.`;
    return `Old keys are removed automatically (house.ssh.removedKeys: apply): request ${asked.request}.`;
  }

  #whySame(person: string, seen: FetchedGithubKeys): string {
    const notice = this.#memory.told[person];
    if (notice?.state !== hashGithubKeys(seen)) return 'GitHub shows the granted keys again';
    return notice.hasNewKeys ? 'the new keys were applied' : 'the keys that GitHub no longer shows were removed';
  }

  /** Names the containers that did not run when keys were removed. */
  async #queuedNote(person: string): Promise<string> {
    const { kept, cluster } = this.#context;
    const places = (await readRecords(kept, QUEUED_GRANT_RECORDS, queuedAccessSchema))
      .filter(({ kind, grant }) => kind === 'keys' && grant.person === person && grant.cluster === cluster)
      .map(({ grant }) => `${kindAndVmid(grant)}`);
    if (places.length === 0) return '';
    return `; in ${places.join(', ')} once it runs`;
  }

  async #whoDecided(run: string | undefined): Promise<string> {
    const request = (await this.#context.requests(['done'])).find(({ id }) => id === run);
    if (request) return `${request.requester} decided that (run ${request.id})`;
    return `decided in run ${run ?? 'of an earlier version'}`;
  }

  #who(person: string, login: string | undefined, { at }: OpenNotice): KeyChangeSubject {
    const name = this.#people.find(({ id }) => id === person)?.name ?? person;
    const who = { id: person, name, at, zone: this.#context.zone };
    return login ? { ...who, login } : who;
  }

  async #post(
    notice: OpenNotice,
    card: Notice['card'],
    person: string,
    buttons: Parameters<typeof keyChangeOffers>[1],
  ): Promise<void> {
    const { kept, clock, cluster } = this.#context;
    const elsewhere = (await readRecords(kept, GRANT_RECORDS, grantSchema)).some(
      (grant) => grant.person === person && grant.cluster !== cluster && isGrantActive(grant, clock.now()),
    );
    const offers = keyChangeOffers(person, buttons, elsewhere ? cluster : undefined);
    return this.#context.postNotice({ key: notice.key, card, offers });
  }

  #remember(): Promise<void> {
    return this.#context.remember(this.#memory);
  }
}
