import { guestsWithProblem } from '../../core/alerts/members.ts';
import type { News } from '../../core/alerts/news.ts';
import type { CommandOffer } from '../../core/chat/card.ts';

/** Every run of a job fails while it lists a destroyed guest. One button takes such a guest out of all its jobs. */
export function excludeDestroyedOffers(open: readonly News[]): readonly CommandOffer[] {
  const vmids = open
    .filter(({ advice }) => advice?.id === 'edit-backup-job')
    .flatMap(guestsWithProblem)
    .flatMap(({ vmid, error }) => (error?.includes('unable to find VM') ? vmid : []));
  return [...new Set(vmids)].map((vmid) => ({
    label: `Take ${vmid} out of its jobs`,
    command: 'backup exclude',
    options: { vmid: String(vmid) },
  }));
}
