import type { Config } from '../config/schema.ts';
import { MINUTE, toMs } from '../core/basics/time-units.ts';
import type { CardText } from '../core/chat/card.ts';
import type { Actor } from '../core/chat/chat.ts';
import type { Clock } from '../core/clock.ts';
import { Failed, failure } from '../core/failure.ts';
import type { Log } from '../core/log.ts';
import type { Person } from '../core/people/person.ts';
import type { Enrolment, SecondFactorChecker } from '../core/people/second-factors.ts';
import type { RequestRecord } from '../core/plans/request.ts';
import { FACTOR_RESET_RECORDS } from '../core/store/kept-records.ts';
import type { CodeSender, Store } from '../core/store/store.ts';
import { asCode, cardText } from '../core/text/card-text.ts';
import type { Notices } from '../messages/notices.ts';
import { noticePlaces } from '../messages/places.ts';

export interface SecondFactorParts {
  readonly config: Config;
  readonly factors: SecondFactorChecker;
  readonly store: Store;
  readonly notices: Pick<Notices, 'post'>;
  readonly clock: Clock;
  readonly log: Log;
}

/** A code that was right. It is used up together with its vote; `step` is the TOTP time step for which it was made. */
export type VerifiedCode = CodeSender & { readonly step: number };

/** Asks people for the code of their phone, which whoever took over a chat account does not have. */
export class SecondFactor {
  readonly #parts: SecondFactorParts;
  #isUnreadable = false;

  constructor(parts: SecondFactorParts) {
    this.#parts = parts;
  }

  /** Finds the second factor that counts now: one that was enrolled at the terminal, and not reset since. */
  async enrolled(person: string): Promise<Enrolment | undefined> {
    const found = await this.#parts.factors.enrolled(person);
    return found && !(await this.#wasReset(found)) ? found : undefined;
  }

  /** Throws Failed, with what to do, unless this is the person's current code and the account is not locked. */
  async check(person: Person, actor: Actor, request: RequestRecord, code: string): Promise<VerifiedCode> {
    const { clock, factors, store } = this.#parts;
    const at = clock.now();
    const by: CodeSender = { person: person.id, account: `${actor.platform}:${actor.id}` };
    if (!(await this.enrolled(person.id))) throw notEnrolledError(person.id);
    if (code.trim() === '')
      throw refused('the code is missing', 'This takes a second factor', 'press the button again and type your code');
    // The code is checked first, so that a missing key costs nobody a try. The result is revealed only if a try was left.
    const step = await factors.check(person.id, code, at);
    const attempt = await store.countCodeAttempt(by, at);
    if ('locked' in attempt) throw accountLocked(attempt.locked - at);
    if (step !== undefined) return { ...by, step };
    if (attempt.last === undefined) throw wrongCode();
    // That was the last try, so the account is locked from now on.
    const lockedMs = attempt.last - at;
    await this.#postLockAlarm(request, by, lockedMs);
    throw accountLocked(lockedMs);
  }

  /** Reports what `bascule enrol` did in the audit and the alerts channel, and deletes the second factors that were reset. */
  async tick(): Promise<void> {
    const { clock, config, factors, notices, store } = this.#parts;
    for (const { removed, ...enrolment } of await this.#readTerminalChanges()) {
      const what = removed ? 'removed' : 'enrolled';
      await store.audit([
        {
          at: clock.now(),
          id: `factor:${enrolment.id}`,
          kind: 'factor',
          who: enrolment.person,
          body: { what, by: enrolment.by, at: enrolment.at },
        },
      ]);
      await store.forgetCodeAttempts(enrolment.person);
      const clusterWithAlerts = Object.keys(config.clusters).find(
        (cluster) => noticePlaces(config, cluster).length > 0,
      );
      if (clusterWithAlerts !== undefined) await notices.post(clusterWithAlerts, terminalNotice(enrolment, removed));
      if (removed) await factors.forget(enrolment);
      else await factors.markAudited(enrolment);
    }
    if (this.#isUnreadable) return;
    for (const { key } of await store.keptRecords(FACTOR_RESET_RECORDS)) {
      const found = await factors.enrolled(key);
      if (found && (await this.#wasReset(found))) await factors.forget(found);
    }
  }

  /** If the file of second factors cannot be read, nobody can approve with one, but everything else goes on. */
  async #readTerminalChanges(): ReturnType<SecondFactorChecker['unaudited']> {
    const { factors, log } = this.#parts;
    try {
      const news = await factors.unaudited();
      this.#isUnreadable = false;
      return news;
    } catch (error) {
      if (!this.#isUnreadable) log.error({ error: String(error) }, 'the second factors cannot be read');
      this.#isUnreadable = true;
      return [];
    }
  }

  async #wasReset({ person, id }: Enrolment): Promise<boolean> {
    const reset = await this.#parts.store.keptRecord(FACTOR_RESET_RECORDS, person);
    return reset !== undefined && (reset.value as { readonly enrolment?: unknown }).enrolment === id;
  }

  async #postLockAlarm(request: RequestRecord, { person, account }: CodeSender, ms: number): Promise<void> {
    await this.#parts.notices.post(request.cluster, {
      key: `second-factor/${account}/${this.#parts.clock.now()}`,
      card: {
        title: `WRONG CODES from the account of ${person}: locked for ${inMinutes(ms)}`,
        tone: 'bad',
        lines: [
          'Until then it cannot approve what needs a second factor.',
          `Next: check outside chat whether ${person} typed these codes.`,
          'If it was not them, somebody else uses the account: end its sessions on the platform, then remove it from people: in the config.',
        ],
        details: [`Account ${account.replace(':', ' ')}, last code for request ${request.id}`],
      },
    });
  }
}

const inMinutes = (ms: number): string => `${Math.ceil(ms / toMs(MINUTE))} min`;

const refused = (what: string, why: string, next: CardText): Failed =>
  new Failed(failure('forbidden', { what: `Not counted: ${what}`, why, next }));

export const notEnrolledError = (person: string): Failed =>
  refused(
    'you have no second factor',
    'This takes a second factor',
    cardText`on the bot’s machine, or with somebody who can log in there: ${asCode(`bascule enrol ${person}`)}`,
  );

const wrongCode = (): Failed =>
  refused(
    'the code is wrong',
    'The code does not match, or was used already',
    'press the button again and type what your authenticator app shows then',
  );

const accountLocked = (ms: number): Failed =>
  refused(
    `too many wrong codes, locked for ${inMinutes(ms)}`,
    'Wrong codes came from this account',
    'wait, or enrol again on the bot’s machine; if it was not you, call an admin now, not in chat',
  );

function terminalNotice({ person, id, by }: Enrolment, removed: boolean) {
  return {
    key: `second-factor/${id}/${removed ? 'removed' : 'enrolled'}`,
    card: {
      title: removed ? `Second factor REMOVED: ${person}` : `New second factor: ${person}`,
      tone: 'warning' as const,
      lines: [
        `Done on the bot’s machine, by ${by}.`,
        `Next: if you did not expect this, check outside chat whether ${person} wanted it.`,
      ],
    },
  };
}
