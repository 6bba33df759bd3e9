import type { Card } from '../../../src/core/chat/card.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';
import { countOf } from '../../../src/core/text/format.ts';
import { withTemplates } from './granted-guest.ts';
import { filterVisibleAccess, queuedForGrant, queuedWithoutGrant, readHeldAccess } from './plan-revoke.ts';
import { describeTimeLimit } from './time-limit.ts';

const QUEUED = { grant: ', new access is queued', revoke: ', removal is queued', keys: ', new keys are queued' };

/** Answers `ssh list` with the recorded grants for all guests that the asker may see, without looking into any. */
export async function listGrants({ reader, kept, clock, zone, findPerson }: ReadContext): Promise<Card> {
  // This must fail first: without the list of guests, the filter hides nothing.
  const labels = new Map((await withTemplates(reader)).map((guest) => [guest.vmid, guestLabel(guest)]));
  const { held } = await filterVisibleAccess(await readHeldAccess(kept, { cluster: reader.name }), { reader });
  const rows: string[][] = [];
  for (const grant of [...held.grants, ...queuedWithoutGrant(held).map((queued) => queued.grant)]) {
    const queued = queuedForGrant(held, grant);
    rows.push([
      labels.get(grant.vmid) ?? `${grant.vmid} (no longer exists)`,
      `${(await findPerson(grant.person))?.name ?? grant.person} as ${grant.user}${grant.sudo ? ', with sudo' : ''}`,
      describeTimeLimit(grant, clock.now(), zone) + (queued ? QUEUED[queued.kind] : ''),
    ]);
  }
  return {
    title: `${countOf(rows.length, 'SSH grant')}: cluster ${reader.name}`,
    tone: 'plain',
    lines: [
      cardText`From Bascule’s records. ${asCode('{root}ssh who vmid:…')} also finds keys that were added by hand.`,
    ],
    table: rows.length > 0 ? { columns: ['Guest', 'Person', 'Access'], rows } : undefined,
  };
}
