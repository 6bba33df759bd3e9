import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import { setsNoHaState } from '../../src/core/changes/common-changes.ts';
import { hasStages } from '../../src/core/changes/stages.ts';
import type { Guest } from '../../src/core/cluster/guests.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { readOriginalOfCopy } from '../../src/core/pve/copy-notes.ts';
import { visibleGuestNamer } from '../cards/guest-names.ts';
import { findTerraformInNotes, findTerraformInTags, type TerraformTool } from '../guest/terraform-marks.ts';
import { guestsOfChanges } from './changes/guests.ts';

/** A card names this many, and counts the rest. */
const MOST_NAMED = 10;

/** Terraform's next apply restores what its files say. Where it cannot, as for a grown disk, it replaces the guest. */
export const terraformCheck = defineCheck({
  name: 'terraform',
  kinds: [
    'configure',
    'pool',
    'join-backup-job',
    'ha',
    'resize-disk',
    'add-disk',
    'attach-disk',
    'move-disk',
    'move',
    'recover',
    'rollback',
    'replace',
    'destroy',
  ],
  concerns(change) {
    if (change.kind === 'join-backup-job') return change.pool !== undefined;
    // Failback is switched off to keep lost changes, which no rule about this danger may hold up.
    return change.kind !== 'ha' || !setsNoHaState(change) || change.group !== undefined;
  },
  async inspect(changes, context) {
    const lasting = movesEndAtHome(context) ? changes.filter(({ kind }) => kind !== 'move') : changes;
    const byTool = Map.groupBy(guestsOfChanges(lasting, context), (guest) => findManagingTool(guest, context));
    const harm = changes.some(({ kind }) => kind === 'destroy')
      ? 'create the guest again, empty'
      : 'undo this change, or replace the guest and delete its data';
    const risks: PlanDanger[] = [];
    for (const [tool, guests] of byTool) {
      if (tool === undefined) continue;
      const names = (await visibleGuestNamer(context.reader))(guests, MOST_NAMED);
      const says = `Tags or notes say that ${tool} manages ${names}. Unless its files are changed too, its next apply may ${harm}.`;
      for (const { vmid } of guests) risks.push({ code: 'terraform-managed', vmid, says });
    }
    return { risks };
  },
});

/** Of the plans for whole nodes, only a drain leaves guests away from where they were. */
function movesEndAtHome({ changes, plan }: CheckContext): boolean {
  if (hasStages(plan)) return true;
  return plan.target.kind === 'node' && !changes.some(({ kind }) => kind === 'node-emptied');
}

function findManagingTool(guest: Guest, { configured, plan }: CheckContext): TerraformTool | undefined {
  const detail = configured(guest.vmid);
  const notes = detail?.description ?? '';
  // A clone or a restored copy inherits the marks of its original, but Terraform does not know it.
  const isMadeByThisRun = plan.guests?.some(({ vmid, isNew }) => isNew && vmid === guest.vmid);
  if (isMadeByThisRun || readOriginalOfCopy(notes)) return undefined;
  return findTerraformInTags((detail ?? guest).tags) ?? findTerraformInNotes(notes);
}
