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
    const namedVmids = new Set(changes.map(({ vmid }) => vmid));
    const moves = (await fileMoves(context)).filter(({ guest }) => !namedVmids.has(guest.vmid));
    const risks = moves.flatMap(({ guest, path, arrives, aside }): readonly Risk[] => {
      const { vmid } = guest;
      const isVisible = context.sees(vmid);
      const where = isVisible ? `it has the same data as ${shownPath(path)}` : 'it has the same data';
      const shared = { code: 'shared-data', vmid, says: `ALSO CHANGES ${context.label(guest)}: ${where}.` };
      const isReplaced = arrives !== undefined && aside !== undefined;
      if (!isReplaced) return [shared];
      // The risk of a hidden guest counts for the policies, but repeats the line above, so that the card reveals no more.
      const says = isVisible ? `${context.label(guest)} is tagged as production.` : shared.says;
      return [shared, ...prodTag(guest).map(({ code }) => ({ code, vmid, says }))];
    });
    const action = changes.some(({ kind }) => kind === 'restore-file') ? 'file.restore' : 'file.undo';
    return { risks, actions: moves.map(({ guest }) => ({ guest, action, risk: 'routine', needsPermit: true })) };
  },
});
