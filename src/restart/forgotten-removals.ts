import type { People } from '../access/people.ts';
import type { BasicParts } from '../config/basic-parts.ts';
import type { ShownCard } from '../core/chat/chat.ts';
import { REMOVAL_RECORDS } from '../core/store/kept-records.ts';
import { cardText, commandText } from '../core/text/card-text.ts';
import { readDecisionFooter } from '../messages/decision-footer.ts';
import type { Notices } from '../messages/notices.ts';
import type { Removals } from '../requests/removals.ts';

export interface ForgottenRemovalsParts extends Pick<BasicParts, 'clock' | 'config' | 'store'> {
  readonly people: Pick<People, 'nameOf' | 'removed'>;
  readonly notices: Pick<Notices, 'post'>;
  readonly removals: Pick<Removals, 'load'>;
}

/**
 * Locks those people out again whose removal only a card still shows. Otherwise a removed admin could lift the hold.
 * A card of a readmission only prevents that, and never lifts a removal that the store has.
 */
export async function repeatForgottenRemovals(
  cards: readonly ShownCard[],
  parts: ForgottenRemovalsParts,
): Promise<void> {
  const { clock, config, notices, people, removals, store } = parts;
  const footers = cards.flatMap(({ footer }) => readDecisionFooter(footer) ?? []);
  const undone = footers.flatMap(({ undid }) => undid?.split(',') ?? []);
  for (const { id, cluster = '', removed: person } of footers) {
    if (!person || !config.clusters[cluster] || undone.includes(id)) continue;
    const [steps, audit] = await Promise.all([store.steps(id), store.auditOf(id)]);
    if (steps[0]?.state === 'done' || audit.some(({ kind }) => kind === 'removed-again')) continue;
    const at = clock.now();
    const record = {
      shelf: REMOVAL_RECORDS,
      key: person,
      value: { accounts: people.removed.accountsOf(person) },
      run: id,
      at,
    };
    await store.writeRecord(record, [{ at, id, kind: 'removed-again', who: 'bot', body: { person } }]);
    await removals.load();
    const lines = [
      `The older store lacks their removal (${id}). Bascule found its card, and has locked them out again.`,
      cardText`Next: if they had SSH access or a GitHub link, repeat ${commandText('person remove', { person })}`,
    ];
    const card = { title: `Stays removed: ${people.nameOf(person)}`, tone: 'warning', lines } as const;
    await notices.post(cluster, { key: `removed-again/${id}`, card });
  }
}
