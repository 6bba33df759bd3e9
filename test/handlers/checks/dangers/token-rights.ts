import { changesOfStep } from '../../../../src/core/changes/step-changes.ts';
import { canonicalJson, isApiCall } from '../../../../src/core/plans/plan.ts';
import type { Danger } from '../danger.ts';

const CHANGING = /^VM\.(Config|PowerMgmt|Migrate|Snapshot$|Allocate|Backup|Clone)|^Sys\.PowerMgmt/;
const ON_GUEST_OR_NODE = /^\/nodes\/\w+\/(lxc|qemu|vzdump|status)(?!.*rollback$)/;

export const danger: Danger = {
  arrange({ world, plan, change }) {
    const step = plan.steps.find((one) => canonicalJson(changesOfStep(one)[0]) === canonicalJson(change));
    if (!step || !isApiCall(step.call) || !ON_GUEST_OR_NODE.test(step.call.path)) return false;
    for (const [path, held] of Object.entries(world.permissions))
      world.permissions[path] = held.filter((privilege) => !CHANGING.test(privilege));
    return {};
  },
  said: /token lacks .*pveum role add/s,
};
