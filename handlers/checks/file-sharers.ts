import { defineCheck } from '../../src/core/changes/check.ts';
import type { Risk } from '../../src/core/plan.ts';
import { shownPath } from '../parts/paths.ts';
import { prodTag } from '../parts/risks.ts';
import { fileMoves } from './parts/file-moves.ts';

/** Through bind mounts several containers have the same files. What is restored for one is restored for all of them. */
export const fileSharers = defineCheck({
  name: 'file-sharers',
  kinds: ['restore-file', 'undo-file'],
  async look(changes, context) {
    const own = new Set(changes.map(({ vmid }) => vmid));
    const moves = (await fileMoves(context)).filter(({ guest }) => !own.has(guest.vmid));
    const risks = moves.flatMap(({ guest, path, arrives, aside }): readonly Risk[] => {
      const { vmid } = guest;
      const isSeen = context.sees(vmid);
      const where = isSeen ? `it has the same data as ${shownPath(path)}` : 'it has the same data';
      const shared = { code: 'shared-data', vmid, says: `ALSO CHANGES ${context.label(guest)}: ${where}.` };
      // Of a hidden guest the danger counts for policies, and the card says no more than before.
      const tagged = isSeen ? `${context.label(guest)} is tagged as production.` : shared.says;
      const isReplaced = arrives !== undefined && aside !== undefined;
      return [shared, ...(isReplaced ? prodTag(guest) : []).map(({ code }) => ({ code, vmid, says: tagged }))];
    });
    const action = changes.some(({ kind }) => kind === 'restore-file') ? 'file.restore' : 'file.undo';
    return { risks, actions: moves.map(({ guest }) => ({ guest, action, risk: 'routine', needsPermit: true })) };
  },
});
