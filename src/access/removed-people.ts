import { type Failure, failure } from '../core/failure.ts';
import type { PolicyJudge, PolicyVerdict } from '../core/people/policy.ts';
import { type KeptRecord, removalSchema } from '../core/store/kept-records.ts';
import { asCode, cardText } from '../core/text/card-text.ts';
import { NOT_ALLOWED } from '../core/text/common-words.ts';

interface Identities {
  accountsOf(id: string): Partial<Record<string, string>>;
  currentId(id: string): string;
}

export const YOU_WERE_REMOVED: Failure = failure('forbidden', {
  what: `Access ${NOT_ALLOWED}`,
  why: 'Your access was removed',
  next: cardText`if that is a mistake, ask an admin to readmit you. If no admin is left, run ${asCode('bascule readmit')} on the bot’s machine`,
});

/** Knows whom `person remove` has locked out. It also goes by their accounts, so no edit of the config lets them in. */
export class RemovedPeople {
  readonly #people: Identities;
  #all: readonly { readonly record: KeptRecord; readonly ids: readonly string[] }[] = [];

  constructor(people: Identities) {
    this.#people = people;
  }

  load(records: readonly KeptRecord[]): void {
    this.#all = records.map((record) => ({ record, ids: [record.key, ...removalSchema.parse(record.value).accounts] }));
  }

  get ids(): readonly string[] {
    return this.#all.flatMap(({ ids }) => ids);
  }

  has(id: string): boolean {
    return this.recordsOf(id).length > 0;
  }

  recordsOf(id: string): readonly KeptRecord[] {
    const isTheirs = (other: string) => this.#people.currentId(other) === this.#people.currentId(id);
    return this.#all.filter(({ ids }) => ids.some(isTheirs)).map(({ record }) => record);
  }

  accountsOf(id: string): string[] {
    return Object.entries(this.#people.accountsOf(id)).map((account) => account.join(':'));
  }
}

const DENIED: PolicyVerdict = { answer: 'denied', needs: [], policies: [], why: 'This person’s access was removed.' };

/** Taking the roles away is not enough, since a site's policy may permit something by name, or to everybody. */
export const denyingRemoved = (judge: PolicyJudge, removed: RemovedPeople): PolicyJudge => ({
  ...judge,
  allows: (question) => !removed.has(question.person.id) && judge.allows(question),
  decide: (question) => (removed.has(question.person.id) ? DENIED : judge.decide(question)),
  decideAll: (asked, aspects) => (removed.has(asked.person.id) ? { verdict: DENIED } : judge.decideAll(asked, aspects)),
});
