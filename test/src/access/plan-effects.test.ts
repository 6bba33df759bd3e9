import { expect, test } from 'vitest';
import { effectsOfPlan } from '../../../src/access/plan-effects.ts';
import type { ChangedGuest } from '../../../src/core/changes/change.ts';
import { EFFECT_NAMES, type EffectName } from '../../../src/core/changes/change-effects.ts';
import { growDiskStep } from '../../../src/core/operations/disk/grow.ts';
import { destroyStep } from '../../../src/core/operations/guest/destroy.ts';
import { stopStep } from '../../../src/core/operations/guest/power.ts';
import { nodePowerStep } from '../../../src/core/operations/node/power.ts';
import type { PlannedStep } from '../../../src/core/plans/plan.ts';
import { CT, move, VM } from '../runs/scripted.ts';

const ct: ChangedGuest = { ...CT, cluster: 'off', tags: [], protected: false, actions: [] };
const vm: ChangedGuest = { ...VM, cluster: 'off', tags: [], protected: false, actions: [] };
const unknownCall: PlannedStep = { ...stopStep(CT), probe: { kind: 'cluster-settled' } as never };
const HARMFUL = EFFECT_NAMES.filter((name) => name !== 'keeps-data');
const grows = growDiskStep(CT, 'rootfs', 'local-zfs:subvol-103-disk-0', 2 ** 34);

// biome-ignore format: this is a table
test.each<[string, PlannedStep[], ChangedGuest[], ofPlan: EffectName[], ofGuests: EffectName[][]]>([
  ['the stop of one of two guests', [stopStep(VM)], [ct, vm], ['interrupts'], [[], ['interrupts']]],
  ['the move of a container and a VM', [move(CT, 'ovh2'), move(VM, 'ovh2')], [ct, vm], ['interrupts'], [['interrupts'], []]],
  ['a live move alone', [move(VM, 'ovh2')], [vm], [], [[]]],
  ['a guest that is made, grown and destroyed', [grows, stopStep(CT), destroyStep(CT, 'any')], [{ ...ct, isNew: true }], ['adds-size'], [['adds-size']]],
  ['the stop of a guest that the plan does not list', [stopStep(VM)], [ct], ['interrupts'], [[]]],
  ['the reboot of a node', [nodePowerStep('ovh2', 'reboot', {})], [ct], ['interrupts'], [[]]],
  ['a call that this version cannot judge', [unknownCall], [ct, vm], HARMFUL, [HARMFUL, HARMFUL]],
])('the effects that policies read for %s', (_name, steps, guests, ofPlan, ofGuests) => {
  const effects = effectsOfPlan({ cluster: 'off', guests, risks: [], steps }, () => []);
  expect([effects.ofPlan, guests.map((guest) => effects.byGuest.get(guest))]).toEqual([ofPlan, ofGuests]);
});
