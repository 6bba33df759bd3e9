import { nodeProgramStep, nodeProgramUndo } from '../../../src/core/operations/node-verb.ts';
import type { PlannedStep } from '../../../src/core/plans/plan.ts';
import { nodeCall } from '../../../src/core/verbs/call.ts';
import { planFor } from './scripted-site.ts';

const PLACE = { cluster: 'off', node: 'ovh1' };

function fileStep(run: string): PlannedStep {
  const call = nodeCall(PLACE, 'file.restore', { vmid: 1, run, path: '/db', from: 'old', overwrite: true, stamp: 's' });
  const undo = nodeProgramUndo(nodeCall(PLACE, 'file.undo', { vmid: 1, run }), `Undoing ${run}`);
  return nodeProgramStep(call, { name: run, says: `Restoring ${run}`, undo: [undo] });
}

/** A database and its log. The log of a run shows them as `restore:db` and `restore:log`. */
export const DATABASE_WITH_LOG = planFor({ vmid: 1 }, [fileStep('db'), { ...fileStep('log'), secures: true }]);
export const TWO_FILES = planFor({ vmid: 1 }, [fileStep('db'), fileStep('log')]);
