import { readdirSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { checks } from '../../../handlers/checks/index.ts';
import { isGuestChange, type PlanChange } from '../../../src/core/changes/change.ts';
import type { PlanCheck } from '../../../src/core/changes/check.ts';
import { changesForCheck, makeCheckedPlan } from '../../../src/core/changes/checked-plan.ts';
import { stagesOfPlan } from '../../../src/core/changes/stages.ts';
import { changesOfPlan, changesOfStep } from '../../../src/core/changes/step-changes.ts';
import { Failed, plainFailure } from '../../../src/core/failure.ts';
import { canonicalJson, type Plan, type PlanBody } from '../../../src/core/plans/plan.ts';
import { planContext, planOf } from '../../support/commands/call-command.ts';
import { type Case, cases } from './cases.ts';
import type { Danger } from './danger.ts';
import * as change from './sample-changes.ts';

/** Every changing command, against every check that its changes call for, in a world where that danger is present. */

/** One guest alone cannot meet these, so only their own tests try them. */
const FOR_SEVERAL = ['ha-partners', 'room-for-all'];

const dangers = new Map<PlanCheck, Danger>();
for (const check of checks.filter(({ name }) => !FOR_SEVERAL.includes(name)))
  dangers.set(check, (await import(`./dangers/${check.name}.ts`)).danger);

/** The plan, or the words of its refusal. */
async function outcomeOf(planning: Promise<Plan>): Promise<Plan | string> {
  try {
    return await planning;
  } catch (error) {
    if (!(error instanceof Failed) || error.failure.kind === 'internal') throw error;
    return `${error.why}\n${plainFailure(error.failure).next}`;
  }
}

function wordsOf(outcome: Plan | string): string {
  if (typeof outcome === 'string') return outcome;
  const { risks, observations, notes = [], guests = [] } = outcome;
  return canonicalJson([risks, observations, notes, guests.map(({ actions }) => actions)]);
}

/** The world of a case with the danger in it; there is none where this change cannot meet the danger. */
function endangered(one: Case, plan: Plan, { arrange }: Danger, change: PlanChange) {
  const world = one.world();
  const guest = world.guests.find(({ vmid }) => isGuestChange(change) && vmid === change.vmid);
  const arranged = arrange({ world, around: one.around, plan, change, guest });
  return arranged === false ? [] : [{ change, world, around: { ...one.around, ...arranged } }];
}

type Endangered = ReturnType<typeof endangered>[number];

async function expectNoticed(one: Case, plan: Plan, check: PlanCheck, { change, world, around }: Endangered) {
  const { said } = dangers.get(check)!;
  // A command that has thought of nothing.
  const careless = {
    ...one.command,
    plan: async () => ({ ...(plan as unknown as PlanBody), risks: [], observations: [], notes: [] }),
  };
  const alone = await outcomeOf(makeCheckedPlan(careless, {}, planContext(world, around), [check]));
  expect(wordsOf(alone), `the check alone, for ${canonicalJson(change)}`).toMatch(said);

  const again = await outcomeOf(planOf(one.command.name, one.options, world, around));
  const goesAhead =
    typeof again !== 'string' && changesOfPlan(again).some((made) => canonicalJson(made) === canonicalJson(change));
  if (goesAhead) expect(wordsOf(again), `the command, for ${canonicalJson(change)}`).toMatch(said);
}

const planned = await Promise.all(
  cases.map(async (one) => ({
    one,
    plan: await outcomeOf(planOf(one.command.name, one.options, one.world(), one.around)),
  })),
);
const tried = new Set<string>();

for (const { one, plan } of planned) {
  describe(one.title, () => {
    test('is planned where nothing speaks against it, and says what each step changes and to which guests', () => {
      if (typeof plan === 'string')
        throw new Error(`refused: ${plan}\nGive it a world in test/handlers/checks/cases.ts.`);
      for (const step of plan.steps) expect(changesOfStep(step), step.name).not.toEqual([]);
      const changed = changesOfPlan(plan).filter(isGuestChange);
      expect(plan.guests?.map(({ vmid }) => vmid)).toEqual(expect.arrayContaining(changed.map(({ vmid }) => vmid)));
    });
    if (typeof plan === 'string') return;

    for (const [check, danger] of dangers) {
      const worlds = changesForCheck(
        check,
        stagesOfPlan(plan).flatMap(({ changes }) => changes),
      ).flatMap((change) => endangered(one, plan, danger, change));
      if (worlds.length === 0) continue;
      tried.add(check.name);
      test(`does not pass the danger of the check ${check.name} in silence`, async () => {
        for (const world of worlds) await expectNoticed(one, plan, check, world);
      });
    }
  });
}

describe('the list of checks', () => {
  test('holds every file of its folder, under that name', () => {
    const files = readdirSync(new URL('../../../handlers/checks/', import.meta.url));
    const names = files.filter((file) => file.endsWith('.ts') && file !== 'index.ts').map((file) => file.slice(0, -3));
    expect(checks.map(({ name }) => name).sort()).toEqual(names.sort());
  });

  test('has none whose danger no command has met above', () => {
    expect(checks.map(({ name }) => name).filter((name) => !tried.has(name))).toEqual(FOR_SEVERAL);
  });
});

/** The table says which changes each check must look at. It is written out, and follows from no list in the code. */

const none = { does: [] } as const;
const CHANGES = {
  start: change.start(),
  shutdown: change.stop(none),
  reboot: change.stop({ ...none, how: 'reboot' }),
  'with-node': change.stop({ ...none, how: 'with-node' }),
  move: change.move(none),
  'move-stopped': change.move({ ...none, running: false }),
  'move-by-ha': change.move({ ...none, target: undefined }),
  recover: change.recover(),
  create: change.create(),
  restore: change.restore(),
  'restore-vm': change.restore({ type: 'qemu' }),
  replace: change.replace(),
  destroy: change.destroy(none),
  rollback: change.rollback(none),
  snapshot: change.snapshot(none),
  'back-up': change.backUp(none),
  'job-add': change.replication({ how: 'add' }),
  'job-run': change.replication(),
  'job-enable': change.replication({ how: 'enable' }),
  'job-disable': change.replication({ how: 'disable' }),
  'job-remove': change.replication({ how: 'remove' }),
  cores: change.configure({ values: { cores: '2' } }),
  sockets: change.configure({ values: { sockets: '2' } }),
  memory: change.configure({ values: { memory: '512' } }),
  onboot: change.configure({ values: { onboot: '1' } }),
  tags: change.configure({ values: { tags: '' } }),
  address: change.configure({ values: { net0: 'name=eth0,ip=dhcp' } }),
  pool: change.pool(),
  'no-onboot': change.configure({ values: { onboot: '0' } }),
  'ha-add': change.ha({ how: 'add' }),
  'ha-add-stopped': change.ha({ how: 'add', state: 'stopped' }),
  'ha-start': change.ha({ state: 'started' }),
  'ha-disable': change.ha({ state: 'disabled' }),
  'ha-ignore': change.ha({ state: 'ignored' }),
  'ha-failback': change.ha({ failback: true }),
  'ha-remove': change.ha({ how: 'remove' }),
  'rule-set': change.haRule({ home: { nodes: [], strict: false } }),
  'rule-remove': change.haRule(),
  'add-disk': change.addDisk(),
  'add-vm-disk': change.addDisk({ path: undefined }),
  'attach-disk': change.attachDisk(),
  'exchange-disk': change.attachDisk({ replaces: change.ROOT_DISK }),
  'move-disk': change.moveDisk(),
  'remove-disk': change.removeDisk(none),
  'resize-disk': change.resizeDisk(),
  'restore-file': change.restoreFile(),
  'undo-file': change.undoFile(),
  'give-access': {
    kind: 'access',
    how: 'give',
    givenTo: 'alice',
    vmid: 103,
    does: ['gives-access'],
    countsAs: [],
  } as PlanChange,
  'join-job': change.joinJob(),
  retention: change.setRetention(),
  schedule: change.setSchedule(),
  'remove-job': change.removeJob(),
  'stop-backup': change.stopBackup(),
  'node-reboot': change.reboot(none),
  'node-shutdown': change.powerOff(none),
  'node-update': change.update(),
  'node-empty': change.empty(none),
  'node-return': change.giveBack(),
  'maintenance-on': change.maintenance(),
  'maintenance-off': change.maintenance({ enable: false }),
  download: change.download(),
  other: change.other(),
  interrupts: change.other({ does: ['interrupts'] }),
  deletes: change.other({ does: ['deletes'] }),
  'ends-failover': change.other({ does: ['ends-failover'] }),
};

const MOVES = 'move move-stopped move-by-ha';
const RESTORES = 'restore restore-vm replace';
const NEW_GUESTS = 'create restore restore-vm';
const ARRIVING_DISKS = 'add-disk add-vm-disk attach-disk exchange-disk move-disk';
const HA_STAYS = 'ha-add ha-add-stopped ha-start ha-disable ha-ignore ha-failback';
const OTHERS = 'other interrupts deletes ends-failover';
const SIZES = 'cores sockets memory';
const FILES = 'restore-file undo-file';
const EVERY = Object.keys(CHANGES).join(' ');

const LOOKS_AT: Readonly<Record<string, string>> = {
  'backups-end': `${MOVES} recover ${HA_STAYS} rule-set rule-remove pool`,
  'bind-mounts': `${MOVES} recover destroy rollback snapshot back-up join-job resize-disk
    job-add job-run job-enable job-disable job-remove`,
  'can-run-there': `move move-stopped recover create ${RESTORES}`,
  'ceph-blocks': `shutdown reboot with-node ${MOVES}`,
  'ceph-doubts': 'node-reboot node-shutdown node-empty',
  'disk-limit': 'resize-disk',
  'disk-snapshots': 'exchange-disk move-disk remove-disk',
  'disk-storage': ARRIVING_DISKS,
  'disks-of-others': 'destroy replace attach-disk exchange-disk remove-disk',
  'disks-there': `start ${MOVES} replace destroy rollback snapshot back-up ${ARRIVING_DISKS} remove-disk resize-disk
    job-add job-run job-enable job-remove ha-add ha-add-stopped ${OTHERS}`,
  'emptied-node': `start move move-stopped recover create ${RESTORES} ha-add ha-start`,
  'failover-ends': 'ends-failover',
  'failover-prunes': `${HA_STAYS} rule-set rule-remove`,
  'file-access': FILES,
  'file-copies': FILES,
  'file-sharers': FILES,
  gateway: 'interrupts',
  'guest-settings': 'sockets onboot address no-onboot',
  'ha-armed': `start shutdown reboot ${MOVES} ha-add ha-add-stopped ha-start ha-disable maintenance-on maintenance-off`,
  'ha-can-start': 'ha-add ha-add-stopped ha-start ha-disable ha-failback rule-set rule-remove',
  'ha-meets-old-disks': 'ha-add ha-add-stopped ha-start ha-disable',
  'ha-partners': `shutdown ${MOVES}`,
  'room-for-all': `start ${MOVES} ${SIZES} onboot no-onboot tags address recover resize-disk back-up
    job-add job-run job-enable job-disable job-remove`,
  'ha-state': `start shutdown reboot ${MOVES} replace destroy rollback ${OTHERS}`,
  'deletes-kept-disks': 'destroy replace remove-disk',
  'kept-off': `start ${MOVES} recover create ${RESTORES} job-add job-run job-enable ${HA_STAYS} ha-remove rule-set
    rule-remove node-reboot node-shutdown node-return maintenance-on maintenance-off download`,
  'lacking-guest': 'start onboot',
  leaver: 'give-access',
  'leaves-gateway': `${MOVES} recover restore restore-vm`,
  lock: EVERY,
  'mirrored-disks': 'move move-by-ha',
  'mount-point': 'add-disk attach-disk',
  'newer-data': `${MOVES} start replace rollback job-run job-enable job-remove`,
  'next-boot': 'node-reboot node-update',
  'node-busy': 'node-reboot node-shutdown node-empty',
  'node-needed': 'node-reboot node-shutdown',
  'node-online': EVERY.replaceAll(/\b(rule-set|rule-remove|retention|schedule|remove-job|stop-backup) /g, ''),
  'node-spare': 'node-empty',
  'old-access': `${RESTORES} rollback recover`,
  'replica-target-empty': 'job-add',
  'first-copy': 'job-add',
  'pending-settings': 'start shutdown reboot with-node move move-by-ha ha-add ha-add-stopped ha-start ha-disable',
  'privileged-root': `create give-access ${RESTORES}`,
  production: `${MOVES} recover resize-disk attach-disk exchange-disk move-disk ${HA_STAYS} ha-remove
    interrupts deletes ends-failover`,
  'protected-disk': 'remove-disk',
  'pruned-backups': `${MOVES} recover ${NEW_GUESTS} join-job pool retention schedule`,
  'pve-version': EVERY,
  quorum: EVERY,
  'quorum-margin': 'create shutdown reboot move move-by-ha',
  'raw-lines': 'restore replace',
  'removed-job': 'remove-job',
  'disks-in-backup': RESTORES,
  'root-only': RESTORES,
  'sender-returns': 'start ha-add ha-start',
  'serves-own-backup': 'replace',
  'same-address': `start reboot recover create ${RESTORES} rollback onboot address ha-add ha-start`,
  'running-twice': 'job-add job-run job-enable job-remove',
  'shared-number': NEW_GUESTS,
  'sizes-fit': SIZES,
  'sizes-for-ha': SIZES,
  'snapshot-costs': 'snapshot',
  'snapshots-end': ARRIVING_DISKS,
  'starts-at-boot': 'node-reboot',
  'stopped-backup': 'stop-backup',
  'storage-answers': `${MOVES} create ${RESTORES} add-disk add-vm-disk move-disk resize-disk`,
  'storage-server': 'interrupts',
  'tags-and-pool': 'tags pool',
  terraform: `${MOVES} recover replace destroy rollback ${SIZES} onboot no-onboot tags address pool ${ARRIVING_DISKS}
    resize-disk ha-add ha-add-stopped ha-start ha-disable ha-ignore ha-remove`,
  'token-rights': EVERY,
  'twin-runs': `start reboot recover create ${RESTORES} rollback onboot address ha-add ha-start`,
  'unplanned-guests': 'node-reboot node-shutdown node-empty maintenance-off',
  'used-number': NEW_GUESTS,
  'vm-layout': SIZES,
  'way-in': 'interrupts',
  'what-is-left': 'deletes',
  'whose-guest': 'give-access',
};

test('every check has a row, and every row a check that plans pass', () => {
  expect(checks.map(({ name }) => name).sort()).toEqual(Object.keys(LOOKS_AT).sort());
});

test.each(Object.entries(LOOKS_AT))('the check %s looks at its changes, and at no others', (name, expected) => {
  const check = checks.find((one) => one.name === name)!;
  const seen = Object.entries(CHANGES).filter(([, one]) => changesForCheck(check, [one]).length > 0);
  expect(seen.map(([key]) => key).sort()).toEqual(expected.split(/\s+/).sort());
});
