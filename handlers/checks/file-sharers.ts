import { defineCheck } from '../../src/core/changes/check.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { displayPath } from '../guest/file-paths.ts';
import { productionTagDangers } from '../guest/ha-and-tags.ts';
import { readFileMoves } from './files/file-moves.ts';

/** Through bind mounts several containers have the same files. What is restored for one is restored for all of them. */
export const fileSharersCheck = defineCheck({
  name: 'file-sharers',
  kinds: ['restore-file', 'undo-file'],
  async inspect(changes, context) {
    const namedVmids = new Set(changes.map(({ vmid }) => vmid));
    const moves = (await readFileMoves(context)).filter(({ guest }) => !namedVmids.has(guest.vmid));
    const risks = moves.flatMap(({ guest, path, arrives, aside }): readonly PlanDanger[] => {
      const { vmid } = guest;
      const isVisible = context.sees(vmid);
      const where = isVisible ? `it has the same data as ${displayPath(path)}` : 'it has the same data';
      const shared: PlanDanger = {
        code: 'shared-data',
        vmid,
        says: `This also changes ${context.label(guest)}: ${where}.`,
      };
      const isReplaced = arrives !== undefined && aside !== undefined;
      if (!isReplaced) return [shared];
      // The risk of a hidden guest counts for the policies, but repeats the line above, so that the card reveals no more.
      const says = isVisible ? `${context.label(guest)} is tagged as production.` : shared.says;
      return [shared, ...productionTagDangers(guest).map(({ code }) => ({ code, vmid, says }))];
    });
    const action = changes.some(({ kind }) => kind === 'restore-file') ? 'file.restore' : 'file.undo';
    return { risks, actions: moves.map(({ guest }) => ({ guest, action, risk: 'routine', needsPermit: true })) };
  },
});
